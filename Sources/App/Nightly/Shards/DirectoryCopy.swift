import Program
import Environment
import Glibc
import Store

/// Copies a run or cluster directory between stores, with hard links where possible.
enum DirectoryCopy {
  /// Builds the copy at `staging` and renames it, so that `destination` is complete if it exists.
  /// Does nothing if it exists already, or if retention has removed the source.
  static func copy(_ source: String, to destination: String, through staging: String) throws {
    guard Paths.isDirectory(source), !Paths.isDirectory(destination) else { return }
    try copyEntry(source, to: staging)
    try RunDirectory.makeDirectories(destination.cut(atLast: "/")?.before ?? ".")
    guard rename(staging, destination) == 0 else {
      throw StoreError.system(action: "create", path: destination, code: errno)
    }
  }

  /// Symbolic links and sockets are not evidence, and are left out.
  private static func copyEntry(_ source: String, to destination: String) throws {
    var status = stat()
    guard lstat(source, &status) == 0 else {
      throw StoreError.system(action: "read", path: source, code: errno)
    }
    let permissions = status.st_mode & 0o777
    if status.st_mode & S_IFMT == S_IFDIR {
      guard let names = Paths.readableEntries(of: source) else {
        throw StoreError.system(action: "read", path: source, code: errno)
      }
      guard mkdir(destination, permissions | 0o700) == 0 else {
        throw StoreError.system(action: "create", path: destination, code: errno)
      }
      for name in names { try copyEntry("\(source)/\(name)", to: "\(destination)/\(name)") }
    } else if status.st_mode & S_IFMT == S_IFREG {
      // Healing changes an undo journal in place, so the stores must not share it.
      if !source.hasSuffix("/undo.jsonl"), link(source, destination) == 0 { return }
      try copyFile(source, to: destination, permissions: permissions)
    }
  }

  private static func copyFile(_ source: String, to path: String, permissions: mode_t) throws {
    let input = try OpenFile.reading(source)
    let output = try OpenFile.creating(path)
    guard chmod(path, permissions) == 0 else {
      throw StoreError.system(action: "create", path: path, code: errno)
    }
    let length = try input.length
    for offset in stride(from: 0, to: length, by: 1 << 20) {
      var bytes: [UInt8] = []
      try input.read(at: offset, count: min(1 << 20, length - offset), into: &bytes)
      try output.write(bytes)
    }
    try output.synchronize()
  }
}
