import RunFiles
import CanonicalJSON
import Harness
import Judging
import Operations
import Store

/// The recorded results of a run beside those that today's checkers get from its plan and history.
struct ResultRecheck {
  /// How the two compare.
  struct Outcome {
    /// What each correction changed since the release that wrote the results.
    var corrected: [(correction: CheckerCorrection, changes: [ResultFacts.Difference])] = []
    /// What no release gets from this plan and history.
    var unexplained: [ResultFacts.Difference]
  }

  let recorded: CompareResult
  let today: CompareResult
  let run: RecheckedRun
  let control: RecheckedRun?
  let added: AddedFindings
  private let recordedFacts: ResultFacts

  /// Judges the run and its control again. Throws `JSONError` if results.json is malformed or
  /// contradicts itself.
  init(_ directory: RunDirectory) throws {
    let text = String(decoding: try SmallFile.read(directory.results), as: UTF8.self)
    let recorded = try ResultsFile.read(text)
    let checked = try CheckedHistory(ofDirectory: directory.path)
    let run = RecheckedRun(
      in: directory.path, judged: checked.judged, fresh: checked.result.run, recorded: recorded.run)
    var control: RecheckedRun?
    if let nested = checked.control, let fresh = checked.result.control,
      let earlier = recorded.control
    {
      control = RecheckedRun(
        in: nested.path, judged: nested.judged, fresh: fresh, recorded: earlier)
    }
    var today = recorded
    today.rules = .current
    today.run = run.today
    today.control = control?.today ?? checked.result.control
    if recorded.rules < .causes {
      today.run.judgement.timeline.mirrorFailures = nil
      today.control?.judgement.timeline.mirrorFailures = nil
    }
    if recorded.rules < .effects {
      today.run.judgement.timeline.effects = nil
      today.control?.judgement.timeline.effects = nil
    }
    // Parsing the terms again gives them today's rules.
    if let terms = recorded.expectation?.text {
      today.expectation = try Expectation(parsing: terms, declared: recorded.addedGuarantees)
    }
    added = AddedFindings(recorded: recorded, today: &today)
    self.recorded = recorded
    self.today = today
    self.run = run
    self.control = control
    recordedFacts = ResultFacts(document: try JSONValue(parsing: text))
  }

  /// Compares under today's rules and, if that fails and `mayBeOlder`, under earlier ones.
  func compare(mayBeOlder: () -> Bool) throws -> Outcome {
    let current = Outcome(unexplained: recordedFacts.differences(from: ResultFacts(today)))
    guard !current.unexplained.isEmpty, mayBeOlder() else { return current }
    let earlier = try compare(
      undoing: CheckerCorrection.made(since: recorded, historyFormat: run.judged.header.format))
    return earlier.unexplained.count < current.unexplained.count ? earlier : current
  }

  /// The result from which this program would have rendered the reports.
  var reported: CompareResult {
    var result = today
    result.run.warnings = recorded.run.warnings
    result.control?.warnings = recorded.control?.warnings ?? []
    return result
  }

  private func compare(undoing corrections: [CheckerCorrection]) throws -> Outcome {
    var outcome = Outcome(unexplained: [])
    var result = today
    var facts = ResultFacts(result)
    for correction in corrections {
      try correction.undo(in: &result, of: self)
      let earlier = ResultFacts(result)
      let changes = earlier.differences(from: facts)
      if !changes.isEmpty { outcome.corrected.append((correction: correction, changes: changes)) }
      facts = earlier
    }
    outcome.unexplained = recordedFacts.differences(from: facts)
    return outcome
  }
}

/// A run or its control run, as recorded and as judged today.
struct RecheckedRun {
  let directory: RunDirectory
  let judged: Judged
  let recorded: RunResult
  /// Today's result, with what only the run could know taken from the recorded one.
  let today: RunResult

  init(in path: String, judged: Judged, fresh: RunResult, recorded: RunResult) {
    // A warning that follows from the history is not taken on trust: it can hide a violation.
    var derived: [RunWarning.Kind] = [.truncated, .shortLoad, .hostFailure]
    if judged.header.format > 1 { derived.append(.selfWatch) }
    var trusted = recorded
    trusted.warnings.removeAll { warning in
      derived.contains(warning.kind) && !fresh.warnings.contains { $0.kind == warning.kind }
    }
    var today = fresh
    today.inherit(trusted)
    // Earlier releases measured no latency.
    if recorded.queues.allSatisfy({ $0.latency == nil }) {
      for index in today.queues.indices { today.queues[index].latency = nil }
    }
    today.removeFigures(MeasureCatalogue.laterFigures, absentFrom: recorded)
    // A violation that an earlier release could not find is reported as a correction.
    today.removeLiveness(absentFrom: recorded, keepingViolations: true)
    // The directory may have been moved since.
    today.identity.directory = recorded.identity.directory
    today.identity.seed = fresh.identity.seed
    if Self.system(of: recorded) != Self.system(of: fresh) {
      today.identity.systemName = fresh.identity.systemName
      today.identity.systemVersion = fresh.identity.systemVersion
    }
    directory = RunDirectory(existing: path)
    self.judged = judged
    self.recorded = recorded
    self.today = today
  }

  private static func system(of result: RunResult) -> String {
    "\(result.identity.systemName) \(result.identity.systemVersion)"
  }
}

extension RunResult {
  mutating func removeFigures(_ names: [MeasureName], absentFrom recorded: RunResult) {
    for name in names where recorded.queues.allSatisfy({ $0.figure(name) == nil }) {
      for index in queues.indices { queues[index].measures.removeAll { $0.key == .whole(name) } }
    }
  }
}
