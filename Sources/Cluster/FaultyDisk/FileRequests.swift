import CFuse
import DiskControl
import Glibc

/// Handlers for the content and the attributes of files.
///
/// There is no handler for flush or release, because closing a file makes nothing durable.
enum FileRequests {
  /// The modes of fallocate(2).
  private static let keepSize: Int32 = 0x01
  private static let punchHole: Int32 = 0x02
  private static let zeroRange: Int32 = 0x10
  /// UTIME_NOW and UTIME_OMIT of utimensat(2).
  private static let timeNow = timespec(tv_sec: 0, tv_nsec: (1 << 30) - 1)
  private static let timeUnchanged = timespec(tv_sec: 0, tv_nsec: (1 << 30) - 2)

  static func install(in operations: inout fuse_lowlevel_ops) {
    operations.open = { raw, id, info in
      FuseRequest.handle(raw) { request throws(Errno) in
        _ = try request.disk.inspect { state throws(Errno) in try state.inodes.open(id) }
        // Without the page cache every write arrives at once, and no dropped data stays cached.
        info?.pointee.direct_io = 1
        fuse_reply_open(raw, info)
      }
    }
    operations.read = { raw, id, count, offset, _ in
      FuseRequest.handle(raw) { request throws(Errno) in
        let file = try request.disk.inspect { state throws(Errno) in
          try state.injectIOError(if: state.faults.errors.contains(.reads))
          return try state.inodes.open(id)
        }
        try request.reply(capacity: count) { buffer throws(Errno) in
          try checked(pread(file.descriptor, buffer, count, offset))
        }
      }
    }
    operations.write = { raw, id, buffer, count, offset, info in
      FuseRequest.handle(raw) { request throws(Errno) in
        let bytes = UnsafeRawBufferPointer(start: buffer, count: count)
        try FileRequests.write(request, id, bytes, at: offset, flags: info?.pointee.flags ?? 0)
      }
    }
    operations.fsync = { raw, id, _, _ in
      FuseRequest.handle(raw) { request throws(Errno) in
        try request.perform(.sync) { $0.sync(id) }
        request.replySuccess()
      }
    }
    operations.fallocate = { raw, id, mode, offset, count, _ in
      FuseRequest.handle(raw) { request throws(Errno) in
        try FileRequests.allocate(request, id, offset..<offset + count, mode: mode)
      }
    }
    operations.getattr = { raw, id, _ in
      FuseRequest.handle(raw) { request throws(Errno) in
        request.reply(
          attributes: try request.disk.inspect { state throws(Errno) in
            try state.inodes.attributes(of: id)
          })
      }
    }
    operations.setattr = { raw, id, values, fields, _ in
      FuseRequest.handle(raw) { request throws(Errno) in
        try FileRequests.setAttributes(request, id, to: try required(values).pointee, fields)
      }
    }
    operations.statfs = { raw, _ in FuseRequest.handle(raw, FileRequests.reportSpace) }
  }

  private static func write(
    _ request: FuseRequest, _ id: InodeID, _ bytes: UnsafeRawBufferPointer, at offset: Int,
    flags: Int32
  ) throws(Errno) {
    // O_SYNC includes the bit of O_DSYNC.
    let isSynchronous = flags & O_DSYNC != 0
    let access: Access = isSynchronous ? [.change, .write, .sync] : [.change, .write]
    let written = try request.perform(access) { state throws(Errno) in
      let size = try state.inodes.open(id).size
      let start = flags & O_APPEND != 0 ? size : offset
      if start + bytes.count > size { try state.requireSpace() }
      let written = try state.inodes.apply(.write(bytes, offset: start), to: id)
      state.counters.writes += 1
      state.counters.writtenBytes += written
      if isSynchronous { state.sync(id) }
      return written
    }
    fuse_reply_write(request.raw, written)
  }

  private static func allocate(
    _ request: FuseRequest, _ id: InodeID, _ range: Range<Int>, mode: Int32
  ) throws(Errno) {
    guard mode & ~(keepSize | punchHole | zeroRange) == 0 else { throw Errno(EOPNOTSUPP) }
    let change = TrackedFile.Change.allocate(
      range, keepsSize: mode & keepSize != 0, zeroes: mode & (punchHole | zeroRange) != 0,
      mode: mode)
    let access: Access = mode & punchHole != 0 ? .change : [.change, .allocate]
    _ = try request.perform(access) { state throws(Errno) in try state.inodes.apply(change, to: id)
    }
    request.replySuccess()
  }

  private static func setAttributes(
    _ request: FuseRequest, _ id: InodeID, to values: stat, _ fields: Int32
  ) throws(Errno) {
    func has(_ field: Int32) -> Bool { fields & field != 0 }
    func time(_ value: timespec, _ field: Int32, now: Int32) -> timespec {
      has(now) ? timeNow : has(field) ? value : timeUnchanged
    }
    let attributes = try request.perform(.change) { state throws(Errno) in
      let path = try state.inodes.path(of: id)
      if has(FUSE_SET_ATTR_UID | FUSE_SET_ATTR_GID) {
        let user = has(FUSE_SET_ATTR_UID) ? values.st_uid : .max
        try checked(chown(path, user, has(FUSE_SET_ATTR_GID) ? values.st_gid : .max))
      }
      if has(FUSE_SET_ATTR_MODE) { try checked(chmod(path, values.st_mode & 0o7777)) }
      if has(FUSE_SET_ATTR_SIZE) { try state.inodes.apply(.truncate(size: values.st_size), to: id) }
      if has(FUSE_SET_ATTR_ATIME | FUSE_SET_ATTR_MTIME) {
        let times = [
          time(values.st_atim, FUSE_SET_ATTR_ATIME, now: FUSE_SET_ATTR_ATIME_NOW),
          time(values.st_mtim, FUSE_SET_ATTR_MTIME, now: FUSE_SET_ATTR_MTIME_NOW),
        ]
        try checked(utimensat(AT_FDCWD, path, times, 0))
      }
      return try state.inodes.attributes(of: id)
    }
    request.reply(attributes: attributes)
  }

  private static func reportSpace(_ request: FuseRequest) throws(Errno) {
    var space = try request.disk.inspect { state throws(Errno) in
      var space = statvfs()
      try checked(fstatvfs(try state.inodes.handle(of: InodeTable.root), &space))
      if state.faults.isFull { (space.f_bfree, space.f_bavail) = (0, 0) }
      return space
    }
    fuse_reply_statfs(request.raw, &space)
  }
}
