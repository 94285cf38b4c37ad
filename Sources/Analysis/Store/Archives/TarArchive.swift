import Glibc

/// Gzip-compressed tar archives that hold only directories and regular files.
///
/// The reader accepts an archive only if GNU tar would extract the same files from it. Reading and
/// writing stream, so memory does not depend on the size of a member.
///
/// It rejects sparse files, duplicate members, unsafe or non-UTF-8 names, global pax headers, pax
/// attributes other than path, times, owner and comment, a wrong CRC and trailing data. Names have
/// at most 1,024 bytes (255 per component), and extended headers or padding at most 4 MiB.
/// Permissions, owners, times and empty directories are not verified.
package enum TarArchive {
  /// Bounds on an archive, which limit the disk space and memory that reading it takes.
  package struct Limits: Hashable, Sendable {
    /// Files and directories, including directories that only occur in paths.
    package var members = 100_000
    package var memberBytes = 4 << 30
    package var totalBytes = 16 << 30
    package var nameBytes = 1_024

    package init() {}
  }

  /// A file or directory of an archive.
  package struct Member: Hashable, Sendable {
    /// A relative path without empty, `.` or `..` components.
    package var path: String
    package var isDirectory: Bool
  }

  /// Why an archive is refused.
  package enum Fault: Error, Hashable, CustomStringConvertible {
    /// It is truncated, corrupt, or not a gzip-compressed tar archive.
    case damaged(String)
    case invalidName(String, reason: String)
    /// A member of another type, or with an extension that changes what is extracted.
    case unsupported(String, feature: String)
    case duplicate(String)
    /// It exceeds the limit that the text names.
    case tooLarge(String)

    package var description: String {
      switch self {
      case .damaged(let reason): "not an intact .tar.gz archive: \(reason)"
      case .invalidName(let name, let reason): "the member name \"\(name)\" \(reason)"
      case .unsupported(let name, let feature):
        "the member \"\(name)\" \(feature); only directories and regular files are accepted"
      case .duplicate(let name): "the member \"\(name)\" occurs more than once"
      case .tooLarge(let limit): "the archive exceeds the limit of \(limit)"
      }
    }
  }

  /// Whether the regular file at `path` begins like a gzip-compressed tar archive.
  package static func isArchive(_ path: String) -> Bool {
    guard let stream = try? TarStream(path) else { return false }
    var start: [UInt8] = []
    while start.count < TarHeaders.blockBytes, let chunk = try? stream.next(), !chunk.isEmpty {
      start += chunk
    }
    return TarHeaders.hasMagic(start)
  }

  /// Extracts an archive into `directory`, which must be empty and private, and returns what was
  /// created. Throws `Fault`, or `StoreError` for I/O errors; the caller removes what is left.
  package static func extract(
    _ path: String, into directory: String, limits: Limits = Limits()
  ) throws -> [Member] {
    let reader = try TarReader(path)
    var tree = MemberTree(limits: limits)
    var members: [Member] = []
    while let entry = try reader.nextEntry() {
      for member in try tree.add(entry.name, isDirectory: entry.isDirectory, size: entry.size) {
        let target = "\(directory)/\(member.path)"
        if member.isDirectory {
          // Without its parents: `directory` must stay removed after an interrupt.
          guard mkdir(target, 0o755) == 0 else {
            throw StoreError.system(action: "create", path: target, code: errno)
          }
        } else {
          try reader.copyData(to: OpenFile.creating(target))
        }
        members.append(member)
      }
    }
    return members
  }
}
