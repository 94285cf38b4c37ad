import Applications
import CanonicalJSON
import Environment
package import Evidence
import Glibc
import Harness
import Hosts
import Judging
import Procedures
import Program
import Report
import RunFiles
package import Store

/// The directory of a rehearsal: the procedure that the user gets, and the evidence for it.
package struct RehearsalFiles: Sendable {
  package static let runbookName = "runbook.md"
  package static let pageName = "report.html"
  private static let recordName = RunCollection.rehearsalRecord

  package let collection: RunCollection

  package init(_ directory: RunDirectory) { collection = RunCollection(directory, runsIn: "") }

  /// Nil if there is no rehearsal at `path`.
  package init?(at path: String) {
    guard Paths.isFile("\(path)/\(Self.recordName)") else { return nil }
    self.init(RunDirectory(existing: LocalHost().resolvedPath(path) ?? path))
  }

  package func path(_ name: String) -> String { "\(collection.directory.path)/\(name)" }

  var testedScript: String { path("tested/" + Procedure.scriptName) }

  private func write(_ text: String, to name: String) throws {
    try collection.directory.write(Array(text.utf8), to: path(name))
  }

  /// Writes a procedure that has not been rehearsed.
  package func writeUntested(_ plan: RehearsalPlan) throws {
    try write(plan.procedure, script: nil, in: "")
    try write(Runbook(plan, result: nil).document.markdown, to: Self.runbookName)
  }

  func writeProcedures(of plan: RehearsalPlan) throws {
    try Paths.makeDirectory(path("tested"))
    try write(plan.procedure, script: plan.script, in: "")
    try write(plan.tested, script: plan.script, in: "tested/")
    try write(plan.export.text, to: "tested/export.json")
  }

  private func write(_ procedure: Procedure, script: EditedScript?, in folder: String) throws {
    try write(script?.text ?? procedure.script, to: folder + Procedure.scriptName)
    chmod(path(folder + Procedure.scriptName), 0o755)
    for (name, bytes) in try procedure.files + (script?.files(for: procedure) ?? []) {
      try collection.directory.write(bytes, to: path(folder + name))
    }
  }

  /// Checks the history of a run. `rules` is nil for format 1.
  func account(of run: String, by rules: RulesVersion?) throws -> RunAccount {
    guard let rules else {
      let text = try Paths.text(of: path(run + "/history.jsonl"), limit: 1 << 30)
      return try RunAccount([RehearsalEvent](parsing: text))
    }
    var check = try HistoryCheck(ofDirectory: path(run))
    check.rules = rules
    guard let (judged, losses) = try check.judgedApplication(), let audit = losses.migration else {
      throw CommandFailure(ExitStatus.corrupt, "\(path(run)): not the run of a rehearsal")
    }
    var account = RunAccount(judged, losses, audit)
    account.overload = overload(of: run)
    return account
  }

  /// The runs of a rehearsal have no results.json to repeat their environment.
  private func overload(of run: String) -> MachineOverload? {
    let stored = try? JSONValue(parsing: SmallFile.read(collection.run(run).environment))
    let settings = ["machine", "harness"].flatMap { section -> [EnvironmentSetting] in
      guard case .object(let members)? = stored?[section] else { return [] }
      return members.compactMap { member in
        guard case .string(let value) = member.value else { return nil }
        return EnvironmentSetting(member.name, value)
      }
    }
    return MachineOverload(settings)
  }

  /// Only a rehearsal that has ended gets a manifest.
  func write(_ result: RehearsalResult, of plan: RehearsalPlan, isFinal: Bool) throws {
    let document = Runbook(plan, result: result).document
    try write(document.markdown, to: Self.runbookName)
    try write(document.html(), to: Self.pageName)
    try write(result.json.text(pretty: true), to: Self.recordName)
    guard isFinal else { return }
    try RunManifest(
      of: collection.directory, files: collection.content().files, format: .rehearsal,
      writer: RunManifest.thisProgram
    ).write(to: collection.directory)
  }

  private func record() throws -> JSONValue {
    try JSONValue(parsingLeniently: Paths.text(of: path(Self.recordName)))
  }

  /// The result as its histories give it.
  package func read() throws -> RehearsalResult {
    try RehearsalResult(JSONReader(record(), path: "rehearsal"), account: account)
  }

  /// What a bundle holds.
  package func prepareBundle() throws -> RunCollection.Content {
    guard let manifest = try RunManifest(in: collection.directory, format: .rehearsal) else {
      throw CommandFailure.usage("\(collection.directory.path): the rehearsal has not ended")
    }
    return try collection.content(listedIn: manifest)
  }

  /// Whether the files are intact, and the results follow from the histories.
  package func verify(isBundle: Bool) -> [RunVerification.Point] {
    var points = collection.verifyManifest(.rehearsal, of: "rehearsal", isBundle: isBundle).points
    do {
      let (stored, result) = (try record(), try read())
      // An interrupted run may have left a history.
      let next = try? account(of: "run-\(result.runs.count + 1)", by: result.rules)
      let unlisted = next != nil && next?.findings?.contains { $0.kind == .notRehearsed } != true
      // A history of format 1 has the text of its faults and notes.
      let prose = ["problems", "doubts"] + (result.isOfFirstFormat ? [] : ["faults", "notes"])
      if stored.counting(prose) == result.json.counting(prose), !unlisted {
        points.add(
          .results, .passed, "\(Self.recordName): the counts and verdicts follow from the histories"
        )
      } else {
        points.add(.results, .failed, "\(Self.recordName): differs from what the histories show")
      }
      if let warning = result.releaseWarning { points.append(.init(warning: warning)) }
    } catch {
      points.add(.results, .failed, "\(Self.recordName): \(CommandFailure(error).message)")
    }
    points.add(.results, .note, "the runbook and the scripts are checked only by their digests")
    return points
  }
}

extension JSONValue {
  /// With the number of sentences under these keys in place of their words, which releases change.
  fileprivate func counting(_ keys: [String]) -> JSONValue {
    switch self {
    case .array(let elements): .array(elements.map { $0.counting(keys) })
    case .object(let members):
      .object(
        members.filter { $0.name != "detail" }.map { member in
          guard keys.contains(member.name),
            case .array(let texts) = member.value
          else { return JSONMember(member.name, member.value.counting(keys)) }
          return JSONMember(member.name, .count(texts.count))
        })
    default: self
    }
  }
}
