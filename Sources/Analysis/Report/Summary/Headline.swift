import Environment
import Applications
import Harness
import Judging
import Operations

/// The one-sentence answer of a run: what decides its verdict comes first.
struct Headline {
  private let result: CompareResult
  private let types: [QueueTypeResult]
  private let violations: [Violation]
  private var run: RunResult { result.run }

  init(_ result: CompareResult) {
    self.result = result
    types = result.run.queueTypes
    violations = Violation.all(in: result.run)
  }

  /// The whole sentence, and then ever fewer of its clauses.
  var wordings: [String] {
    if let failure = result.hostFailure, result.verdict != .invalid {
      return ["The test could not run: \(failure)."]
    }
    if let answer = ApplicationAnswer.all(in: [run]).first { return [answer.text] }
    if types.isEmpty { return ["No queue was checked."] }
    let lossy = types.filter { Self.lost($0) > 0 }.sorted { Self.lost($0) > Self.lost($1) }
    let invariant = simulatorClause
    var clauses = invariant.map { [$0] } ?? []
    if !lossy.isEmpty { clauses.append(losses(of: lossy)) }
    // A valid run opens with what held, and its other findings follow.
    let isValid = result.verdict == .valid
    let symptoms = alwaysReported + unrecoveredClients
    if !isValid { clauses += symptoms }
    let isFirst = clauses.isEmpty && (!isValid || symptoms.isEmpty)
    let other = violations.first { violation in
      !violation.isAlwaysReported && (isFirst && !violation.isAboutLogs || violation.isRequired)
        && (lossy.isEmpty || !violation.isLoss) && (invariant == nil || !violation.isAboutLogs)
    }
    let remark = other.map { [clause(about: $0, isFirst: isFirst && !isValid)] } ?? []
    if !isValid { clauses += remark }
    if let failure = result.hostFailure { clauses.append("the run is incomplete: " + failure) }
    if let control = result.control, control.verdict != .valid {
      clauses.append("the control run without faults was \(control.verdict.rawValue)")
    }
    if result.verdict == .unknown, run.verdict == .unknown {
      let foreign = Readable.list(result.foreignGuarantees.map(\.rawValue))
      let doubt = RunFindings(CompareResult(run: run), for: .test(isExpectationExplicit: false))
        .doubt
      clauses.append(
        result.foreignGuarantees.isEmpty
          ? "the run is inconclusive" + (doubt.map { ": " + $0.brief } ?? "")
          : "the run is inconclusive, and this program cannot check \(foreign)")
    }
    clauses += remainder(types.filter { Self.lost($0) == 0 }, isBrief: !lossy.isEmpty)
    if result.verdict != .invalid {
      clauses += run.unexplainedCrashes.prefix(1).map { $0.clause + ", which no fault explains" }
    }
    if isValid { clauses += symptoms + remark }
    return (1...max(1, clauses.count)).reversed().map { count in
      Readable.sentence(Readable.printable(clauses.prefix(count).joined(separator: "; "))) + "."
    }
  }

  /// What happened in one finding of the run; nil if it is no violation of the run's own.
  func clause(about signature: FindingSignature) -> String? {
    let failing = run.judgement.application?.findings(.invalid) ?? []
    if let own = failing.first(where: { $0.kind.signature == signature.guarantee }) {
      return own.clause
    }
    let crash = signature.crashSite.map { "the broker logged a crash in " + $0 }
    if let crash, signature.guarantee == Guarantee.cleanLogs.rawValue { return crash }
    guard let type = types.first(where: { $0.kind == signature.queueType }),
      let guarantee = run.guarantees.first(where: { $0.rawValue == signature.guarantee }),
      let violation = Violation.of(guarantee, in: type)
    else { return nil }
    let isLossy = guarantee == .atLeastOnce && Self.lost(type) > 0
    let text = isLossy ? losses(of: [type]) : clause(about: violation, isFirst: true)
    return text + (crash.map { ", and " + $0 } ?? "")
  }

