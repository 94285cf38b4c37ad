package import CanonicalJSON
import Checkers
import Environment
import Harness
import Operations
import SystemControl

/// results.json: a `CompareResult` as canonical JSON. docs/results.schema.json explains its keys.
///
/// Durations and instants are in nanoseconds (`_ns`), instants since the run's origin. The verdicts
/// and the outcome of the expectation follow from the rest; a reader rejects a file in which they
/// do not.
package enum ResultsFile {
  /// The file's name in a run directory.
  package static let name = "results.json"

  package static func text(_ result: CompareResult) -> String { value(result).text(pretty: true) }

  package static func value(_ result: CompareResult) -> JSONValue { codec.write(result) }

  /// An error names the line, or the field and its value.
  package static func read(_ text: String) throws(JSONError) -> CompareResult {
    try codec.read(JSONReader(JSONValue(parsing: text), path: "results"))
  }

  private static let codec = JSONCodec<CompareResult>.object(StoredFormat("stoat-results")) {
    field in
    let declared = try RunExtensions(declaredIn: field.reader)
    try field.derived("verdict", \.verdict, .choice, from: "the findings")
    _ = try field("expectation", \.outcomes, .optional(outcomes))
    var result = try CompareResult(
      control: field("control", \.control, .optional(run(declared))),
      run: field("run", \.run, run(declared)))
    result.rules = try field("rules_version", \.rules, .rules, omitting: .possibility)
    result.causes = try field("causes", \.causes, ViolationCause.listCodec, omitting: [])
    _ = try field(
      RunExtensions.key, { RunExtensions(guarantees: $0.addedGuarantees) }, .record,
      omitting: RunExtensions())
    if let stored = try field.reader?.optional("expectation") {
      result.expectation = try read(stored, of: result, declared)
    }
    return result
  }

  private static func run(_ declared: RunExtensions) -> JSONCodec<RunResult> {
    .object { field in
      let name = try field("name", \.identity.name, .string)
      let seed = try field("seed", \.identity.seed, .hex)
      let system = try field(
        "system", { ($0.identity.systemName, $0.identity.systemVersion) }, system)
      let directory = try field("directory", \.identity.directory, .string)
      let plan = try field("plan_digest", \.identity.planDigest, .string)
      let history = try field("history_sha256", \.identity.historyDigest, .string, ifMissing: "")
      let start = try field("started_at_unix_ns", \.identity.startedAtUnixNanoseconds, .integer())
      var identity = try RunIdentity(
        name: name, seed: seed, systemName: system.0, systemVersion: system.1, directory: directory,
        planDigest: plan, startedAtUnixNanoseconds: start,
        duration: field("duration_ns", \.identity.duration, .duration))
      identity.historyDigest = history
      try field.derived("verdict", \.verdict, .choice, from: "the findings")
      let reproduce = try field("reproduce", \.reproduce, .string)
      let cluster = try field("cluster", \.cluster, .object { try .init($0, maximumNodes: 1_000) })
      let schedule = try field("schedule", \.schedule, schedule)
      let environment = try field("environment", \.environment, .list(setting))
      let changes = try field(
        "changes", \.recordedChanges, .optional(SetupChange.listCodec), omitting: nil)
      let queues = try field("queues", \.queues, .list(QueueResult.codec(declared)))
      var timeline = RunTimeline()
      timeline.phases = try field("phases", \.timeline.phases, .list(phase))
      timeline.faults = try field("faults", \.timeline.faults, .list(fault))
      let traffic = try field("traffic", \.judgement.traffic, .list(traffic), ifMissing: [])
      timeline.brokerEvents = try field("broker_events", \.timeline.brokerEvents, .list(event))
      timeline.omittedBrokerEvents = try field(
        "omitted_broker_events", \.timeline.omittedBrokerEvents, .count)
      let warnings = try field("warnings", \.warnings, .list(warning))
      timeline.brokerCloses = try field(
        "broker_closes", \.timeline.brokerCloses, .list(close), omitting: [])
      timeline.effects = try field(
        "effects", \.timeline.effects, .optional(FaultEffects.codec), omitting: nil)
      timeline.mirrorFailures = try field(
        "mirror_failures", \.timeline.mirrorFailures, .optional(MirrorFailure.listCodec),
        omitting: nil)
      timeline.exercises = try field(
        "replication_rules", \.timeline.exercises, RuleExercise.listCodec, omitting: [])
      var judgement = RunJudgement(
        queues: queues, schedule: schedule, timeline: timeline, warnings: warnings)
      judgement.traffic = traffic
      judgement.application = try field(
        "application", \.judgement.application, .optional(.record), omitting: nil)
      var result = RunResult(
        identity: identity, cluster: cluster, environment: environment, judgement: judgement,
        reproduce: reproduce)
      result.recordedChanges = changes
      return result
    }
  }

  private static let system = JSONCodec<(String, String)>.object { field in
    try (field("name", \.0, .string), field("version", \.1, .string))
  }

  private static let setting = JSONCodec<EnvironmentSetting>.object { field in
    try EnvironmentSetting(field("name", \.name, .string), field("value", \.value, .string))
  }

  private static let warning = JSONCodec<RunWarning>.object { field in
    try RunWarning(field("kind", \.kind, .choice), field("text", \.text, .string))
  }

  private static let schedule = JSONCodec<PlannedSchedule>.object { field in
    try PlannedSchedule(
      name: field("name", \.name, .string), steps: field("steps", \.steps, .list(step)))
  }

  private static let step = JSONCodec<PlannedStep>.object { field in
    var step = try PlannedStep(
      id: field("id", \.id, stepID), at: field("at_ns", \.at, .duration), occasion: "",
      name: field("name", \.name, .string), target: field("target", \.target, .string),
      ends: field("ends", \.ends, .optional(stepID)))
    step.occasion = try field("occasion", \.occasion, .string, omitting: "")
    step.isOptional = try field("optional", \.isOptional, .bool, omitting: false)
    return step
  }

  private static let phase = JSONCodec<PhaseRecord>.object { field in
    try PhaseRecord(
      field("phase", \.phase, .named), from: field("from_ns", \.from, .instant),
      to: field("to_ns", \.to, .optional(.instant)))
  }

  private static let fault = JSONCodec<FaultRecord>.object { field in
    try FaultRecord(
      at: field("at_ns", \.at, .instant),
      FaultEvent(
        fault: field("fault", \.event.fault, stepID), name: field("name", \.event.name, .string),
        stage: field("stage", \.event.stage, .named),
        nodes: field("nodes", \.event.nodes, .list(node)),
        detail: field("detail", \.event.detail, .string)))
  }

  /// faults.jsonl has it too.
  package static let traffic = JSONCodec<FaultTraffic>.object { field in
    try FaultTraffic(
      fault: field("fault", \.fault, stepID), name: field("name", \.name, .string),
      queues: field("queues", \.queues, .list(queueTraffic)))
  }

  private static let queueTraffic = JSONCodec<QueueTraffic>.object { field in
    try QueueTraffic(
      queue: field("queue", \.queue, .queue()), publishes: field("publishes", \.publishes, .count),
      deliveries: field("deliveries", \.deliveries, .count))
  }

  private static let event = JSONCodec<BrokerRecord>.object { field in
    var record = try BrokerRecord(
      at: field("at_ns", \.at, .instant),
      BrokerEvent(
        kind: field("kind", \.event.kind, .named),
        node: field("node", \.event.node, .optional(node)),
        queue: field("queue", \.event.queue, .optional(.queue())),
        detail: field("detail", \.event.detail, .string)))
    let name = try field(
      "violation", { SimulatorViolation($0.event)?.name }, .optional(.string), omitting: nil)
    guard record.event.kind == .logged else { return record }
    let violation = name ?? SimulatorViolation.name(inEarlierDetail: record.event.detail)
    record.event.evidence = violation.map(SimulatorViolation.evidence)
    return record
  }

  private static let close = JSONCodec<BrokerClose>.object { field in
    try BrokerClose(
      code: field("code", \.code, .integer(in: 300...599)),
      count: field("count", \.count, .integer(in: 1...Int.max)),
      text: field("text", \.text, .string))
  }

  private static let stepID = JSONCodec<FaultID>.converted(.count, write: \.rawValue) {
    FaultID($0)
  }

  static let node = JSONCodec<NodeID>.converted(
    .string, expected: "a node such as \"n1\"", write: \.description,
    read: { $0.hasPrefix("n") ? UInt32($0.dropFirst()).map { NodeID($0) } : nil })
}

