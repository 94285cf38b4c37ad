import Checkers
import Environment
import Harness
import Operations

@testable import Judging
@testable import Stories

/// A story with polls of the nodes and steady traffic. Faults hit n1, and n2 leads the mirrored
/// queue, which has a growing backlog.
struct LivenessStory {
  /// What a broker does wrong for a while.
  enum Flaw: CaseIterable {
    case noConfirms, starvedConsumer, noDeliveries, skippedPublish

    var queue: UInt32 { self == .skippedPublish ? 1 : 0 }

    var symptom: LivenessSymptom {
      switch self {
      case .noConfirms: .noConfirms
      case .starvedConsumer: .starvedConsumer
      case .noDeliveries: .noDeliveries
      case .skippedPublish: .unansweredPublish
      }
    }
  }

  var story = Story()
  var cluster = ClusterPlan(
    nodes: 3, partitionHandling: .pauseMinority, netTick: .seconds(5), bootDeadline: .seconds(90))
  var options = QueueOptions()
  var enablesKhepri = false
  private var backlog: [MessageID] = []
  private var sequence: UInt64 = 0
  private var faults: UInt32 = 0

  init() {
    for node in 1...3 as ClosedRange<UInt32> { poll(node) }
    lead(by: 2)
    for consumer in [2, 3, 5] as [UInt32] { story.consume(consumer, prefetch: 1) }
  }

  var plan: LivenessPlan {
    let mirroring = Mirroring(replicas: 0, syncMode: .automatic, promoteOnFailure: .always)
    let queues = story.header.queues.map { queue in
      QueuePlan(
        id: queue.id, name: queue.name, kind: queue.kind, mirroring: mirroring, groupSize: 0,
        options: options, required: [])
    }
    return LivenessPlan(cluster: cluster, queues: queues)
  }

  mutating func poll(_ node: UInt32, isUp: Bool = true, cutOffFrom others: [UInt32] = []) {
    let missing = others.map { NodeID($0) }
    let state = NodeState(
      hasProcess: true, isPortOpen: isUp, isServing: isUp, partitioned: missing, unseen: missing)
    story.add(.broker(BrokerEvent(kind: .nodeState, node: NodeID(node), evidence: .node(state))))
  }

  mutating func lead(by node: UInt32) {
    let leaders = BrokerEvidence.leaders([NodeID(node)])
    story.add(.broker(BrokerEvent(kind: .leader, queue: QueueID(0), evidence: leaders)))
  }

  mutating func inject(_ names: [String]) {
    for name in names {
      story.fault(faults, name, .began)
      story.fault(faults, name, .proved)
      faults += 1
    }
  }

  mutating func run(for duration: Duration, with flaw: Flaw? = nil) {
    let end = story.now + duration
    if flaw == .skippedPublish {
      story.publish(4, .info(.timeout))
      sequence += 1
    }
    while story.now < end {
      useMirroredQueue(flaw)
      useQuorumQueue()
      story.wait(.milliseconds(150))
    }
  }

  private mutating func useMirroredQueue(_ flaw: Flaw?) {
    for _ in 0..<3 { backlog.append(story.publish(0)) }
    if flaw == .noConfirms {
      story.publish(1, .info(.timeout))
    } else {
      backlog.append(story.publish(1))
    }
    if flaw == .noDeliveries { return }
    let consumers: [UInt32] = flaw == .starvedConsumer ? [2] : [2, 3]
    for consumer in consumers {
      let message = backlog.removeFirst()
      story.deliver(message, to: consumer)
      story.settle(message, by: consumer)
    }
  }

  private mutating func useQuorumQueue() {
    let message = story.begin(4, session: 4)
    sequence += 1
    story.add(
      .answered(
        ConfirmAnswer(session: SessionID(4), sequence: sequence, multiple: false, positive: true)))
    story.end(message)
    story.deliver(message, to: 5, queue: 1)
    story.settle(message, by: 5)
  }

  /// Ends the run and checks it.
  func check(system: String = "rabbitmq 3.13.7", alarms: AlarmLog = AlarmLog()) -> SuiteReport {
    var ended = story
    ended.add(.phase(.drain))
    ended.drained(1)
    var history = ended.history
    history.header.system = system
    var criteria = Story.criteria
    criteria.liveness = plan
    criteria.alarms = alarms
    criteria.enablesKhepri = enablesKhepri
    return CheckerSuite.check(
      history, criteria: criteria, checkers: [ClusterRecovery.self, ProgressChecker.self])
  }
}