  /// Names the first violation that the simulator reported, which counts against `clean-logs`.
  private var simulatorClause: String? {
    let reported = run.timeline.brokerEvents.compactMap { SimulatorViolation($0.event) }
    guard let name = reported.first?.name else { return nil }
    return switch name {
    case SimulatorViolation.nodeCrash: "a node crashed"
    case SimulatorViolation.runCompletes: "the simulated run did not complete"
    case SimulatorViolation.unexplainedLoss: "a mirrored queue lost a message without a known cause"
    case SimulatorViolation.blockedPublisher: "a publisher stayed blocked"
    default: "the invariant \"\(name)\" was violated"
    }
  }

  private static func lost(_ type: QueueTypeResult) -> Int { type.count(.lost) ?? 0 }

  private static func names(_ types: [QueueTypeResult]) -> String {
    Readable.list(types.map(\.name))
  }

  private func losses(of lossy: [QueueTypeResult]) -> String {
    var parts: [String] = []
    for type in lossy {
      let confirmed = Readable.count(type.count(.confirmed) ?? 0)
      let share = "lost \(Readable.count(Self.lost(type))) of \(confirmed)"
      let name = type.name
      guard parts.isEmpty else {
        parts.append("\(name) \(share)")
        continue
      }
      let unexplained = type.queues.reduce(0) { $0 + $1.undocumentedLosses }
      let isMixed = unexplained > 0 && run.timeline.mirrorFailures?.isEmpty == false
      let rest = isMixed ? " (\(Readable.count(unexplained)) without a documented cause)" : ""
      let first = violations.first { $0.isLoss && $0.kind == type.kind }
      let timing = first?.timing(among: run.faultSpans).map { ", the first published \($0)" }
      parts.append("\(name) queues \(share) confirmed messages\(timing ?? "")\(rest)")
    }
    return parts.joined(separator: "; ")
  }

  /// One clause for each symptom that is named whether or not its guarantee is required.
  private var alwaysReported: [String] {
    violations.filter(\.isAlwaysReported).grouped(by: \.clause).map { same in
      let first = same[0]
      let kinds = Readable.list(same.map { run.name(of: $0.kind) })
      let text = first.isAboutCluster ? first.clause : "\(first.clause) in \(kinds) queues"
      return same.contains(where: \.isRequired) ? text : text + " (not required)"
    }
  }

  private var unrecoveredClients: [String] {
    let stuck = types.filter { $0.queues.contains { $0.unrecoveredClient != nil } }
    return stuck.isEmpty ? [] : ["a client of \(Self.names(stuck)) queues had not recovered"]
  }

  private func clause(about violation: Violation, isFirst: Bool) -> String {
    var text = violation.clause
    if !violation.isAboutLogs { text += " in \(run.name(of: violation.kind)) queues" }
    if isFirst, let timing = violation.timing(among: run.faultSpans) { text += " " + timing }
    return violation.isRequired ? text : text + ", which is allowed under this plan"
  }

  /// The queue types without a definite loss.
  private func remainder(_ types: [QueueTypeResult], isBrief: Bool) -> [String] {
    let safe = types.filter { RunLosses(run, $0.kind) != nil }
    let idle = types.filter { $0.count(.confirmed) == 0 }
    let open = types.filter { RunLosses(run, $0.kind) == nil && $0.count(.confirmed) != 0 }
    var clauses: [String] = []
    // A type with allowed losses gets its own clause, so that they are not read as another's.
    let complete = safe.filter { AllowedLosses.qualifier(of: $0.queues).isEmpty }
    let dropping = safe.filter { !complete.contains($0) }.map { [$0] }
    for group in [complete] + dropping where !group.isEmpty {
      let confirmed: Int = group.reduce(0) { $0 + ($1.count(.confirmed) ?? 0) }
      let whole = "queues lost none of \(Readable.counted(confirmed, "confirmed message"))"
      let allowed = AllowedLosses.qualifier(of: group.flatMap(\.queues))
      clauses.append("\(Self.names(group)) \(isBrief ? "lost none" : whole)\(allowed)")
    }
    if !idle.isEmpty { clauses.append("\(Self.names(idle)) queues confirmed nothing") }
    if !open.isEmpty { clauses.append("loss is unknown for \(Self.names(open)) queues") }
    return clauses
  }
}
