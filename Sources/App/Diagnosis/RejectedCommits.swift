import Checkers
import Environment
import Harness
import Judging
import Operations
import Workloads

/// The sign of `commit-after-reject`: the lost messages of a quorum queue were committed in
/// transactions, and their channels could have rejected them.
struct RejectedCommits {
  let history: History
  let plan: TestPlan
  /// Whether `revive-skips-leader` kept the queue down at that time, so that channels rejected all.
  var isDown: (Instant) -> Bool = { _ in false }
  /// Whether the version has the bug `removed-limit`.
  var keepsRemovedLimits = false
  /// Whether the nacks must also leave no stall. Lost messages can count as waiting ones.
  var coversStalls = false

  private var guarantees: [Guarantee] {
    [.atLeastOnce, .linearizableBag]
      + (coversStalls ? [.progress, .eventualDrain, .noOrphans] : [])
  }

  /// Whether nacks in place of the commits would leave no loss, and would have been correct, or
  /// those of a channel that missed its queue's status in one of the `failures`, or that stayed
  /// blocked by `removed-limit`.
  func explain(_ lost: Set<MessageID>, in queue: QueueID, after failures: FaultEffects = .init())
    -> Bool
  {
    let transactional = plan.transactionalPublishers(of: queue)
    guard !lost.isEmpty, lost.allSatisfy({ transactional.contains($0.client) }),
      let events = nacking(lost, in: queue),
      let judged = try? HistoryJudge.judge(
        History(header: history.header, events: events), plan: plan.withAllWitnesses),
      let result = judged.run.queues.first(where: { $0.description.id == queue })
    else { return false }
    var missed = MissedStatuses(of: queue, in: events, after: failures).messages
    if keepsRemovedLimits { missed.formUnion(BlockedPublishers(of: queue, in: events).messages) }
    return result.finding(.queueLimits)?.witnesses.allSatisfy {
      $0.message.map(missed.contains) == true || isDown($0.to)
    } == true
      && !guarantees.contains { result.violates($0) && isChecked($0, in: result) }
  }

  /// A purge accounts for a number of messages, so it can be taken for the cause of rejected ones,
  /// and those that it did remove then count as lost. The traces tell the two apart.
  func rejected(
    in queue: QueueResult, lost: Set<MessageID>, locate: ([MessageID]) -> [LossLocator.Location?]
  ) -> Set<MessageID> {
    let publishers = plan.transactionalPublishers(of: queue.description.id)
    let usage = plan.queues.first { $0.id == queue.description.id }?.usage
    let committed = (queue.account?.missing ?? []).map(\.message).filter {
      usage?.purgeInterval ?? .zero > .zero && publishers.contains($0.client)
    }
    let missing = Array(lost.union(committed))
    return Set(
      zip(missing, locate(missing)).filter { $1 == .neverApplied || $1 == nil && lost.contains($0) }
        .map(\.0))
  }

  private func isChecked(_ guarantee: Guarantee, in queue: QueueResult) -> Bool {
    guarantee != .linearizableBag || queue.decides(guarantee)
  }

  /// The events with a nack for each lost message; nil if one was delivered or cannot have been
  /// rejected. Without `reject-publish`, a channel rejects only until it has reached the queue.
  private func nacking(_ lost: Set<MessageID>, in queue: QueueID) -> [TimedEvent]? {
    let canBeFull = plan.queues.contains { $0.id == queue && $0.dropPolicy.rejectsPublishes }
    var isLost: [OperationID: Bool] = [:]
    var writes: [OperationID: Written] = [:]
    var sequences: [SessionID: UInt64] = [:]
    var registered: Set<SessionID> = []
    var events: [TimedEvent] = []
    for var timed in history.events {
      switch timed.event {
      case .invoked(let call) where call.queue == queue:
        if case .publish(let id) = call.action { isLost[call.operation] = lost.contains(id) }
      case .written(var write) where isLost[write.operation] != nil:
        if isLost[write.operation] == true {
          guard canBeFull || !registered.contains(write.session) || isDown(timed.at) else {
            return nil
          }
          write.sequence = sequences[write.session, default: 0] + 1
          sequences[write.session] = write.sequence
          timed.event = .written(write)
        }
        writes[write.operation] = write
      case .completed(let operation, .ok(.confirmed)):
        guard let write = writes.removeValue(forKey: operation) else { break }
        guard isLost[operation] == true else {
          registered.insert(write.session)
          break
        }
        let nack = ConfirmAnswer(
          session: write.session, sequence: write.sequence, multiple: false, positive: false)
        events.append(TimedEvent(at: timed.at, .answered(nack)))
        timed.event = .completed(operation, .info(.nacked))
      default:
        if let receipt = timed.event.anyReceipt, lost.contains(receipt.message) { return nil }
      }
      events.append(timed)
    }
    return events
  }
}

extension TestPlan {
  var withAllWitnesses: TestPlan {
    var plan = self
    plan.criteria.witnessLimit = .max
    return plan
  }

  func transactionalPublishers(of queue: QueueID) -> Set<ClientID> {
    let own = (clients ?? []).filter {
      $0.description.queue == queue && $0.description.role == .publisher
        && $0.style?.mode == .transactional
    }
    return Set(own.map(\.description.id))
  }
}
