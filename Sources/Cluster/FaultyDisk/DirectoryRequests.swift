import CFuse
import CLinux
import Glibc

/// Handlers for names and directories. Their changes are durable at once.
///
/// There is no handler for create: the kernel then sends mknod and open.
enum DirectoryRequests {
  private typealias Name = UnsafePointer<CChar>

  /// RENAME_EXCHANGE of renameat2(2).
  private static let exchange: UInt32 = 2

  static func install(in operations: inout fuse_lowlevel_ops) {
    installLookups(in: &operations)
    installChanges(in: &operations)
    installListing(in: &operations)
  }

  private static func installLookups(in operations: inout fuse_lowlevel_ops) {
    operations.lookup = { raw, parent, name in
      FuseRequest.handle(raw) { request throws(Errno) in
        request.reply(
          entry: try request.disk.inspect { state throws(Errno) in
            try state.inodes.lookUp(try required(name), in: parent)
          })
      }
    }
    operations.forget = { raw, id, count in
      FuseRequest.handle(raw) { request throws(Errno) in
        try request.disk.inspect { $0.inodes.forget(id, count: count) }
        fuse_reply_none(raw)
      }
    }
    operations.readlink = { raw, id in
      FuseRequest.handle(raw) { request throws(Errno) in
        var target = [CChar](repeating: 0, count: Int(PATH_MAX) + 1)
        _ = try request.disk.inspect { state throws(Errno) in
          try checked(readlinkat(try state.inodes.handle(of: id), "", &target, Int(PATH_MAX)))
        }
        fuse_reply_readlink(raw, target)
      }
    }
  }

  private static func installChanges(in operations: inout fuse_lowlevel_ops) {
    operations.mknod = { raw, parent, name, mode, device in
      DirectoryRequests.create(raw, name, in: parent) { mknodat($0, $1, mode, device) }
    }
    operations.mkdir = { raw, parent, name, mode in
      DirectoryRequests.create(raw, name, in: parent) { mkdirat($0, $1, mode) }
    }
    operations.symlink = { raw, target, parent, name in
      DirectoryRequests.create(raw, name, in: parent) { directory, name throws(Errno) in
        symlinkat(try required(target), directory, name)
      }
    }
    operations.link = { raw, id, parent, name in
      FuseRequest.handle(raw) { request throws(Errno) in
        let name = try required(name)
        let entry = try request.perform([.change, .allocate]) { state throws(Errno) in
          let (path, directory) = (
            try state.inodes.path(of: id), try state.inodes.handle(of: parent)
          )
          try checked(linkat(AT_FDCWD, path, directory, name, AT_SYMLINK_FOLLOW))
          return try state.inodes.lookUp(name, in: parent)
        }
        request.reply(entry: entry)
      }
    }
    operations.unlink = { DirectoryRequests.remove($0, $2, in: $1, flags: 0) }
    operations.rmdir = { DirectoryRequests.remove($0, $2, in: $1, flags: AT_REMOVEDIR) }
    operations.rename = { raw, parent, name, newParent, newName, flags in
      FuseRequest.handle(raw) { request throws(Errno) in
        try DirectoryRequests.rename(
          request, (parent, try required(name)), to: (newParent, try required(newName)), flags)
      }
    }
    operations.fsyncdir = operations.fsync
  }

  private static func installListing(in operations: inout fuse_lowlevel_ops) {
    operations.opendir = { raw, id, info in
      FuseRequest.handle(raw) { request throws(Errno) in
        let path = try request.disk.inspect { state throws(Errno) in try state.inodes.path(of: id) }
        guard let stream = opendir(path) else { throw Errno(errno) }
        info?.pointee.fh = UInt64(UInt(bitPattern: stream))
        if fuse_reply_open(raw, info) != 0 { closedir(stream) }
      }
    }
    operations.readdir = { raw, _, capacity, offset, info in
      FuseRequest.handle(raw) { request throws(Errno) in
        try DirectoryRequests.list(
          request, try DirectoryRequests.stream(of: info), from: offset, capacity: capacity)
      }
    }
    operations.releasedir = { raw, _, info in
      FuseRequest.handle(raw) { request throws(Errno) in
        closedir(try DirectoryRequests.stream(of: info))
        request.replySuccess()
      }
    }
  }

  private static func create(
    _ raw: fuse_req_t?, _ name: Name?, in parent: InodeID,
    _ make: (Int32, Name) throws(Errno) -> Int32
  ) {
    FuseRequest.handle(raw) { request throws(Errno) in
      let name = try required(name)
      let caller = fuse_req_ctx(raw).pointee
      let entry = try request.perform([.change, .allocate]) { state throws(Errno) in
        let directory = try state.inodes.handle(of: parent)
        try checked(try make(directory, name))
        if caller.uid != geteuid() {
          try checked(fchownat(directory, name, caller.uid, caller.gid, AT_SYMLINK_NOFOLLOW))
        }
        return try state.inodes.lookUp(name, in: parent)
      }
      request.reply(entry: entry)
    }
  }

  private static func remove(_ raw: fuse_req_t?, _ name: Name?, in parent: InodeID, flags: Int32) {
    FuseRequest.handle(raw) { request throws(Errno) in
      _ = try request.perform(.change) { state throws(Errno) in
        try checked(unlinkat(try state.inodes.handle(of: parent), try required(name), flags))
      }
      request.replySuccess()
    }
  }

  private static func rename(
    _ request: FuseRequest, _ old: (parent: InodeID, name: Name),
    to new: (parent: InodeID, name: Name), _ flags: UInt32
  ) throws(Errno) {
    try request.perform(.change) { state throws(Errno) in
      let source = try state.inodes.handle(of: old.parent)
      let target = try state.inodes.handle(of: new.parent)
      var status = stat()
      let replaces = fstatat(target, new.name, &status, AT_SYMLINK_NOFOLLOW) == 0
      try checked(stoat_rename(source, old.name, target, new.name, flags))
      // ext4 writes the data of a file before a rename by which it replaces another.
      if replaces, flags & exchange == 0 { try state.inodes.sync(new.name, in: new.parent) }
    }
    request.replySuccess()
  }

  private static func stream(
    of info: UnsafeMutablePointer<fuse_file_info>?
  ) throws(Errno) -> OpaquePointer {
    try required(OpaquePointer(bitPattern: UInt(info?.pointee.fh ?? 0)))
  }

  private static func list(
    _ request: FuseRequest, _ stream: OpaquePointer, from offset: Int, capacity: Int
  ) throws(Errno) {
    let nameOffset = try required(MemoryLayout<dirent>.offset(of: \.d_name))
    try request.reply(capacity: capacity) { buffer throws(Errno) in
      seekdir(stream, offset)
      var used = 0
      while true {
        errno = 0
        guard let entry = readdir(stream) else {
          guard errno == 0 || used > 0 else { throw Errno(errno) }
          return used
        }
        var status = stat()
        status.st_ino = entry.pointee.d_ino
        status.st_mode = mode_t(entry.pointee.d_type) << 12
        let name = (UnsafeRawPointer(entry) + nameOffset).assumingMemoryBound(to: CChar.self)
        let size = fuse_add_direntry(
          request.raw, buffer + used, capacity - used, name, &status, entry.pointee.d_off)
        guard size <= capacity - used else { return used }
        used += size
      }
    }
  }
}
