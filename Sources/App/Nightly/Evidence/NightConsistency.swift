import Operations
import Evidence
import Program
import CanonicalJSON
import Harness
import Judging
import Rehearsal
import Store

/// Compares a night's plan, run records, results and summary.json with each other. Prose is not
/// compared, because releases reword it.
struct NightConsistency {
  /// The keys of summary.json that do not depend on earlier nights.
  private static let summaryKeys = [
    "format", "version", "night", "started", "shard", "result", "exit_code", "canary", "retries",
    "cells", "runs",
  ]
  private static let findingKeys = [
    "id", "cell", "queue_type", "guarantee", "crash_site", "detail",
  ]

  private(set) var points: [RunVerification.Point] = []
  /// The directories of the finished runs that are present.
  private(set) var checkedRuns: [String] = []
  private let path: String

  init(of directory: RunDirectory) {
    path = directory.path
    let night: Night
    do {
      night = try readNight()
    } catch {
      fail(error)
      return
    }
    let finished = night.records.filter { $0.state == .finished }
    for record in finished { compare(record, in: night.plan) }
    findResultsWithoutRecord()
    if !checkedRuns.isEmpty, !points.contains(where: { $0.status == .failed }) {
      let records = Readable.counted(checkedRuns.count, "run record")
      add(.passed, "\(records): consistent with the plan and with results.json")
    }
    do {
      try compareSummary(of: night)
    } catch {
      fail(error)
    }
  }

  private mutating func add(_ status: RunVerification.Status, _ text: String) {
    points.append(RunVerification.Point(question: .results, status: status, text: text))
  }

  private mutating func fail(_ error: any Error) {
    add(.failed, CommandFailure(error).message.replacing(path + "/", with: ""))
  }

  /// The night need not be in a store, and each record that the plan lacks is reported.
  private mutating func readNight() throws -> Night {
    let planFile = "\(path)/\(RunBundle.nightPlanName)"
    let plan = try StoreFile.plan.read(planFile) { try NightPlan($0) }
    let status = try StoreFile.status.read(path + "/status.json") { try NightStatus($0) }
    var night = Night(plan: plan, status: status)
    let names: [String] = Paths.readableEntries(of: path + "/records") ?? []
    var unplanned = Set(names.filter { $0.hasSuffix(".json") })
    for run in plan.runs {
      guard let name = unplanned.remove(run.key + ".json") else { continue }
      do {
        var record = try StoreFile.record.read("\(path)/records/\(name)") { try RunRecord($0) }
        if record.run.key != run.key { add(.failed, "records/\(name): the record of another run") }
        // As in the store, the plan decides the purpose.
        record.run = run
        night.records.append(record)
      } catch {
        fail(error)
      }
    }
    for name in unplanned.sorted() { add(.failed, "records/\(name): not in the plan") }
    return night
  }

  private mutating func compare(_ record: RunRecord, in plan: NightPlan) {
    let file = "records/\(record.run.key).json"
    guard let name = record.directory, let outcome = record.outcome else {
      return add(.failed, "\(file): finished, but without a run directory or an outcome")
    }
    guard Paths.isDirectory("\(path)/runs/\(name)") else {
      return add(.unknown, "runs/\(name): absent, as after retention, so \(file) is not checked")
    }
    guard !checkedRuns.contains(name) else {
      return add(.failed, "\(file): runs/\(name) belongs to another record")
    }
    if plan.cells.contains(where: { $0.id == record.run.cell && $0.isRehearsal }) {
      return compare(outcome, ofRehearsalIn: "runs/\(name)", with: file)
    }
    checkedRuns.append(name)
    guard let result = RunDirectory(existing: "\(path)/runs/\(name)").readableResults else {
      return add(.failed, "\(file): runs/\(name)/results.json is missing or unreadable")
    }
    let settings: [Cell.Setting] = plan.cells.first { $0.id == record.run.cell }?.settings ?? []
    let isExplicit = settings.contains { $0.name == "expect" }
    let isExplored = plan.cells.contains { $0.id == record.run.cell && $0.isExploration }
    let expected =
      isExplored
      ? RunOutcome(exploring: result, held: outcome.held)
      : RunOutcome(result, isExpectationExplicit: isExplicit)
    var fields = outcome.differences(from: expected)
    if result.rules < .evidence, outcome.isEarlierReading(of: result, isExplored: isExplored) {
      let before = fields.count
      fields.removeAll { ["findings", "inconclusive", "held"].contains($0) }
      if fields.count < before {
        add(
          .unknown,
          "\(file): acceptance has changed since that release; the run was recorded as "
            + "\(outcome.reading) and is now \(expected.reading)")
      }
    }
    if result.run.identity.seed != record.run.seed { fields.append("seed") }
    if fields.isEmpty { return }
    add(.failed, "\(file): differs from runs/\(name)/results.json in \(Readable.list(fields))")
  }

