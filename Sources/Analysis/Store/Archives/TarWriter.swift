import CArchive
import Glibc

extension TarArchive {
  /// Writes `files`, which are relative to `directory`, to a new archive at `path` in GNU format,
  /// below the top-level directory `root`. It refuses what `extract` would refuse, and leaves no
  /// file if it fails.
  package static func create(
    _ path: String, files: [String], from directory: String, root: String,
    limits: Limits = Limits()
  ) throws {
    let descriptor = Glibc.open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o644)
    guard descriptor >= 0 else {
      throw StoreError.system(action: "create", path: path, code: errno)
    }
    defer { Glibc.close(descriptor) }
    do {
      let writer = try TarWriter(descriptor: descriptor, path: path)
      var tree = MemberTree(limits: limits)
      for file in files {
        let size = try OpenFile.reading("\(directory)/\(file)").length
        for member in try tree.add(Array("\(root)/\(file)".utf8), isDirectory: false, size: size) {
          let below = String(decoding: member.path.utf8.dropFirst(root.utf8.count), as: UTF8.self)
          try writer.add(member, from: directory + below, size: member.isDirectory ? 0 : size)
        }
      }
      try writer.finish()
    } catch {
      unlink(path)
      throw error
    }
  }
}

/// libarchive's writer with the GNU tar format and the gzip filter.
private final class TarWriter {
  private static let pieceBytes = 1 << 18

  private let archive: OpaquePointer
  private let path: String

  init(descriptor: Int32, path: String) throws {
    guard let archive = archive_write_new() else {
      throw StoreError.system(action: "write", path: path, code: ENOMEM)
    }
    self.archive = archive
    self.path = path
    try require(archive_write_add_filter_gzip(archive))
    try require(archive_write_set_format_gnutar(archive))
    try require(archive_write_set_bytes_in_last_block(archive, 1))
    try require(archive_write_open_fd(archive, descriptor))
  }

  deinit {
    archive_write_free(archive)
  }

  /// Keeps the permissions and the modification time of `source`, but not its owner.
  func add(_ member: TarArchive.Member, from source: String, size: Int) throws {
    var status = stat()
    guard stat(source, &status) == 0, let entry = archive_entry_new() else {
      throw StoreError.system(action: "examine", path: source, code: errno)
    }
    defer { archive_entry_free(entry) }
    let type: mode_t = member.isDirectory ? S_IFDIR : S_IFREG
    archive_entry_copy_pathname(entry, member.path)
    archive_entry_set_mode(entry, type | (status.st_mode & 0o777))
    archive_entry_set_mtime(entry, status.st_mtim.tv_sec, 0)
    archive_entry_set_size(entry, Int64(size))
    try require(archive_write_header(archive, entry))
    if size > 0 { try copy(OpenFile.reading(source), size: size) }
  }

  func finish() throws { try require(archive_write_close(archive)) }

  private func copy(_ file: OpenFile, size: Int) throws {
    var piece: [UInt8] = []
    var copied = 0
    while copied < size {
      try file.read(at: copied, count: min(Self.pieceBytes, size - copied), into: &piece)
      // The file was truncated in the meantime.
      if piece.isEmpty { throw StoreError.system(action: "read", path: file.path, code: EIO) }
      guard archive_write_data(archive, piece, piece.count) == piece.count else { throw failure }
      copied += piece.count
    }
  }

  private func require(_ status: Int32) throws {
    if status != ARCHIVE_OK { throw failure }
  }

  private var failure: StoreError {
    let code = archive_errno(archive)
    return .system(action: "write", path: path, code: code > 0 ? code : EIO)
  }
}
