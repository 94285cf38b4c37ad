import Harness

/// The options under which an exemption applies, in a scenario that reaches the planted bugs.
struct MatrixRow: Sendable {
  private static let partition = "{at: 3s, fault: isolate, target: n1}, {after: 5s, fault: heal}"

  var name: String
  var kinds = "quorum"
  var workload = "{name: queue, set: {hold: 1ms}}"
  var traffic = "rate: 50"
  var steps = Self.partition
  /// Further lines of the scenario.
  var settings = ""
  var expectation: String?
  /// The first must do harm.
  var bugs = ["M1", "M9", "M11", "M17", "M20"]
  /// Whether every cell also has M1, and the night accepts the loss.
  var acceptsLoss = false
  /// Whether the honest broker must pass, since there is evidence for all that it drops.
  var isConclusive = true
  /// The exemption that some cell must use; nil if the simulated broker does not need it here.
  var applies: Exemption?

  var yaml: String {
    """
    name: \(name)
    summary: A row of the detection matrix.
    net-tick: 2s
    workload: \(workload)
    traffic: {\(traffic)}
    deadlines: {drain: 40s}
    tail: 4s
    steps: [\(steps)]
    \(settings)
    """
  }

  static var all: [MatrixRow] {
    let accepted = MatrixRow(name: "accepted-finding", bugs: ["M20", "M17"], acceptsLoss: true)
    let routing = MatrixRow(
      name: "routing-failover", workload: "{name: routing, set: {hold: 1ms}}",
      traffic: "rate: 50, failover: true")
    return Exemption.allCases.compactMap(MatrixRow.init) + [accepted, routing]
  }
}

extension MatrixRow {
  private static let unneeded: [Exemption] = [
    .consumerFailover, .metadataPartition, .manualRecovery, .expectation,
  ]

  /// The switch has no default, so that an exemption cannot be added without its row.
  init?(_ exemption: Exemption) {
    self.init(name: exemption.rawValue)
    applies = Self.unneeded.contains(exemption) ? nil : exemption
    let slow = "{name: queue, set: {hold: 200ms, prefetch: 2}}"
    switch exemption {
    case .messageTTL: (workload, settings) = (slow, "queue-args: {x-message-ttl: 1000}")
    case .lengthLimit: (workload, settings) = (slow, "queue-args: {x-max-length: 5}")
    case .deliveryLimit:
      workload = "{name: requeue, set: {prefetch: 100, consumers-per-node: 4}}"
      settings = "queue-args: {x-delivery-limit: 2}"
    case .automaticAcks:
      traffic += ", auto-ack: true"
      steps =
        "{at: 2s, fault: cut-clients, target: n2}, \(Self.partition)"
      steps += ", {at: 7s, fault: reset-clients, target: n2}"
      isConclusive = false
    case .transientMessages:
      (kinds, workload) = ("classic,quorum", slow)
      traffic += ", transient: true"
      steps += ", {after: 2s, fault: restart, target: n1}"
    case .destroyedReplicas:
      steps += ", {at: 48s, fault: wipe, target: n2}, {after: 2s, fault: start, target: n2}"
      steps += ", {after: 8s, fault: wipe, target: n3}, {after: 2s, fault: start, target: n3}"
      traffic = "rate: 15"
    case .rejectedPublishes:
      (workload, settings) = (slow, "queue-args: {x-max-length: 150, x-overflow: reject-publish}")
    case .requeuedMessages: workload = "{name: linearizable, set: {hold: 50ms}}"
    case .cancelledConsumer: workload = "{name: consumer-churn}"
    // The simulator has no consumer timeout. Its rows are in ConsumerTimeoutTests.
    case .consumerTimeout: return nil
    case .consumerFailover:
      workload = "{name: single-active-consumer, set: {hold: 10ms, dropped-per-mille: 0}}"
      steps += ", {after: 8s, fault: isolate, target: n2}, {after: 5s, fault: heal}"
      settings = "require: [single-active]"
      bugs.insert("two-active", at: 0)
    case .metadataPartition: workload = "{name: queue-churn}"
    case .manualRecovery:
      steps += ", {after: 2s, fault: disk-error, target: n3}, {after: 1s, fault: heal}"
      settings = "claim-liveness: true"
    // The simulator has no streams. Its rows are in StreamCheckerTests and
    // StreamAndRoutingLieTests.
    case .streamRetention: return nil
    case .deadLetterHandover:
      let set = "at-least-once: 0, message-ttl: 1h, hold: 1ms, discarded-per-mille: 800"
      (workload, traffic) = ("{name: dead-letter, set: {\(set)}}", "rate: 100")
      steps +=
        ", {after: 2s, fault: kill, target: leader}, {after: 1s, fault: start, target: step 2}"
    case .deletedQueue: workload = "{name: queue-churn, set: {churn-interval: 200ms}}"
    case .transientQueue:
      (kinds, workload) = ("classic,quorum", "{name: queue-churn, set: {durability: 1}}")
      steps += ", {after: 2s, fault: restart, target: n2}"
    // The row of `metadataPartition` has the same options.
    case .undoneDeclare: return nil
    case .unreachableQueue:
      (kinds, workload) = ("classic,quorum", "{name: routing, set: {transient-per-node: 0}}")
    // The simulator runs no applications. Their rows are in MessageEndTests.
    case .discarded, .unroutedDeadLetter: return nil
    // The matrix does not count duplicates as harm. Its rows are in PlantedFailureTests.
    case .lostAck: return nil
    case .documentedLoss:
      (kinds, expectation) = ("mirrored,quorum", "quorum:confirmed>0")
      settings = "partition-handling: autoheal"
      workload = slow
      bugs += ["M12", "M14", "M15"]
    case .purged: workload = "{name: combined, set: {purges: 10s, pollers: 1}}"
    case .expectation: (kinds, expectation) = ("classic,quorum", "classic:valid")
    }
  }
}