  private mutating func compare(
    _ outcome: RunOutcome, ofRehearsalIn name: String, with file: String
  ) {
    guard let files = RehearsalFiles(at: "\(path)/\(name)"), let result = try? files.read() else {
      return add(.failed, "\(file): the rehearsal in \(name) is missing or unreadable")
    }
    for point in files.verify(isBundle: false) where point.question == .results {
      add(point.status, "\(name): \(point.text)")
    }
    let fields = outcome.differences(from: RunOutcome(result))
    if !fields.isEmpty { add(.failed, "\(file): differs from \(name) in \(Readable.list(fields))") }
  }

  /// An attempt that does not count leaves no results.json.
  private mutating func findResultsWithoutRecord() {
    let known = Set(checkedRuns)
    for name in Paths.readableEntries(of: path + "/runs") ?? [] where !known.contains(name) {
      let run = RunDirectory(existing: "\(path)/runs/\(name)")
      guard DirectoryEntry(run.path) == .directory, Paths.isFile(run.results) else { continue }
      add(.failed, "runs/\(name): has results, but no finished record")
    }
  }

  private mutating func compareSummary(of night: Night) throws {
    let name = SummaryFiles.json
    let text = String(decoding: try SmallFile.read("\(path)/\(name)"), as: UTF8.self)
    guard let stored = try? JSONValue(parsing: text, limits: JSONLimits(bytes: 64 << 20)) else {
      return add(.failed, "\(name): invalid JSON")
    }
    var tracker = FindingTracker()
    let computed = tracker.add(night).json
    var keys = Self.summaryKeys.filter { stored[$0] != computed[$0] }
    if Self.findings(in: stored) != Self.findings(in: computed) { keys.append("findings") }
    if let comparison = stored["comparison"], comparison != computed["comparison"] {
      keys.append("comparison")
    }
    if let claims = stored["claims"],
      ClaimsDocument.facts(in: claims) != computed["claims"].map(ClaimsDocument.facts)
    {
      keys.append("claims")
    }
    if let rules = Self.exercisedRules(in: stored), rules != Self.exercisedRules(in: computed) {
      keys.append("replication")
    }
    if let drawn = Self.drawnBehaviours(in: stored), drawn != Self.drawnBehaviours(in: computed) {
      keys.append("behaviours")
    }
    if keys.isEmpty {
      add(.passed, "\(name): the result, cells, runs and findings follow from the records")
    } else {
      add(.failed, "\(name): differs from the plan and the records in \(Readable.list(keys))")
    }
    add(.note, "statuses such as new or intermittent depend on earlier nights; not rechecked")
    add(.note, "summary.md, junit.xml and index.html are checked only by their digests")
  }

