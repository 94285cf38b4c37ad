import Environment
import Hosts
package import Store

/// A run directory in one `.tar.gz` file.
package enum RunBundle {
  package static let suffix = ".tar.gz"

  /// Writes the files that the manifest lists, the manifest and its signature to `path`, which must
  /// not exist. Returns warnings about files that were left out or will not verify.
  package static func pack(_ directory: RunDirectory, to path: String) throws -> [String] {
    var files = RunManifest.entries(in: directory).filter { !RunManifest.isDerived($0) }
    var warnings = ["the run has no \(RunManifest.name), so changes to it cannot be detected"]
    if let manifest = try RunManifest(in: directory) {
      files.removeAll { !manifest.covers($0) }
      warnings = manifest.differences(in: directory, isBundle: false).map { difference in
        difference.kind == .unlisted
          ? "\(difference), so it is left out" : "\(difference); the bundle will not verify"
      }
    }
    do {
      try TarArchive.create(path, files: files, from: directory.path, root: name(of: directory))
    } catch let fault as TarArchive.Fault {
      throw CommandFailure(ExitStatus.corrupt, "cannot bundle \(directory.path): \(fault)")
    }
    return warnings
  }

  /// The name of the run's directory, also if its path ends in `.` or `..`.
  package static func name(of directory: RunDirectory) -> String {
    let path = LocalHost().resolvedPath(directory.path) ?? directory.path
    return path.fields(separatedBy: "/").last ?? "run"
  }

  /// Unpacks a bundle into a temporary directory, which is removed after `body`. The files have not
  /// been compared with the manifest.
  package static func withContent<Value>(
    of path: String, _ body: (RunDirectory) async throws -> Value
  ) async throws -> Value {
    let scratch = try ScratchSpace.make()
    defer { ScratchSpace.remove(scratch) }
    let run = try await onOwnThread { try unpack(path, into: scratch) }
    return try await body(run)
  }

  /// Unpacks a bundle into an empty directory and returns the run, which must be all that it holds.
  static func unpack(_ path: String, into scratch: String) throws -> RunDirectory {
    let members: [TarArchive.Member]
    do {
      members = try TarArchive.extract(path, into: scratch)
    } catch let fault as TarArchive.Fault {
      throw CommandFailure(ExitStatus.corrupt, "\(path): \(fault)")
    }
    // The control run has a plan too, one level deeper.
    let plans = members.filter { !$0.isDirectory && $0.path.lastPathName == "plan.json" }
    guard let plan = plans.min(by: { $0.path.utf8.count < $1.path.utf8.count }) else {
      throw CommandFailure(ExitStatus.corrupt, "\(path): not a bundle: it contains no plan.json")
    }
    guard let root = plan.path.cut(atLast: "/")?.before else {
      return RunDirectory(existing: scratch)
    }
    for member in members where !member.path.hasBytePrefix(root + "/") {
      if member.isDirectory, plan.path.hasBytePrefix(member.path + "/") { continue }
      throw CommandFailure(
        ExitStatus.corrupt,
        "\(path): the member \"\(member.path)\" is outside the run \"\(root)\"; a bundle holds one "
          + "run and nothing else")
    }
    return RunDirectory(existing: "\(scratch)/\(root)")
  }
}
