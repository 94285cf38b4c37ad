import Environment
import Glibc
import Hosts
package import Store

/// What commands ask of the file system.
package enum Paths {
  /// Whether there is a directory at `path`.
  package static func isDirectory(_ path: String) -> Bool {
    var status = stat()
    return stat(path, &status) == 0 && status.st_mode & S_IFMT == S_IFDIR
  }

  /// Whether there is anything but a directory at `path`.
  package static func isFile(_ path: String) -> Bool {
    var status = stat()
    return stat(path, &status) == 0 && status.st_mode & S_IFMT != S_IFDIR
  }

  /// Makes a directory, unless it is there.
  package static func makeDirectory(_ path: String) throws(StoreError) {
    if mkdir(path, 0o777) != 0, errno != EEXIST || !isDirectory(path) {
      throw .system(action: "create", path: path, code: errno)
    }
  }

  /// Throws a usage error if nothing is at a path that the user has named.
  package static func requireExisting(_ path: String) throws {
    if access(path, F_OK) == 0 || errno != ENOENT { return }
    throw CommandFailure.usage("\(path): no such file or directory")
  }

  /// `path` from the root: what a run starts has working directories of its own.
  package static func absolute(_ path: String) -> String {
    if path.hasBytePrefix("/") { return path }
    guard let here = getcwd(nil, 0) else { return path }
    defer { free(here) }
    return String(cString: here) + "/" + path
  }

  /// The text of a file, a pipe or standard input (`-`) of at most `limit` bytes. A missing file is
  /// bad usage; one that is too large or not text is bad data.
  package static func text(of path: String, limit: Int = 64 << 20) throws -> String {
    do throws(TextInputError) {
      return try TextInput.read(path, limit: limit)
    } catch {
      throw CommandFailure(
        error.isUnreadable ? ExitStatus.usage : ExitStatus.corrupt, error.description)
    }
  }

  /// The names in a directory, sorted; nil if it cannot be read, for the reason in `errno`.
  package static func readableEntries(of path: String) -> [String]? {
    guard let directory = opendir(path) else { return nil }
    defer { closedir(directory) }
    var names: [String] = []
    while let entry = readdir(directory) {
      let name = withUnsafePointer(to: &entry.pointee.d_name) {
        $0.withMemoryRebound(to: CChar.self, capacity: 256) { String(cString: $0) }
      }
      if name != ".", name != ".." { names.append(name) }
    }
    return names.sorted()
  }

  /// The program that runs proxies, disks and embedded nodes on this machine: the stoat-node next
  /// to this program, or else this program itself.
  package static func nodeExecutable() throws -> String {
    if let node = try? staticNodeExecutable() { return node }
    guard let own = ownExecutable else {
      throw CommandFailure(
        ExitStatus.unavailable, "cannot find this program's own file; is /proc mounted?")
    }
    return own
  }

  /// The statically linked stoat-node next to this program, which remote hosts need.
  package static func staticNodeExecutable() throws -> String {
    let directory = ownExecutable?.cut(atLast: "/")?.before ?? "."
    let path = directory + "/stoat-node"
    if access(path, X_OK) == 0 { return path }
    let isBuildProduct = isDirectory(directory + "/Modules")
    let configuration = directory.hasSuffix("/release") ? " -c release" : ""
    throw CommandFailure(
      ExitStatus.unavailable,
      "remote hosts need stoat-node, which is missing at \(path); "
        + (isBuildProduct
          ? "build it with: swift build\(configuration) --product stoat-node"
          : "install it next to this program"))
  }

  private static var ownExecutable: String? { LocalHost().resolvedPath("/proc/self/exe") }
}
