import Program
import Glibc

/// What a path itself is. Nothing here follows a symbolic link in the last component.
enum DirectoryEntry {
  case missing, directory, link, file

  init(_ path: String) {
    var status = stat()
    guard lstat(path, &status) == 0 else {
      self = .missing
      return
    }
    switch status.st_mode & S_IFMT {
    case S_IFDIR: self = .directory
    case S_IFLNK: self = .link
    default: self = .file
    }
  }

  /// Removes `path` with all that is in it; false if something remains.
  static func remove(_ path: String) -> Bool {
    guard DirectoryEntry(path) == .directory else { return unlink(path) == 0 }
    for name in Paths.readableEntries(of: path) ?? [] { _ = remove("\(path)/\(name)") }
    return rmdir(path) == 0
  }
}
