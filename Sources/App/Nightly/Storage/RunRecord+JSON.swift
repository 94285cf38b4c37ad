import Diagnosis
import Report
package import CanonicalJSON
import Environment
import Harness
import Judging
import Operations
import SystemControl

extension RunRecord: JSONRecord {
  /// The run's file in `records`.
  package static let codec = JSONCodec<Self>.object(StoreFile.record.format) { field in
    var record = try RunRecord(
      run: field("run", \.run, .record), state: field("state", \.state, .choice),
      started: field("started", \.started, StoreFile.time))
    record.duration = try field("duration_ns", \.duration, StoreFile.duration)
    record.directory = try field("directory", \.directory, .optional(name))
    record.clusterDirectory = try field("cluster_directory", \.clusterDirectory, .optional(name))
    record.errors = try field("errors", \.errors, .list(.string))
    let outcome = try field("outcome", \.outcome, .optional(.record))
    try field.require(outcome != nil || record.state != .finished, "outcome", expected: "an object")
    if record.state == .finished { record.outcome = outcome }
    return record
  }

  /// A single path component, so that a record cannot refer to anything outside its night.
  private static let name = JSONCodec.string.requiring("the name of a directory, without a slash") {
    !["", ".", ".."].contains($0) && !$0.contains(byte: "/") && !$0.contains(byte: "\0")
  }
}

extension RunOutcome: JSONRecord {
  package static let codec = JSONCodec<Self>.object { field in
    var outcome = try RunOutcome(
      verdict: field("verdict", \.verdict, .choice), system: field("system", \.system, .string),
      reproduce: field("reproduce", \.reproduce, .string))
    outcome.hasControl = try field("has_control", \.hasControl, .bool)
    outcome.inconclusive = try field("inconclusive", \.inconclusive, .optional(.string))
    outcome.findings = try field("findings", \.findings, .list(finding))
    outcome.held = try field("held", \.held, .list(.record))
    outcome.figures = try field("figures", \.figures, .list(figures))
    outcome.changes = try field("changes", \.changes, SetupChange.listCodec, omitting: [])
    outcome.rules = try field("rules_version", \.rules, .optional(.rules), omitting: nil)
    outcome.explanations = try field(
      "explanations", \.explanations, .list(explanation), omitting: [])
    outcome.isOverloaded = try field("overloaded", \.isOverloaded, .bool, omitting: false)
    outcome.scope = try field("scope", \.scope, .optional(scope), omitting: nil)
    outcome.details = try field("details", \.details, .optional(RunDetails.codec), omitting: nil)
    return outcome
  }

  static let scope = JSONCodec<Scope>.object { field in
    _ = try field("version", \.formatVersion, .integer(in: 1...3))
    return try Scope(
      hosts: field("hosts", \.hosts, .list(.string)),
      faults: field("faults", \.faults, .list(.string)),
      answers: field("answers", \.answers, .list(answers)),
      isSpoiled: field("spoiled", \.isSpoiled, .bool),
      exercises: field("replication_rules", \.exercises, RuleExercise.listCodec, omitting: []),
      omissions: field("left_out", \.omissions, .list(.string), omitting: []),
      behaviours: field("behaviours", \.behaviours, .list(behaviour), omitting: []),
      unsupportedBehaviours: field(
        "unsupported_behaviours", \.unsupportedBehaviours, .list(.string), omitting: []),
      generatedQueues: field("generated_queues", \.generatedQueues, StoreFile.count, omitting: 0),
      unknownQueues: field("unknown_queues", \.unknownQueues, .list(unknownQueue), omitting: []))
  }

  private static let unknownQueue = JSONCodec<UnknownQueue>.object { field in
    try UnknownQueue(
      name: field("name", \.name, .string), reason: field("reason", \.reason, .string))
  }

  private static let behaviour = JSONCodec<BehaviourTally>.object { field in
    try BehaviourTally(
      name: field("name", \.name, .string), queues: field("queues", \.queues, StoreFile.count),
      occurrences: field("occurrences", \.occurrences, StoreFile.count))
  }

  private static let answers = JSONCodec<Scope.Answers>.object { field in
    try Scope.Answers(
      queueType: field("queue_type", \.queueType, .choice),
      knowsLosses: field("knows_losses", \.knowsLosses, .bool),
      linearizable: field("linearizable", \.linearizable, .choice))
  }

  static let explanation = JSONCodec<FindingExplanation>.object { field in
    _ = try field("version", \.formatVersion, .integer(in: 1...4))
    return try FindingExplanation(
      signature: field("signature", \.signature, .record), kind: field("kind", \.kind, .choice),
      sentence: field("sentence", \.sentence, .string), bugs: field("bugs", \.bugs, .list(.string)),
      bugNames: field("bug_names", \.bugNames, .list(.string), omitting: []),
      fixedVersion: field("fixed_version", \.fixedVersion, .optional(.string)),
      selector: field("selector", \.selector, .optional(.string)),
      lead: field("lead", \.lead, .optional(.string), omitting: nil),
      queues: field("queues", \.queues, .list(queueCause), omitting: []))
  }

  private static let queueCause = JSONCodec<QueueCause>.object { field in
    try QueueCause(
      queue: field("queue", \.queue, .string),
      bugNames: field("bug_names", \.bugNames, .list(.string)),
      isExplained: field("explained", \.isExplained, .bool))
  }

  static let finding = JSONCodec<RunFinding>.object { field in
    try RunFinding(
      field("signature", \.signature, .record), detail: field("detail", \.detail, .string),
      isExpected: field("expected", \.isExpected, .bool))
  }

  private static let figures = JSONCodec<Figures>.object { field in
    var figures = try Figures(queueType: field("queue_type", \.queueType, .choice))
    figures.confirmed = try field("confirmed", \.confirmed, StoreFile.count)
    figures.lost = try field("lost", \.lost, StoreFile.count)
    figures.duplicated = try field("duplicated", \.duplicated, StoreFile.count)
    figures.outage = try field("outage_ns", \.outage, .optional(StoreFile.duration))
    figures.latency = try field("latency_ns", \.latency, .optional(StoreFile.duration))
    return figures
  }
}

extension RunOutcome.Scope {
  /// The lowest version that has all its members.
  fileprivate var formatVersion: Int {
    if !behaviours.isEmpty || !unsupportedBehaviours.isEmpty { return 3 }
    return exercises.isEmpty && omissions.isEmpty ? 1 : 2
  }
}

extension FindingExplanation {
  /// The lowest that has its keys.
  fileprivate var formatVersion: Int {
    !queues.isEmpty ? 4 : !bugNames.isEmpty ? 3 : lead == nil ? 1 : 2
  }
}
