import AMQPServer
import Harness
import Locks
import Operations
import Raft
import Simulator

@testable import Broker
@testable import Execution
@testable import Planning

/// What a planted bug did in a simulated run. It comes from the replicas' own steps and from the
/// frames that reached the clients; no checker has a part in it.
enum Harm: String {
  /// A quorum queue confirmed a message that no replica ever applied.
  case lost
  /// Two log entries delivered a message for the first time, and clients received both.
  case unflagged
  /// A quorum queue still held messages at the end.
  case stuck
  /// A queue kept delivering to a consumer other than its single active one.
  case twoActive
  /// A confirm covered a publish that had not been sent.
  case earlyConfirm
  case brokenInvariant

  /// Runs a spec again, which gives the same history.
  static func all(in spec: RunSpec) throws -> (harms: Set<Harm>, confirmed: Int) {
    let replicas = Lock(ReplicaSteps(body: MessageBody(nonce: spec.plan.seed)))
    var settings = try spec.simulationSettings()
    settings.computesDigest = false
    settings.observer = { step in replicas.withLock { $0.observe(step) } }
    let outcome = try SimulatedRun(spec.plan, settings: settings).run()
    let (steps, frames) = (replicas.withLock { $0 }, ClientFrames(outcome.history))
    let found: [Harm: Bool] = [
      .lost: !frames.confirmedByQuorum.isSubset(of: steps.applied),
      .unflagged: frames.unflagged.contains {
        $0.value > 1 && steps.deliveredFirstTwice.contains($0.key)
      },
      .stuck: steps.last.contains { $0.value.messages > 0 && !steps.churned.contains($0.key) },
      .twoActive: steps.deliveriesToStandby > 100,
      .earlyConfirm: frames.hasEarlyConfirm, .brokenInvariant: !outcome.violations.isEmpty,
    ]
    return (Set(found.filter(\.value).keys), frames.confirmed)
  }
}

private struct ReplicaSteps {
  let body: MessageBody
  var applied: Set<MessageID> = []
  /// By queue, because a dead letter has another first delivery in its new queue.
  var firstDeliveries: [UInt32: Set<MessageID>] = [:]
  var deliveredFirstTwice: Set<MessageID> = []
  var deliveriesToStandby = 0
  /// The queues of churning clients, which delete them with their messages.
  var churned: Set<UInt32> = []
  /// By queue: the latest log entry that any replica has applied.
  var last: [UInt32: (index: LogIndex, messages: Int)] = [:]
  /// After the run, the simulator publishes probes of its own, which nobody consumes.
  var isOver = false

  mutating func observe(_ step: ObservedStep) {
    guard case .quorumCommand(let queue, let index, let command, let outcome) = step,
      index > last[queue]?.index ?? .zero
    else { return }
    if case .enqueue(_, _, let payload, _) = command,
      message(in: payload).client.rawValue >> 30 == 1
    {
      isOver = true
    }
    if isOver { return }
    last[queue] = (index, outcome.ready + outcome.unacked)
    if case .enqueue(_, _, let payload, _) = command {
      let id = message(in: payload)
      applied.insert(id)
      if id.client.rawValue >= 1 << 31 { churned.insert(queue) }
    }
    for effect in outcome.effects {
      switch effect {
      case .deliver(let consumer, let delivery), .got(let consumer, let delivery?, _):
        if delivery.message.returns == 0 {
          let id = message(in: delivery.message.payload)
          let isNew = firstDeliveries[queue, default: []].insert(id).inserted
          if !isNew { deliveredFirstTwice.insert(id) }
        }
        if consumer != outcome.active ?? consumer { deliveriesToStandby += 1 }
      default: break
      }
    }
  }

  private func message(in payload: [UInt8]) -> MessageID {
    BrokerMessage(payload: payload).map { body.decode($0.body).message } ?? .foreign
  }
}

private struct ClientFrames {
  var confirmed = 0
  var confirmedByQuorum: Set<MessageID> = []
  var unflagged: [MessageID: Int] = [:]
  var hasEarlyConfirm = false

  init(_ history: History) {
    var publishes: [OperationID: MessageID] = [:]
    var sent: [Operations.SessionID: UInt64] = [:]
    for timed in history.events {
      switch timed.event {
      case .invoked(let call) where history.header.queues[Int(call.queue.rawValue)].kind == .quorum:
        if case .publish(let message) = call.action { publishes[call.operation] = message }
      case .written(let written) where written.sequence > 0:
        sent[written.session] = written.sequence
      case .answered(let answer) where answer.sequence > sent[answer.session, default: 0]:
        hasEarlyConfirm = true
      case .completed(let operation, .ok(.confirmed)):
        confirmed += 1
        if let message = publishes[operation] { confirmedByQuorum.insert(message) }
      case .completed(_, .ok(.message(let receipt))) where !receipt.redelivered:
        unflagged[receipt.message, default: 0] += 1
      case .delivered(let delivery) where !delivery.receipt.redelivered:
        unflagged[delivery.receipt.message, default: 0] += 1
      default: break
      }
    }
  }
}
