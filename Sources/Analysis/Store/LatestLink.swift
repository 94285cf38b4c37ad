import CArchive
import Environment
import Glibc

/// The symbolic link `latest` in a directory of runs, which points to the run that finished last.
package enum LatestLink {
  package static let name = "latest"

  /// Points the link beside `run` to it, atomically. The link is relative, so that the directory of
  /// runs can be moved. Throws, and changes nothing, if a file or directory has the link's name.
  package static func update(to run: RunDirectory) throws(StoreError) {
    let parent = run.path.cut(atLast: "/")?.before ?? "."
    let target = run.path.lastPathName
    let link = "\(parent)/\(name)"
    if let type = fileType(link), type != S_IFLNK {
      throw .system(action: "create the link", path: link, code: EEXIST)
    }
    let temporary = "\(parent)/.\(name)-\(target)"
    guard symlink(target, temporary) == 0, rename(temporary, link) == 0 else {
      let code = errno
      unlink(temporary)
      throw .system(action: "create the link", path: link, code: code)
    }
  }

  /// `paths` without the links `latest` whose run is among them under another name.
  package static func distinct(_ paths: [String]) -> [String] {
    guard paths.contains(where: isLink) else { return paths }
    var known = Set(paths.filter { !isLink($0) }.map(resolved))
    return paths.filter { !isLink($0) || known.insert(resolved($0)).inserted }
  }

  private static func isLink(_ path: String) -> Bool {
    // With a trailing slash lstat would follow the link.
    var bare = path
    while bare.hasSuffix("/") { bare.removeLast() }
    return bare.lastPathName == name && fileType(bare) == S_IFLNK
  }

  private static func fileType(_ path: String) -> mode_t? {
    var status = stat()
    return lstat(path, &status) == 0 ? status.st_mode & S_IFMT : nil
  }

  private static func resolved(_ path: String) -> String {
    guard let real = realpath(path, nil) else { return path }
    defer { free(real) }
    return String(cString: real)
  }
}
