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

/// A history of a correct broker with one fault, from 32 s to 36 s of a 100 s load. Its queue
/// groups enable the exemptions.
struct HonestRun {
  /// The queue groups, in the order of the scenario.
  enum Group: Int {
    case plain, discarding, expiring, routing, transient, automaticAcks, limited
  }

  /// The steps that need more than a target.
  private static let steps: [FaultKind: String] = [
    .ring: "fault: ring", .cutLink: "fault: cut-link, target: [n1, n2]",
    .slowLinks: "fault: slow-links, target: TARGET, conditions: {delay: 50ms}",
    .slowDisk: "fault: slow-disk, target: TARGET, sync-delay: 20ms",
    .transferLeader: "fault: transfer-leader, target: n2, queues: quorum",
  ]

  /// The simulator lacks these, or they need mirrors or earlier steps. They leave a correct
  /// broker's clients as an alarm does, so their events replace those of an alarm.
  static func isSimulated(_ kind: FaultKind) -> Bool {
    !kind.has(.needsRabbitMQ) && !kind.has(.interruptsProgram)
      && ![.upgrade, .enableFeatureFlags, .setMirroring, .synchronise, .addMember].contains(kind)
  }

  let fault: FaultKind
  let target: NodeID
  let plan: TestPlan
  let history: History

  init(_ fault: FaultKind, on target: NodeID) throws {
    let injected = Self.isSimulated(fault) ? fault : .memoryAlarm
    let yaml = Self.scenario(injected, on: target)
    let plan = try PlanOptions(Scenario(yaml: yaml, file: "planted.yaml")).plan()
    var history = try SimulatedRun(plan).run().history
    for place in history.events.indices where injected != fault {
      guard case .fault(var event) = history.events[place].event else { continue }
      event.name = (event.fault == FaultID(0) ? fault : fault.endedBy ?? .heal).rawValue
      event.nodes = [target]
      event.evidence = nil
      history.events[place].event = .fault(event)
    }
    self.init(fault, on: target, plan: plan, history: history)
  }

  /// The same scenario on RabbitMQ 4.2.5, with the fault on n1.
  init(stored fault: FaultKind) throws {
    let run = try HistoryCheck(
      ofDirectory: ProjectFiles.root + "/Tests/Fixtures/honest-rabbitmq/" + fault.rawValue)
    try self.init(
      fault, on: NodeID(1), plan: #require(run.plan), history: run.reader.readAll().history)
  }

  private init(_ fault: FaultKind, on target: NodeID, plan: TestPlan, history: History) {
    self.fault = fault
    self.target = target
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

  private static func scenario(_ kind: FaultKind, on target: NodeID) -> String {
    let step = (steps[kind] ?? "fault: \(kind.rawValue), target: TARGET")
      .replacing("TARGET", with: target.description)
    let undo = kind.endedBy.map {
      ", {after: 4s, fault: \($0.rawValue)\($0 == .heal ? "" : ", target: step 0")}"
    }
    let fast = "hold: 1ms"
    let traffic = "rate: 3, producers: 1, consumers: 1"
    return """
      name: planted
      summary: One fault in a long, calm run.
      nodes: \(max(3, kind.form.fewestNodes))
      net-tick: 2s
      load: 100s
      steps: [{at: 32s, \(step)}\(undo ?? "")]
      groups:
        - types: [classic, quorum]
          workload: {name: queue, set: {\(fast)}}
          traffic: {\(traffic)}
        - types: [classic, quorum]
          workload:
            name: dead-letter
            set: {at-least-once: 0, message-ttl: 1h, discarded-per-mille: 900, \(fast)}
          traffic: {\(traffic)}
        - types: [classic, quorum]
          workload:
            name: dead-letter
            set: {at-least-once: 0, message-ttl: 1s, discarded-per-mille: 0, hold: 5s}
          traffic: {\(traffic)}
        - types: classic
          workload:
            name: routing
            set: {bind-interval: 1h, route-interval: 500ms, transient-per-node: 0, \(fast)}
          traffic: {\(traffic)}
        - types: classic
          workload: {name: queue, set: {\(fast)}}
          traffic: {\(traffic), transient: true}
        - types: quorum
          workload: {name: queue, set: {\(fast)}}
          traffic: {\(traffic), auto-ack: true}
        - types: quorum
          workload: {name: queue, set: {\(fast)}}
          traffic: {\(traffic)}
          queue-args: {x-delivery-limit: 1, x-message-ttl: 3600000, x-max-length: 1000}
      """
  }
}
