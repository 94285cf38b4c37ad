import Environment
import Harness
import Operations

/// A few operations that no linearization satisfies, by their numbers in the `HistoryRecord`.
enum SpecificationViolation {
  /// A message was delivered that had not been published.
  case fresh(MessageID, at: Int64)
  /// A delivery followed one that cannot have gone back to the queue.
  case repeated(Int32, after: Int32, proof: ConsumerTimeline.Proof?)
  /// A redelivery lacked the flag.
  case unflagged(Int32, after: Int32)
  /// A first delivery had the flag.
  case flagged(Int32)
  /// A message was overtaken by the delivery of a later one.
  case order(Int32, by: Int32)
  /// A get found the queue empty although a message was ready.
  case empty(Int32, despite: Int32)
  case lost(Int32)
  /// A delivery had no credit.
  case prefetch(Int32)
}

/// Describes the violations of one queue.
struct ViolationWriter {
  let queue: RecordedQueue

  /// The period from the publish of the message concerned until the violation was certain.
  func period(of violation: SpecificationViolation) -> ClosedRange<Int64> {
    let end: Int64 =
      switch violation {
      case .fresh(_, let at): at
      case .repeated(let one, let other, _), .unflagged(let one, let other):
        queue[delivery: max(one, other)].receivedAt
      case .flagged(let delivery), .prefetch(let delivery): queue[delivery: delivery].receivedAt
      case .order(let message, let other):
        arrival(of: message, notBefore: queue[delivery: other].receivedAt)
      case .empty(let empty, let message):
        arrival(of: message, notBefore: queue.empties[Int(empty)].endedAt)
      case .lost(let message):
        queue.proofs.last ?? max(queue.record.endedAt, queue[message: message].invokedAt)
      }
    return min(end, subject(of: violation)?.invokedAt ?? end)...end
  }

  /// Whether it may rest on counting what sessions held, so that it takes many messages to show.
  func needsCounting(_ violation: SpecificationViolation) -> Bool {
    switch violation {
    case .repeated(_, _, let proof): proof == nil
    case .order(let message, _), .empty(_, let message): queue.hasOnlyFlaggedDeliveries(message)
    case .flagged, .prefetch: true
    case .fresh, .unflagged, .lost: false
    }
  }

  /// The other guarantees that may report the same.
  func restated(by violation: SpecificationViolation) -> [Guarantee] {
    switch violation {
    case .fresh: [.integrity]
    case .repeated(_, let earlier, _):
      queue[delivery: earlier].isAcked ? [.noResurrection, .exclusiveHold] : [.exclusiveHold]
    case .unflagged, .flagged: [.flaggedRedelivery]
    case .order(let message, _):
      queue[message: message].last < 0 ? [.eventualDrain] : [.channelOrder]
    case .empty(_, let message): queue[message: message].last < 0 ? [.eventualDrain] : []
    case .lost: [.atLeastOnce]
    case .prefetch: [.prefetch]
    }
  }

  func witness(of violation: SpecificationViolation) -> Witness {
    let period = period(of: violation)
    var witness = Witness(
      message: subject(of: violation)?.message,
      operations: operations(of: violation).uniqued().map { OperationID($0) },
      from: Instant(nanoseconds: period.lowerBound), to: Instant(nanoseconds: period.upperBound),
      text: text(of: violation))
    if case .fresh(let message, _) = violation { witness.message = message }
    if case .empty = violation { witness.isAboutOperation = true }
    witness.restates = restated(by: violation)
    return witness
  }

  /// When it was certain that a message had been passed over at `instant`: when it arrived, or had
  /// not been on its way for too long. A failure can bring back a dropped message at any time.
  private func arrival(of message: Int32, notBefore instant: Int64) -> Int64 {
    let arrivals = queue.chain(of: queue[message: message]).map { queue[delivery: $0].receivedAt }
    let arrival = arrivals.first { $0 >= instant } ?? instant
    return queue.mayDrop ? arrival : min(arrival, instant + FaultEffects.transit.nanoseconds)
  }

  private func subject(of violation: SpecificationViolation) -> MessageRecord? {
    switch violation {
    case .fresh: nil
    case .repeated(let delivery, _, _), .unflagged(let delivery, _), .flagged(let delivery),
      .prefetch(let delivery):
      queue.message(of: delivery)
    case .order(let message, _), .empty(_, let message), .lost(let message): queue[message: message]
    }
  }

