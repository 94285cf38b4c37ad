import CanonicalJSON
import Environment
import Harness
import Operations

extension QueueResult {
  /// A queue in results.json.
  static func codec(_ declared: RunExtensions) -> JSONCodec<Self> {
    .object { field in
      let queue = try QueueDescription(
        id: field("id", \.description.id, .queue()),
        name: field("name", \.description.name, .string), kind: field("kind", \.kind, .choice))
      try field.derived("verdict", \.verdict, .choice, from: "the findings")
      let required = try field("required", \.required, .list(declared.guarantee))
      let claimed = try field("claimed", \.claimed, .list(declared.guarantee), ifMissing: [])
      var result = try QueueResult(
        description: queue, required: required,
        findings: field("findings", \.findings, .list(finding(of: queue.id, declared))),
        measures: field("measures", \.measures, .list(measure(of: queue.id))))
      result.claimed = claimed
      result.latency = try field("latency", \.latency, .optional(QueueLatency.codec))
      return result
    }
  }

  private static func finding(of queue: QueueID, _ declared: RunExtensions) -> JSONCodec<Finding> {
    .object { field in
      let guarantee = try field("guarantee", \.guarantee, declared.guarantee)
      let name = try field("judgement", \.judgement.name, .string)
      let reason = try field("reason", \.judgement.reason, .string)
      let all: [Judgement] = [.held, .violated, .unknown(reason), .notExercised(reason)]
      let named = all.filter { $0.name == name }
      try field.require(
        !named.isEmpty, "judgement", expected: "one of " + all.map(\.name).joined(separator: ", "))
      let violations = try field("violations", \.violations, .count)
      let exercises = try field("exercises", \.exercises, .list(exercise), ifMissing: [])
      var finding = try Finding(
        guarantee: guarantee, queue: queue, judgement: named[0], violations: violations,
        witnesses: field("witnesses", \.witnesses, .list(witness)), exercises: exercises)
      finding.exemptions = try field("exemptions", \.exemptions, .list(exemption), omitting: [])
      finding.undocumentedLosses = try field(
        "undocumented_losses", \.undocumentedLosses, .count, omitting: 0)
      return finding
    }
  }

  private static let exercise = JSONCodec<Exercise>.object { field in
    try Exercise(field("kind", \.kind, .choice), field("count", \.count, .count))
  }

  private static let exemption = JSONCodec<ExemptionCount>.object { field in
    try ExemptionCount(
      field("name", \.exemption, .choice),
      count: field("count", \.count, .integer(in: 1...1 << 40)),
      hasEvidence: field("evidence", \.hasEvidence, .bool))
  }

  private static let witness = JSONCodec<Witness>.object { field in
    let operation = JSONCodec<OperationID>.converted(.count, write: \.rawValue) { OperationID($0) }
    var witness = try Witness(
      message: field("message", \.message, .optional(message)),
      operations: field("operations", \.operations, .list(operation)),
      from: field("from_ns", \.from, .instant), to: field("to_ns", \.to, .instant),
      text: WitnessText(field("text", \.text, .string)))
    let symptom = try field("symptom", \.symptom, .optional(.choice), omitting: nil)
    witness.symptom = symptom ?? releasedSymptoms.first { witness.text.hasPrefix($0.0) }?.1
    witness.raftFailure = try field(
      "raft_failure", \.raftFailure, .optional(.choice), omitting: nil)
    return witness
  }

  /// Results without the key `symptom` have it only as the first words of the text. These are the
  /// words that releases stored, so they never change.
  private static let releasedSymptoms: [(String, LivenessSymptom)] = [
    ("the cluster stayed partitioned", .partitioned),
    ("a node did not rejoin the cluster", .nodeDown),
    ("publishers on healthy nodes got no confirms", .noConfirms),
    ("publishes on an open channel were never confirmed", .unansweredPublish),
    ("a consumer was starved beside a backlog", .starvedConsumer),
    ("no consumer received the waiting messages", .noDeliveries),
  ]

  private static let message = JSONCodec<MessageID>.converted(
    .string, expected: "a message such as \"3.17\"", write: \.description
  ) { text in
    if text == MessageID.foreign.description { return .foreign }
    let parts = text.split(separator: ".", omittingEmptySubsequences: false).map { UInt32($0) }
    guard parts.count == 2, let client = parts[0], let sequence = parts[1] else { return nil }
    return MessageID(client: ClientID(client), sequence: sequence)
  }

  /// Besides its name, a measure has one key, which gives the type of its value.
  private static func measure(of queue: QueueID) -> JSONCodec<Measure> {
    // More than any run counts, and little enough to add up.
    let counts = JSONCodec<Int?>.optional(.integer(in: 0...1 << 53))
    let durations = JSONCodec<Duration?>.optional(
      .duration(in: .nanoseconds(Int64.min) ... .nanoseconds(Int64.max)))
    let flag = JSONCodec.bool.requiring("true") { $0 }
    return .object { field in
      let key = try MeasureKey(field("name", \.key.description, .string))
      if let count = try field(
        "count", { if case .count(let count) = $0.value { count } else { nil } }, counts,
        omitting: nil)
      {
        return Measure(key, queue: queue, .count(count))
      }
      if let time = try field(
        "duration_ns", { if case .duration(let time) = $0.value { time } else { nil } }, durations,
        omitting: nil)
      {
        return Measure(key, queue: queue, .duration(time))
      }
      for (name, value) in [
        ("uninterrupted", MeasureValue.uninterrupted), ("unfinished", .unfinished),
      ]
      where try field(name, { $0.value == value }, flag, omitting: false) {
        return Measure(key, queue: queue, value)
      }
      let reason = try field(
        "absent", { if case .absent(let reason) = $0.value { reason } else { "" } }, .string)
      return Measure(key, queue: queue, .absent(reason))
    }
  }
}
