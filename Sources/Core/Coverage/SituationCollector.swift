import Environment
import Harness
package import Operations

/// Collects the situations that a history shows, in one pass.
package struct SituationCollector: Sendable {
  private struct QueueTally: Sendable {
    let kind: QueueKind
    let receivesDeadLetters: Bool
    var counts = [Int](repeating: 0, count: QueueSituation.allCases.count)
    var confirmed = 0
    var received = 0
    var isDrained = false
  }

  private var queues: [QueueTally] = []
  /// These four map to indices of `queues`.
  private var queueIndices: [QueueID: Int] = [:]
  private var clientQueues: [ClientID: Int] = [:]
  private var sessionQueues: [SessionID: Int] = [:]
  private var operations: [OperationID: (queue: Int, isCancel: Bool)] = [:]
  private var faults: FaultSituations
  private var found = Situations()
  private var phase = Phase.setup

  package init(header: HistoryHeader) {
    faults = FaultSituations(header: header)
    let deadLetterQueues = header.queues.compactMap(\.deadLetters)
    for queue in header.queues {
      queueIndices[queue.id] = queues.count
      queues.append(
        QueueTally(kind: queue.kind, receivesDeadLetters: deadLetterQueues.contains(queue.id)))
    }
    for client in header.clients { clientQueues[client.id] = queueIndices[client.queue] }
  }

  /// What the events so far have reached.
  package var situations: Situations {
    var all = found
    for queue in queues {
      for situation in QueueSituation.allCases where queue.counts[situation.rawValue] > 0 {
        all.record(situation.name(for: queue.kind), count: queue.counts[situation.rawValue])
      }
      if queue.isDrained {
        let missing = queue.confirmed - queue.received
        all.record(QueueSituation.drop.name(for: queue.kind), count: missing)
      }
    }
    return all
  }

  package mutating func observe(_ event: TimedEvent) {
    // The harness closes its own sessions after the run.
    guard phase != .done else { return }
    switch event.event {
    case .invoked(let invocation):
      guard let queue = queueIndices[invocation.queue] else { return }
      operations[invocation.operation] = (queue, invocation.action == .cancel)
    case .completed(let operation, let outcome): complete(operation, outcome)
    case .delivered(let delivery):
      if let queue = queueIndices[delivery.queue] { receive(delivery.receipt, from: queue) }
    case .settled(let settlement):
      guard settlement.kind != .ack else { return }
      count(settlement.kind == .discard ? .discard : .requeue, sessionQueues[settlement.session])
    case .sessionOpened(let opening): sessionQueues[opening.session] = clientQueues[opening.client]
    case .sessionLost(let session, _):
      let queue = sessionQueues.removeValue(forKey: session)
      count(.sessionLoss, queue)
    case .fault(let fault): faults.observe(fault, at: event.at, into: &found)
    case .broker(let news): observe(news, at: event.at)
    case .phase(let next): phase = next
    default: break
    }
  }

  private mutating func count(_ situation: QueueSituation, _ queue: Int?) {
    if let queue { queues[queue].counts[situation.rawValue] += 1 }
  }

  private mutating func complete(_ id: OperationID, _ outcome: Outcome) {
    guard let operation = operations.removeValue(forKey: id) else { return }
    switch outcome {
    case .ok(.confirmed): queues[operation.queue].confirmed += 1
    case .ok(.message(let receipt)): receive(receipt, from: operation.queue)
    case .ok(.empty): count(.emptyGet, operation.queue)
    case .ok(.accepted): if operation.isCancel { count(.cancel, operation.queue) }
    case .info(.nacked): count(.nack, operation.queue)
    case .info(.timeout): count(.timeout, operation.queue)
    default: break
    }
  }

  private mutating func receive(_ receipt: Receipt, from queue: Int) {
    queues[queue].received += 1
    if receipt.redelivered { count(.redelivery, queue) }
    if queues[queue].receivesDeadLetters { count(.deadLetter, queue) }
  }

  private mutating func observe(_ event: BrokerEvent, at instant: Instant) {
    let queue = event.queue.flatMap { queueIndices[$0] }
    switch event.kind {
    case .leader:
      guard let queue, let node = event.node else { return }
      if faults.setLeader(node, ofQueue: queue, at: instant) { count(.leaderChange, queue) }
    case .drained: if let queue { queues[queue].isDrained = true }
    case .nodeDown: found.record(.nodeDown)
    case .partitioned: found.record(.partitionReported)
    case .unsynchronised:
      if let queue, queues[queue].kind == .mirrored { found.record(.unsynchronisedMirror) }
    case .electionStarted: found.record(.election)
    case .electionWon: found.record(.electionWon)
    case .snapshotTaken: found.record(.snapshotTaken)
    case .snapshotInstalled: found.record(.snapshotInstalled)
    default: break
    }
  }
}

extension Situations {
  /// The situations that a history shows, on any system.
  package init(of history: History) {
    var collector = SituationCollector(header: history.header)
    for event in history.events { collector.observe(event) }
    self = collector.situations
  }
}
