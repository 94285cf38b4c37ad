import Environment
package import Harness
package import Operations

/// Which triggers of a schedule have fired, as a function of the history.
package struct TriggerMatcher: Sendable {
  private var waiting: [(step: FaultID, occasion: Occasion)]
  /// The steps whose trigger does not count yet.
  private var unarmed: [(step: FaultID, start: TriggerStart)] = []
  private let queues: [QueueDescription]
  private var leaders: [QueueID: NodeID] = [:]
  private var unanswered: [OperationID: QueueKind] = [:]
  private var counts: [QueueKind: Int] = [:]
  private var isLoading = false
  /// For each step that a milestone woke, the node that reached it.
  private(set) var triggeringNodes: [FaultID: NodeID] = [:]

  /// A matcher for the steps that have a trigger.
  package init(_ schedule: FaultSchedule, queues: [QueueDescription]) {
    self.queues = queues
    waiting = schedule.steps.compactMap { step in step.trigger.occasion.map { (step.id, $0) } }
    for step in schedule.steps {
      if let start = step.armedFrom { unarmed.append((step: step.id, start: start)) }
    }
  }

  mutating func arm(_ step: FaultID) { unarmed.removeAll { $0.step == step } }

  mutating func abandon(_ step: FaultID) { waiting.removeAll { $0.step == step } }

  func isAwaited(_ kind: BrokerEventKind) -> Bool {
    waiting.contains { entry in
      guard case .milestone(let milestone) = entry.occasion else { return false }
      return milestone.eventKind == kind && isArmed(entry.step)
    }
  }

  private func isArmed(_ step: FaultID) -> Bool { !unarmed.contains { $0.step == step } }

  /// The steps whose triggers have not fired.
  package var steps: [FaultID] { waiting.map(\.step) }

  /// Takes the next event and returns the steps whose trigger it fires.
  package mutating func observe(_ event: Event) -> [FaultID] {
    if case .phase(let phase) = event { isLoading = phase == .load }
    let happened = take(event)
    guard case .milestone? = happened.first, case .broker(let broker) = event else {
      return wake(on: happened, node: nil)
    }
    return wake(on: happened, node: broker.node)
  }

  mutating func wake(on happened: [Occasion], node: NodeID?) -> [FaultID] {
    guard isLoading, !happened.isEmpty else { return [] }
    let woken = waiting.filter { happened.contains($0.occasion) && isArmed($0.step) }.map(\.step)
    waiting.removeAll { woken.contains($0.step) }
    for step in woken { triggeringNodes[step] = node }
    return woken
  }

  private mutating func take(_ event: Event) -> [Occasion] {
    switch event {
    case .invoked(let invocation):
      guard case .publish = invocation.action, let kind = kind(of: invocation.queue) else {
        return []
      }
      unanswered[invocation.operation] = kind
      let count = counts[kind, default: 0] + 1
      counts[kind] = count
      return [.unconfirmed(kind, count: count)]
    case .completed(let operation, _):
      if let kind = unanswered.removeValue(forKey: operation) { counts[kind, default: 1] -= 1 }
      return []
    case .fault(let fault):
      if fault.stage == .began { unarmed.removeAll { $0.start == .step(fault.fault) } }
      return fault.stage == .proved ? [.proved(fault.fault)] : []
    case .broker(let broker): return take(broker)
    default: return []
    }
  }

  private mutating func take(_ broker: BrokerEvent) -> [Occasion] {
    if let milestone = Milestone.allCases.first(where: { $0.eventKind == broker.kind }) {
      return [.milestone(milestone)]
    }
    guard let queue = broker.queue, let kind = kind(of: queue) else { return [] }
    switch broker.kind {
    case .leader:
      guard let node = broker.node else { return [] }
      let before = leaders.updateValue(node, forKey: queue)
      return before == nil || before == node || !isFirst(queue, of: kind)
        ? [] : [.leaderChange(kind)]
    case .unsynchronised: return isFirst(queue, of: kind) ? [.unsynchronised(kind)] : []
    default: return []
    }
  }

  private func kind(of queue: QueueID) -> QueueKind? { queues.first { $0.id == queue }?.kind }

  private func isFirst(_ queue: QueueID, of kind: QueueKind) -> Bool {
    queues.first { $0.kind == kind }?.id == queue
  }
}

extension Occasion {
  /// The trigger in words.
  var words: String {
    switch self {
    case .leaderChange(let kind): "a change of the \(kind.rawValue) queue's leader"
    case .unsynchronised(let kind): "an unsynchronised replica of the \(kind.rawValue) queue"
    case .unconfirmed(let kind, let count):
      nodeEvent.map { "the trigger '\($0)'" }
        ?? "\(count) unconfirmed publishes to the \(kind.rawValue) queue"
    case .proved(let step): "the evidence of fault \(step)"
    case .milestone(let milestone): "the trigger '\(milestone.rawValue)'"
    }
  }
}
