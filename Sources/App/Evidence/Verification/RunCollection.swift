import Environment
import Glibc
import Hosts
import Judging
import Program
package import RunFiles
package import Store

/// A directory with several runs, such as a night or an assessment, as evidence.
package struct RunCollection: Sendable {
  /// What its bundle holds.
  package struct Content: Sendable {
    /// Relative paths, without the collection's manifest and its signature.
    package var files: [String] = []
    package var warnings: [String] = []
  }

  /// The file that marks the directory of a rehearsal.
  package static let rehearsalRecord = "rehearsal.json"

  package let directory: RunDirectory
  /// What precedes the name of a run in a relative path.
  private let prefix: String

  package init(_ directory: RunDirectory, runsIn prefix: String) {
    self.directory = directory
    self.prefix = prefix
  }

  /// Whether a file is no evidence: derived and temporary files, links to runs, and the sockets and
  /// data directories that a killed cluster leaves.
  package func isLeftOut(_ path: String) -> Bool {
    if path.hasSuffix(".new") || path.hasBytePrefix(".") { return true }
    guard let names = path.removingBytePrefix(prefix)?.fields(separatedBy: "/"),
      let run = names.first
    else { return false }
    let inner = Array(names.dropFirst())
    if isLink(run) || RunManifest.isDerived(inner.joined(separator: "/")) { return true }
    if inner.count > 3, inner[0] == "nodes", inner[2] == "data" { return true }
    var status = stat()
    return stat("\(directory.path)/\(path)", &status) == 0 && status.st_mode & S_IFMT != S_IFREG
  }

  private func isLink(_ name: String) -> Bool {
    var status = stat()
    return lstat(run(name).path, &status) == 0 && status.st_mode & S_IFMT == S_IFLNK
  }

  package func run(_ name: String) -> RunDirectory {
    RunDirectory(existing: "\(directory.path)/\(prefix)\(name)")
  }

  /// The directories of its runs and clusters.
  package var names: [String] {
    (Paths.readableEntries(of: "\(directory.path)/\(prefix)") ?? []).filter {
      !isLink($0) && Paths.isDirectory(run($0).path)
    }
  }

  /// A run with a manifest contributes the same files as to its own bundle.
  package func content() throws -> Content {
    var content = Content()
    var manifests: [String: RunManifest] = [:]
    for name in names {
      let isRehearsal = Paths.isFile("\(run(name).path)/\(Self.rehearsalRecord)")
      guard let manifest = try RunManifest(in: run(name), format: isRehearsal ? .rehearsal : .run)
      else { continue }
      manifests[name] = manifest
      content.warnings += RunBundle.warnings(about: run(name), manifest).map {
        "\(prefix)\(name)/\($0)"
      }
    }
    content.files = RunManifest.entries(in: directory).filter { path in
      if let parts = path.removingBytePrefix(prefix)?.cut(atFirst: "/"),
        let manifest = manifests[parts.before]
      {
        return manifest.covers(parts.after)
      }
      return path != RunManifest.name && path != RunManifest.signatureName && !isLeftOut(path)
    }
    return content
  }

  /// The files that its own manifest lists, with a warning for each difference.
  package func content(listedIn manifest: RunManifest) throws -> Content {
    var content = try content()
    content.files.removeAll { !manifest.covers($0) }
    content.warnings = manifest.differences(in: directory, mayBeUnlisted: isLeftOut)
      .map(RunBundle.warning)
    return content
  }

  /// Compares the files with its own manifest. `subject` says what the collection is.
  package func verifyManifest(_ format: RunManifest.Format, of subject: String, isBundle: Bool)
    -> (manifest: RunManifest?, points: [RunVerification.Point])
  {
    var points: [RunVerification.Point] = []
    do {
      guard let manifest = try RunManifest(in: directory, format: format) else {
        points.add(
          .files, .unknown,
          "the \(subject) has no \(RunManifest.name), so changes cannot be detected")
        return (nil, points)
      }
      let differences = manifest.differences(in: directory) { !isBundle && isLeftOut($0) }
      for difference in differences { points.add(.files, .failed, difference.description) }
      if differences.isEmpty {
        points.add(
          .files, .passed, "\(manifest.count) files match the SHA-256 digests of the manifest")
      }
      return (manifest, points)
    } catch {
      points.add(.files, .failed, "\(error)")
      return (nil, points)
    }
  }

  /// Refuses an absolute path inside the directory, where a bundle would invalidate the manifest.
  package func checkDestination(_ path: String) throws {
    let folder: String = path.cut(atLast: "/")?.before ?? ""
    guard let resolved = LocalHost().resolvedPath(folder),
      (resolved + "/").hasBytePrefix(directory.path + "/")
    else { return }
    throw CommandFailure.usage(
      "\(path) would be inside the directory that it packs; name a file outside it")
  }

  /// Writes the bundle to `path`, which must not exist.
  package func pack(_ content: Content, to path: String) throws {
    let present = [RunManifest.name, RunManifest.signatureName].filter {
      Paths.isFile("\(directory.path)/\($0)")
    }
    try RunBundle.pack(directory, files: present + content.files, to: path)
  }

  /// Lists only what did not pass, and each note once.
  package func verifyRuns(_ names: [String], isBundle: Bool) -> [RunVerification.Point] {
    var (points, verified) = ([RunVerification.Point](), 0)
    var notes: [String: [String]] = [:]
    var changes: [RunVerification.VerdictChange] = []
    for name in names {
      do {
        let checked = try RunVerification(of: run(name).path, isBundle: isBundle)
        if checked.isGood == true { verified += 1 }
        changes += checked.points.flatMap(\.changedVerdicts)
        for point in checked.points where point.status != .passed {
          if point.status == .note {
            notes[point.text, default: []].append(name)
          } else {
            points.add(point.question, point.status, "\(prefix)\(name): \(point.text)")
          }
        }
      } catch {
        points.add(.files, .failed, "\(prefix)\(name): \(CommandFailure(error).message)")
      }
    }
    if verified > 0 {
      points.add(
        .results, .passed,
        "\(Readable.counted(verified, "run")): the counts and verdicts follow from plan and history"
      )
    }
    for (text, runs) in notes.sorted(by: { $0.key < $1.key }) {
      let subject = runs.count == 1 ? prefix + runs[0] : Readable.counted(runs.count, "run")
      points.add(.results, .note, "\(subject): \(text)")
    }
    if !changes.isEmpty { points[points.count - 1].changedVerdicts = changes }
    return points
  }
}

extension [RunVerification.Point] {
  package mutating func add(
    _ question: RunVerification.Question, _ status: RunVerification.Status, _ text: String
  ) {
    append(Element(question: question, status: status, text: text))
  }
}