// MARK: - The expectation, which is stored as the outcomes of its terms

extension ResultsFile {
  private static let outcomes = JSONCodec<[ExpectationOutcome]>.object { field in
    _ = try field("met", { $0.allSatisfy(\.isMet) }, .bool)
    return try field("terms", \.self, .list(outcome))
  }

  private static let outcome = JSONCodec<ExpectationOutcome>.object { field in
    try ExpectationOutcome(
      term: field("term", \.term, .string), isMet: field("met", \.isMet, .bool),
      actual: field("actual", \.actual, .string))
  }

  private static func read(
    _ reader: JSONReader, of result: CompareResult, _ declared: RunExtensions
  ) throws(JSONError) -> Expectation {
    let terms = try Self.outcomes.read(reader)
    var expectation: Expectation
    do throws(ExpectationError) {
      expectation = try Expectation(
        parsing: terms.map(\.term).joined(separator: " "), declared: declared.guarantees)
    } catch {
      throw try reader.member("terms").mismatch(expected: "an expectation, but \(error)")
    }
    let outcomes = expectation.outcomes(for: result)
    for (place, stored) in zip(outcomes.indices, terms) where outcomes[place].isMet && !stored.isMet
    {
      expectation.terms[place].needsPlanLimit = true
    }
    let isMet = expectation.outcomes(for: result).allSatisfy(\.isMet)
    guard try reader.bool("met") == isMet else {
      throw try reader.member("met").mismatch(
        expected: "\(isMet), which follows from the findings")
    }
    return expectation
  }
}

extension JSONCodec<Instant> {
  /// Unlike a duration, it may be negative.
  static let instant = Self.converted(.integer(), write: \.nanoseconds) { Instant(nanoseconds: $0) }
}

extension JSONCodec where Value: NamedCase & Sendable {
  fileprivate static var named: Self {
    Self(write: { .string($0.name) }) { reader in
      if let value = Value.allCases.first(where: { .string($0.name) == reader.value }) {
        return value
      }
      throw reader.mismatch(
        expected: "one of " + Value.allCases.map(\.name).joined(separator: ", "))
    }
  }
}