  private func operations(of violation: SpecificationViolation) -> [UInt32] {
    func operations(of message: MessageRecord) -> [UInt32] {
      [message.operation]
        + queue.chain(of: message).prefix(3).compactMap { queue.get(of: $0)?.operation }
    }
    let own = subject(of: violation).map(operations) ?? []
    switch violation {
    case .order(_, let other): return own + operations(of: queue.message(of: other))
    case .empty(let empty, _): return [queue.empties[Int(empty)].operation] + own
    case .repeated(_, _, let proof?) where proof.delivery >= 0:
      return own + operations(of: queue.message(of: proof.delivery))
    default: return own
    }
  }

  private func text(of violation: SpecificationViolation) -> WitnessText {
    switch violation {
    case .fresh(let message, let at):
      let name: WitnessText =
        message == .foreign ? "a message with no ID from this run" : "\(message)"
      return
        "FRESH: \(name) was delivered at \(time(at)), but no publish had put it into this queue"
    case .repeated(let later, let earlier, let proof):
      return "REPEAT: \(name(of: earlier)) was delivered \(arrival(min(earlier, later))), "
        + "and again \(arrival(max(earlier, later))); "
        + reason(against: earlier, proof)
    case .unflagged(let first, let other) where first < other:
      return
        "FLAG: \(name(of: first)) was delivered without the redelivered flag \(arrival(first)), "
        + "and also \(arrival(other)), which can only have been sent earlier"
    case .unflagged(let later, let earlier):
      return "FLAG: \(name(of: earlier)) was delivered \(arrival(earlier)), and again without the "
        + "redelivered flag \(arrival(later))"
    case .flagged(let delivery):
      return
        "FLAG: \(name(of: delivery)) was first delivered \(arrival(delivery)) with the redelivered "
        + "flag; \(Self.noRoom)"
    case .order(let number, let other)
    where queue[message: number].confirmedAt >= queue.message(of: other).invokedAt:
      return
        "ORDER: \(queue[message: number].message) was ahead of \(name(of: other)) by the order of "
        + "its channel, but that was delivered first, \(arrival(other))\(absence(of: number))"
    case .order(let number, let other):
      return "ORDER: \(confirm(of: number)), before \(name(of: other)) was published, but that was "
        + "delivered first, \(arrival(other))\(absence(of: number))"
    case .empty(let place, let number):
      let empty = queue.empties[Int(place)]
      return
        "EMPTY: \(dequeue: Int32(clamping: empty.operation)) found the queue empty at "
        + "\(time(empty.endedAt)), "
        + "but \(confirm(of: number)) and was ready\(absence(of: number))"
    case .lost(let number):
      let outcome =
        queue[message: number].last < 0 ? "never delivered" : "not acked after its last delivery"
      return "LOST: \(confirm(of: number)) and \(outcome); it was gone by "
        + "\(time(period(of: violation).upperBound))"
    case .prefetch(let delivery):
      return
        "PREFETCH: \(name(of: delivery)) was delivered \(arrival(delivery)), which had no credit"
    }
  }

  private static let noRoom = "no lost or interrupted session had room to hold it"

  private func reason(against hold: Int32, _ proof: ConsumerTimeline.Proof?) -> WitnessText {
    guard let proof, queue[delivery: hold].isAcked else {
      let session = SessionID(UInt32(queue[delivery: hold].session))
      return "\(session, of: nil) had not requeued it, and no failure can have released it "
        + "together with all else that the session held"
    }
    let ack: WitnessText = "its ack at \(time(queue[delivery: hold].endedAt)) had taken effect"
    if proof.at == .max { return "\(ack), as the later ack of \(name(of: proof.delivery)) did" }
    return queue[delivery: hold].isPushed
      ? "\(ack), because \(name(of: proof.delivery)) needed its credit"
      : "\(ack), because a later get was answered at \(time(proof.at))"
  }

  private func absence(of message: Int32) -> String {
    queue.hasOnlyFlaggedDeliveries(message)
      ? "; \(Self.noRoom)" : ""
  }

  private func confirm(of number: Int32) -> WitnessText {
    let message = queue[message: number]
    return message.isConfirmed
      ? "\(message.message) was confirmed at \(time(message.confirmedAt))"
      : "\(message.message) was published at \(time(message.invokedAt))"
  }

  private func name(of delivery: Int32) -> MessageID { queue.message(of: delivery).message }

  private func arrival(_ number: Int32) -> WitnessText {
    let delivery = queue[delivery: number]
    let owner = queue.sessions[Int(delivery.session)].owner
    return "at \(time(delivery.receivedAt)) to \(SessionID(UInt32(delivery.session)), of: owner)"
  }

  private func time(_ nanoseconds: Int64) -> String { Instant(nanoseconds: nanoseconds).text }
}
