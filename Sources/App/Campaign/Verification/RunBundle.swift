import Environment
import Glibc
import Hosts
package import Store

/// A run's directory in one file, for somebody else: `.tar.gz`.
package enum RunBundle {
  /// What its name ends with.
  package static let suffix = ".tar.gz"
  /// The most bytes that a bundle may unpack to.
  private static let mostBytes = 1 << 31

  /// Packs the directory of a run into a file, which must not exist; with the program `tar`.
  package static func pack(_ directory: RunDirectory, to path: String) async throws {
    guard access(path, F_OK) != 0 else {
      throw StoreError.system(action: "create", path: path, code: EEXIST)
    }
    let parts = directory.path.split(separator: "/", omittingEmptySubsequences: false)
    let parent = parts.dropLast().joined(separator: "/")
    let command = Command(
      "/bin/tar",
      [
        "--create", "--gzip", "--exclude=\(RunManifest.derived)", "--format=gnu", "--sort=name",
        "--owner=0", "--group=0", "--file",
        path,
        "--directory", parts.count > 1 ? (parent.isEmpty ? "/" : parent) : ".", "--",
        parts.last.map { String($0) } ?? ".",
      ], environment: ["PATH": "/usr/bin:/bin", "LC_ALL": "C"])
    let result = try await LocalHost().run(command, timeout: .seconds(600))
    guard result.succeeded else {
      throw SystemFailure(.failed, "tar: \(result.ending): \(result.errors)")
    }
  }

  /// Unpacks a bundle below a new directory and hands the run's directory to `body`; all of it is
  /// removed afterwards.
  package static func withContent<Value>(
    of path: String, _ body: (RunDirectory) async throws -> Value
  ) async throws -> Value {
    let archive = try TarArchive(PlainFile.unpack(path, limit: mostBytes))
    let scratch = try makeScratch()
    let machine = LocalHost()
    defer { machine.remove(scratch) }
    var run: String?
    for file in archive.files {
      let target = "\(scratch)/\(file.path)"
      if let slash = target.lastIndex(of: "/") {
        try RunDirectory.makeDirectories(String(target[..<slash]))
      }
      try SmallFile.replace(target, with: Array(file.content))
      // The control run has a plan, too, deeper down.
      let depth = { (path: String) in path.count { $0 == "/" } }
      if file.path.hasSuffix("plan.json"), run.map({ depth(target) < depth($0) }) ?? true {
        run = target
      }
    }
    guard let run else { throw NoRunError(path: path) }
    return try await body(RunDirectory(existing: String(run.dropLast("/plan.json".count))))
  }

  private static func makeScratch() throws -> String {
    let places = [getenv("TMPDIR").map { String(cString: $0) }, "/tmp", "."].compactMap(\.self)
    for place in places {
      var template = Array("\(place)/stoat-bundle-XXXXXX".utf8CString)
      let path = template.withUnsafeMutableBufferPointer { name -> String? in
        name.baseAddress.flatMap { mkdtemp($0) }.map { String(cString: $0) }
      }
      if let path { return path }
    }
    throw SystemFailure(.failed, "there is no place to unpack it: set TMPDIR to one")
  }
}
