import Environment
import Harness
import Operations
import Running
import Scenarios
import Store
import TestSupport
import Testing

@testable import Planning
@testable import RunFiles
@testable import Simulator

/// A history of a correct broker with one fault, from 32 s of a 100 s load on. Its queue groups
/// enable the exemptions.
struct HonestRun {
  /// The queue groups, in the order of the scenario.
  enum Group: Int {
    case plain, discarding, expiring, routing, transient, automaticAcks, limited
    case singleActive, polled, churn, transientChurn
  }

  enum Variant: Hashable {
    /// The fault lasts 4 s.
    case short
    /// With mirrored queues, in the first two groups only, and with `autoheal`.
    case mirrored(seconds: Int)
    /// The fault lasts 40 s, under this partition handling. Only the first four groups run.
    case long(String)
  }

  /// The steps that need more than a target.
  private static let steps: [FaultKind: String] = [
    .ring: "fault: ring", .cutLink: "fault: cut-link, target: [n1, n2]",
    .slowLinks:
      "fault: slow-links, target: TARGET, conditions: {delay: 50ms, bytes-per-second: 1000000}",
    .slowDisk: "fault: slow-disk, target: TARGET, sync-delay: 20ms",
    .transferLeader: "fault: transfer-leader, target: n2, queues: quorum",
  ]

  /// The simulator lacks these, or they need mirrors or earlier steps. They hardly disturb a
  /// correct broker's clients, so their events replace those of `slow-links`.
  static func isSimulated(_ kind: FaultKind) -> Bool {
    !kind.has(.needsRabbitMQ) && !kind.has(.interruptsProgram)
      && ![.upgrade, .enableFeatureFlags, .setMirroring, .synchronise, .addMember].contains(kind)
  }

  private static let withSlowLinks = Result { try simulate(.slowLinks, on: NodeID(1), .short) }

  private static func simulate(_ fault: FaultKind, on target: NodeID, _ variant: Variant) throws
    -> (TestPlan, History)
  {
    let yaml = scenario(fault, on: target, variant)
    let plan = try PlanOptions(Scenario(yaml: yaml, file: "planted.yaml")).plan()
    return (plan, try SimulatedRun(plan).run().history)
  }

  let fault: FaultKind
  let target: NodeID
  let variant: Variant
  let plan: TestPlan
  let history: History

  init(_ fault: FaultKind, on target: NodeID, _ variant: Variant = .short) throws {
    let injected = Self.isSimulated(fault) ? fault : .slowLinks
    let (plan, original) =
      injected == .slowLinks && variant == .short
      ? try Self.withSlowLinks.get() : try Self.simulate(injected, on: target, variant)
    var history = original
    for place in history.events.indices where injected != fault {
      guard case .fault(var event) = history.events[place].event else { continue }
      event.name = (event.fault == FaultID(0) ? fault : fault.endedBy ?? .heal).rawValue
      event.nodes = [target]
      event.evidence = nil
      history.events[place].event = .fault(event)
    }
    self.init(fault, on: target, variant, plan: plan, history: history)
  }

  /// The first seven groups on RabbitMQ 4.2.5, with the fault on n1.
  init(stored fault: FaultKind) throws {
    let run = try HistoryCheck(
      ofDirectory: ProjectFiles.root + "/Tests/Fixtures/honest-rabbitmq/" + fault.rawValue)
    try self.init(
      fault, on: NodeID(1), .short, plan: #require(run.plan), history: run.reader.readAll().history)
  }

  private init(
    _ fault: FaultKind, on target: NodeID, _ variant: Variant, plan: TestPlan, history: History
  ) {
    self.fault = fault
    self.target = target
    self.variant = variant
    self.plan = plan
    self.history = history
  }

  /// The queues to which the publishers of a group send.
  func queues(of group: Group) -> [QueueDescription] {
    let prefix = group == .plain ? "stoat.planted." : "stoat.planted.g\(group.rawValue)."
    return history.header.queues.filter {
      $0.name.hasPrefix(prefix + $0.kind.rawValue) && !$0.name.hasSuffix(".dead")
    }
  }

  var faultBegan: Instant {
    history.events.first { if case .fault = $0.event { true } else { false } }?.at ?? .zero
  }

  private static func scenario(_ kind: FaultKind, on target: NodeID, _ variant: Variant) -> String {
    let (types, groupCount, seconds, handling) =
      switch variant {
      case .short: ("[classic, quorum]", Int.max, 4, "ignore")
      case .mirrored(let seconds): ("mirrored", 2, seconds, "autoheal")
      case .long(let handling): ("[classic, quorum]", 4, 40, handling)
      }
    let step = (steps[kind] ?? "fault: \(kind.rawValue), target: TARGET")
      .replacing("TARGET", with: target.description)
    let undo = kind.endedBy.map {
      ", {after: \(seconds)s, fault: \($0.rawValue)\($0 == .heal ? "" : ", target: step 0")}"
    }
    return """
      name: planted
      summary: One fault in a long, calm run.
      nodes: \(max(3, kind.form.fewestNodes))
      net-tick: 2s
      partition-handling: \(handling)
      load: 100s
      steps: [{at: 32s, \(step)}\(undo ?? "")]
      groups: [\(groups(ofTypes: types).prefix(groupCount).joined(separator: ", "))]
      """
  }

  /// In the order of `Group`.
  private static func groups(ofTypes types: String) -> [String] {
    func group(
      _ types: String, _ workload: String, _ settings: String,
      traffic: String = "consumers: 1", arguments: String? = nil
    ) -> String {
      "{types: \(types), workload: {name: \(workload), set: {\(settings)}}, "
        + "traffic: {rate: 3, producers: 1, \(traffic)}"
        + (arguments.map { ", queue-args: {\($0)}}" } ?? "}")
    }
    let fast = "hold: 1ms"
    let slow = "hold: 600ms, prefetch: 1"
    let atMostOnce = "at-least-once: 0, message-ttl"
    let churn = "queues-per-node: 60, churn-interval: 1400ms, messages-per-queue: 1, \(fast)"
    return [
      group(types, "queue", fast),
      group(types, "dead-letter", "\(atMostOnce): 1h, discarded-per-mille: 900, \(fast)"),
      group(types, "dead-letter", "\(atMostOnce): 1s, discarded-per-mille: 0, \(slow)"),
      group(
        "classic", "routing",
        "bind-interval: 1h, route-interval: 500ms, transient-per-node: 0, \(fast)"),
      group("classic", "queue", fast, traffic: "consumers: 1, transient: true"),
      group("quorum", "queue", fast, traffic: "consumers: 1, auto-ack: true"),
      group(
        "quorum", "queue", fast,
        arguments: "x-delivery-limit: 1, x-message-ttl: 3600000, x-max-length: 1000"),
      group(
        "quorum", "single-active-consumer", "dropped-per-mille: 0, \(fast)", traffic: "consumers: 2"
      ),
      group("quorum", "linearizable", "get-pause: 150ms, \(fast)"),
      group("classic", "queue-churn", churn),
      group("classic", "queue-churn", churn + ", durability: 1"),
    ]
  }
}
