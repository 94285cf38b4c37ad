import Program
package import RunFiles
import Environment
import Hosts
package import Store

/// The directory of a run, a night or an assessment in one `.tar.gz` file.
package enum RunBundle {
  package static let suffix = ".tar.gz"
  /// The file that marks the directory of a night, as plan.json marks that of a run.
  package static let nightPlanName = "night.json"

  /// Writes the files that the manifest lists, the manifest and its signature to `path`, which must
  /// not exist. Returns warnings about files that were left out or will not verify.
  package static func pack(_ directory: RunDirectory, to path: String) throws -> [String] {
    var files = RunManifest.entries(in: directory).filter { !RunManifest.isDerived($0) }
    var warnings = ["the run has no \(RunManifest.name), so changes to it cannot be detected"]
    if let manifest = try RunManifest(in: directory) {
      files.removeAll { !manifest.covers($0) }
      warnings = Self.warnings(about: directory, manifest)
    }
    try pack(directory, files: files, to: path)
    return warnings
  }

  /// The files of a run that a bundle leaves out, or that will not verify.
  package static func warnings(about run: RunDirectory, _ manifest: RunManifest) -> [String] {
    manifest.differences(in: run, isBundle: false).map(warning)
  }

  static func warning(about difference: RunManifest.Difference) -> String {
    difference.kind == .unlisted
      ? "\(difference), so it is left out" : "\(difference); the bundle will not verify"
  }

  /// Writes `files`, which are relative to the directory, to `path`, which must not exist.
  package static func pack(_ directory: RunDirectory, files: [String], to path: String) throws {
    do {
      try TarArchive.create(path, files: files, from: directory.path, root: name(of: directory))
    } catch let fault as TarArchive.Fault {
      throw CommandFailure(ExitStatus.corrupt, "cannot bundle \(directory.path): \(fault)")
    }
  }

  /// Whether a directory holds a night instead of a run.
  package static func isNight(_ directory: RunDirectory) -> Bool {
    !Paths.isFile(directory.plan) && Paths.isFile("\(directory.path)/\(nightPlanName)")
  }

  /// The name of the run's directory, also if its path ends in `.` or `..`.
  package static func name(of directory: RunDirectory) -> String {
    RunLinks.canonical(directory.path).fields(separatedBy: "/").last ?? "run"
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

  /// Unpacks a bundle into an empty directory and returns the run or night, which must be all that
  /// it holds.
  static func unpack(_ path: String, into scratch: String) throws -> RunDirectory {
    let members: [TarArchive.Member]
    do {
      members = try TarArchive.extract(path, into: scratch)
    } catch let fault as TarArchive.Fault {
      throw CommandFailure(ExitStatus.corrupt, "\(path): \(fault)")
    }
    // A control run and the runs of a night have plans too, further down.
    let subjects = [
      "plan.json": "run", nightPlanName: "night", AssessmentFiles.pageName: "assessment",
      RunCollection.rehearsalRecord: "rehearsal",
    ]
    let plans = members.filter { !$0.isDirectory && subjects[$0.path.lastPathName] != nil }
    guard
      let plan = plans.min(by: {
        $0.path.fields(separatedBy: "/").count < $1.path.fields(separatedBy: "/").count
      })
    else {
      throw CommandFailure(ExitStatus.corrupt, "\(path): not a bundle: it contains no plan.json")
    }
    guard let root = plan.path.cut(atLast: "/")?.before else {
      return RunDirectory(existing: scratch)
    }
    let subject = subjects[plan.path.lastPathName] ?? "run"
    for member in members where !member.path.hasBytePrefix(root + "/") {
      if member.isDirectory, plan.path.hasBytePrefix(member.path + "/") { continue }
      throw CommandFailure(
        ExitStatus.corrupt,
        "\(path): the member \"\(member.path)\" is outside the \(subject) \"\(root)\"; a bundle "
          + "holds one \(subject) and nothing else")
    }
    return RunDirectory(existing: "\(scratch)/\(root)")
  }
}
