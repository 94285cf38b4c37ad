import Environment
import Harness
import Operations

extension ConfirmProtocol {
  /// For how long at least a publish has to have waited before anybody asks where its answer is.
  private static let patience = Duration.seconds(10)

  /// Judges the numbers that were never answered.
  ///
  /// An answer was surely due if the deadline of the publish passed, its session lived to the end
  /// with nothing in the way since the publish, and a higher number was answered: the broker
  /// had read the publish, because a channel keeps its order. What happened after the deadline may
  /// be what prevented a late answer, and so may the harness.
  mutating func judgeUnanswered() {
    let effects = faults.effects
    for case let session? in sessions {
      let unanswered = session.unanswered.unanswered
      if unanswered.isEmpty { continue }
      let queue = index.header.queues[session.queue]
      let obstacles = effects.only(
        .disturbances + [.publishersBlocked],
        in: fanOuts.contains(queue.id)
          ? .cluster : faults.model.scope(of: queue, from: [session.owner.node]))
      queues[session.queue].unanswered += unanswered.count
      for (sequence, entry) in unanswered {
        if entry.claimed != nil {
          queues[session.queue].contradictions += 1
        } else if vacuity.isOver, !session.isLost {
          judge(entry, sequence, of: session, despite: obstacles)
        }
      }
    }
  }

  private mutating func judge(
    _ entry: UnansweredPublishes.Entry, _ sequence: UInt64, of session: Session,
    despite obstacles: FaultEffects
  ) {
    let due = entry.timedOutAt ?? entry.writtenAt + Self.patience
    let isExcused = obstacles.occur(from: entry.writtenAt, to: due)
    let isUndisturbed = !obstacles.occur(from: entry.writtenAt)
    guard due <= now, !isExcused else { return }
    let isSure =
      entry.timedOutAt != nil && isUndisturbed && session.highestAnswered > sequence
      && lag.doubt(from: due, to: now, unseen: now - due) == nil
    guard isSure else {
      queues[session.queue].overdue += 1
      return
    }
    let message: WitnessText = entry.message.map { ", with \($0)," } ?? ""
    queues[session.queue].violations.add(
      Witness(
        message: entry.message, operations: [entry.operation], from: entry.writtenAt, to: now,
        text: "publish number \(String(sequence))\(message) was written to "
          + "\(session.owner.session, of: session.owner) at \(entry.writtenAt.text) and never "
          + "acked or nacked, although number \(String(session.highestAnswered)) was and the "
          + "session stayed open"))
  }

  func finding(_ description: QueueDescription, _ queue: QueueState) -> Finding {
    var doubt: String?
    if queue.contradictions > 0 {
      doubt =
        "the outcome of \(queue.contradictions, "publish", "publishes") contradicts the recorded "
        + "acks and nacks"
    } else if queue.overdue > 0 {
      doubt =
        "\(queue.overdue, "publish was", "publishes were") never acked or nacked on sessions that "
        + "stayed open, but the broker may not have received them or may have been blocked"
    }
    return vacuity.finding(
      .confirmProtocol, of: description.id, queue.violations, confirmed: queue.confirmed,
      exercises: [
        Exercise(.answeredPublishes, queue.answered), Exercise(.returnedMessages, queue.returned),
      ], doubt: doubt)
  }
}