  /// By version. The other rules are left out, because a later release knows more of them.
  private static func exercisedRules(in summary: JSONValue) -> [[JSONValue?]]? {
    guard let replication = summary["replication"] else { return nil }
    guard case .array(let versions) = replication else { return [[replication]] }
    return versions.map { version in
      guard case .array(let rules)? = version["rules"]?["items"] else { return [version] }
      return [version["system"], version["left_out"]] + rules.filter { $0["queues"] != .integer(0) }
    }
  }

  /// By version, and sorted. Those that were not drawn are left out, for the same reason.
  private static func drawnBehaviours(in summary: JSONValue) -> [[String]]? {
    guard let behaviours = summary["behaviours"] else { return nil }
    guard case .array(let versions) = behaviours else { return [[behaviours.text()]] }
    return versions.map { version in
      guard case .array(let items)? = version["items"] else { return [version.text()] }
      let drawn = items.filter {
        $0["status"] != .string(BehaviourCoverage.Status.notDrawn.rawValue)
      }
      return (drawn + [version["system"] ?? .null]).map { $0.text() }.sorted()
    }
  }

  /// The findings that were seen in the night itself, sorted.
  private static func findings(in summary: JSONValue) -> [String] {
    guard case .array(let findings)? = summary["findings"] else { return [] }
    var seen: [String] = []
    for finding in findings where finding["seen_tonight"] == JSONValue.bool(true) {
      let values: [JSONValue] = findingKeys.map { finding[$0] ?? JSONValue.null }
      seen.append(JSONValue.array(values).text())
    }
    return seen.sorted()
  }
}

extension RunOutcome {
  /// Such as `failing (quorum at-least-once)`.
  fileprivate var reading: String {
    let failing = findings.filter { !$0.isExpected }.map(\.signature.text)
    if failing.isEmpty { return inconclusive == nil ? "passed" : "inconclusive" }
    return "failing (\(failing.joined(separator: "; ")))"
  }

  /// Whether a release with broader acceptance can have recorded it. That excused all violations if
  /// the expectation was met, merged those of the control run with the others, and in a search kept
  /// one guarantee per cause.
  fileprivate func isEarlierReading(of result: CompareResult, isExplored: Bool) -> Bool {
    let today = RunFindings(result, for: isExplored ? .search : .test(isExpectationExplicit: true))
    let violations = today.violations + today.crashes
    let violated = Set(violations.map(\.signature.guarantee))
    let recorded = Set(findings.map(\.signature.guarantee)).subtracting([
      FindingSignature.expectation
    ])
    if isExplored {
      let mustFail = violations.contains {
        $0.signature.queueType == .quorum
          && $0.signature.guarantee != Guarantee.eventualDrain.rawValue
      }
      return recorded.isSubset(of: violated) && !(mustFail && recorded.isEmpty)
        && !findings.contains(where: \.isExpected)
    }
    guard recorded == violated else { return false }
    if result.outcomes?.allSatisfy(\.isMet) == true { return findings.allSatisfy(\.isExpected) }
    return result.verdict == .invalid && findings.contains { !$0.isExpected }
  }

  /// The names of the fields that differ, apart from their wording.
  fileprivate func differences(from other: RunOutcome) -> [String] {
    func facts(_ outcome: RunOutcome) -> [RunFinding] {
      outcome.findings.map { RunFinding($0.signature, detail: "", isExpected: $0.isExpected) }
    }
    var names: [String] = []
    if verdict != other.verdict { names.append("verdict") }
    if system != other.system { names.append("system") }
    if hasControl != other.hasControl { names.append("control") }
    if facts(self) != facts(other) { names.append("findings") }
    if (inconclusive == nil) != (other.inconclusive == nil) { names.append("inconclusive") }
    if held != other.held { names.append("held") }
    if figures != other.figures { names.append("figures") }
    if scope != nil, scope != other.scope { names.append("scope") }
    if let details, details.facts != other.details?.facts { names.append("claims") }
    if !changes.isEmpty, changes != other.changes { names.append("changes") }
    return names
  }
}
