import Environment
import Harness
import Judging
import Operations
import Planning
import Workloads

@testable import Stories

/// A small history of one quorum queue with behaviours, judged by the plan that they give.
///
/// Clients 0 and 1 publish, 2 (on n1) and 3 (on n3) consume, and 4 consumes the dead letters.
struct BehaviourStory {
  private(set) var plan: TestPlan
  var story: Story
  private var actions = 0

  init(
    _ settings: [WorkloadSettings.Entry], kind: QueueKind = .quorum, system: String = "rabbitmq",
    version: String = "4.2.5"
  ) {
    var options = PlanOptions()
    options.kinds = [kind]
    options.use(CombinedWorkload.self)
    for entry in settings { options.set(entry) }
    plan = options.plan()
    plan.criteria.minimumConfirmed = 0
    var places: [(ClientRole, node: UInt32, queue: UInt32)] = [
      (.publisher, 1, 0), (.publisher, 2, 0), (.consumer, 1, 0), (.consumer, 3, 0),
    ]
    if plan.queues.count > 1 { places.append((.consumer, 1, 1)) }
    let clients = places.enumerated().map { id, place in
      ClientDescription(
        id: ClientID(UInt32(id)), role: place.0, node: NodeID(place.node),
        queue: QueueID(place.queue))
    }
    story = Story(
      header: HistoryHeader(
        name: plan.name, seed: 1, system: "\(system) \(version)", originUnixNanoseconds: 0,
        nodes: plan.nodes, queues: plan.queueDescriptions, clients: clients))
    for node in plan.nodes { poll(node) }
  }

  mutating func poll(_ node: NodeID) {
    var state = NodeState()
    (state.hasProcess, state.isPortOpen, state.isServing) = (true, true, true)
    story.add(.broker(BrokerEvent(kind: .nodeState, node: node, evidence: .node(state))))
  }

  var marks: MessageMarks { plan.queues[0].usage?.marks ?? MessageMarks() }

  /// A publish with the broker's ack or nack.
  @discardableResult mutating func publish(isAccepted: Bool = true) -> MessageID {
    let message = story.begin()
    let answer = ConfirmAnswer(
      session: SessionID(0), sequence: UInt64(message.sequence) + 1, multiple: false,
      positive: isAccepted)
    story.add(.answered(answer))
    story.end(message, isAccepted ? .ok(.confirmed) : .info(.nacked))
    return message
  }

  /// Publishes and consumes messages until the next one would fit.
  mutating func publish(where fits: (MessageID) -> Bool) -> MessageID {
    while true {
      let message = publish()
      if fits(message) { return message }
      process(message)
    }
  }

  /// A publish of client 1 without a sequence number.
  mutating func publishWithoutConfirm(endingAs outcome: Outcome) -> MessageID {
    let message = story.begin(1, session: nil)
    if outcome != .fail(.notWritten), case .invoked(let invocation)? = story.events.last?.event {
      story.add(
        .written(Written(operation: invocation.operation, session: SessionID(1), sequence: 0)))
    }
    story.end(message, outcome)
    return message
  }

  mutating func process(
    _ messages: MessageID..., by session: UInt32 = 2, redelivered: Bool = false,
    as kind: SettlementKind = .ack
  ) {
    for message in messages {
      story.deliver(message, to: session, redelivered: redelivered, queue: session == 4 ? 1 : 0)
      story.settle(message, by: session, kind)
    }
  }

  mutating func bindWitness() {
    story.add(.broker(BrokerEvent(.bound, on: NodeID(1), of: QueueID(0))))
  }

  /// Reports a drop as the witness does.
  mutating func witnessDrop(of message: MessageID) {
    bindWitness()
    story.add(.broker(BrokerEvent(.dropped(message), on: NodeID(1), of: QueueID(0))))
  }

  mutating func operate(
    _ action: OperatorAction, removed: Int? = nil, outcome: ChurnOperation.Stage = .ok
  ) {
    for stage in [.invoke, outcome] {
      let count = stage == .ok ? removed : nil
      story.add(
        .broker(
          BrokerEvent(
            action, number: actions, stage: stage, removed: count, on: NodeID(1), of: QueueID(0))))
    }
    actions += 1
  }

  /// The results after a drain. Every node has the same trace.
  func queues(trace: String? = nil) throws -> [QueueResult] {
    var (story, plan) = (story, plan)
    plan.criteria.traces = trace.map { text in
      ReplicaTraces(of: plan.nodes) { _ in Array(text.utf8) }
    }
    story.wait(.seconds(6))
    story.add(.phase(.drain))
    for queue in plan.queues { story.drained(queue.id.rawValue) }
    return try HistoryJudge.judge(story.history, plan: plan).run.queues
  }

  /// What any queue violates, without the guarantees that only restate other findings.
  func violations() throws -> [Guarantee] {
    let findings = try queues().flatMap(\.findings)
    let restating: [Guarantee] = [
      .linearizableFIFO, .linearizableBag, .exactlyOnceEffect, .feasibleChains, .requeuePosition,
    ]
    return findings.filter { $0.judgement == .violated && !restating.contains($0.guarantee) }.map(
      \.guarantee)
  }
}

extension WorkloadSettings.Entry {
  /// A parameter in nanoseconds.
  init(_ name: String, time: Duration) { self.init(name + "-ns", time.nanoseconds) }
}
