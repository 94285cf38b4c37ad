import Checkers
import Harness
import Operations

/// The definitions of docs/reference/guarantees.md, each by looking at all pairs.
struct NaiveRedelivery {
  private struct Dated {
    var delivered: NaiveDeliveries.Delivered
    var sent: Int64
    var aliveUntil: Int64
  }
  private struct Span {
    var message: MessageID
    var from: Int64
    var to: Int64
    /// The place of the answer that shows it.
    var answer = -1
  }

  private let log: NaiveDeliveries
  private let dated: [Dated]
  private let initial: [Span]
  private let returned: [Span]

  init(_ log: NaiveDeliveries) {
    self.log = log
    let dated = log.deliveries.map {
      Dated(delivered: $0, sent: log.dated($0), aliveUntil: log.aliveUntil($0.session))
    }
    self.dated = dated
    initial = log.messages.values.compactMap { message in
      let first = dated.filter { $0.delivered.message == message.id }.map(\.sent).min()
      guard let from = message.confirmedAt, let first, from < first else { return nil }
      return Span(message: message.id, from: from, to: first)
    }
    returned = log.returns.compactMap { back in
      let next = dated.filter {
        $0.delivered.message == back.delivered.message
          && $0.delivered.place != back.delivered.place
          && $0.delivered.at >= back.delivered.endedAt ?? .max
      }.map(\.sent).min()
      guard let next, back.doneAt < next else { return nil }
      return Span(
        message: back.delivered.message, from: back.doneAt, to: next, answer: back.answer)
    }
  }

  /// How many messages may have been away unseen at an instant; nil for any number.
  private func hidden(_ instant: Int64) -> Int? {
    var sum = 0
    for doubt in log.doubts {
      var since = doubt.since
      if let session = doubt.session, log.aliveUntil(session) == .max {
        if log.disturbedFrom == .max { continue }
        since = max(since, log.disturbedFrom - 5_000_000_000)
      }
      guard since <= instant else { continue }
      if doubt.most == .max { return nil }
      sum += doubt.most
    }
    return sum
  }

  // MARK: - Guarantees

  var collisions: Int {
    dated.count { late in
      dated.contains { early in
        guard early.delivered.message == late.delivered.message,
          (early.delivered.at, early.delivered.place) < (late.delivered.at, late.delivered.place)
        else { return false }
        if early.delivered.session == late.delivered.session {
          return late.delivered.at < min(early.delivered.endedAt ?? .max, log.disturbedFrom)
        }
        guard let hold = solid(early) else { return false }
        let isAlive = late.aliveUntil > late.delivered.at
        if isAlive { return false }
        if let other = solid(late) {
          return max(hold.from, other.from) < min(hold.to, other.to)
        }
        let from = max(late.sent, end(late))
        return hold.from < from && late.delivered.at < hold.to
      }
    }
  }

  private func end(_ dated: Dated) -> Int64 {
    min(dated.delivered.endedAt ?? .max, dated.aliveUntil, log.disturbedFrom)
  }

  private func solid(_ dated: Dated) -> (from: Int64, to: Int64)? {
    let end = end(dated)
    return dated.delivered.at < end ? (dated.delivered.at, end) : nil
  }

  /// Answers for which no instant is left; those between events count too.
  var wrongEmpties: Int {
    var instants = (initial + returned).flatMap { [$0.from, $0.to] }
    instants += log.doubts.map(\.since) + log.empties.flatMap { [$0.from, $0.to] }
    if log.disturbedFrom != .min, log.disturbedFrom != .max { instants.append(log.disturbedFrom) }
    let doubled = Set(instants.flatMap { [$0 * 2 - 1, $0 * 2, $0 * 2 + 1] })
    return log.empties.count { empty in
      // What its channel had given back before it asked was back while it was decided.
      let own = returned.count { $0.answer == empty.place && $0.to > empty.to }
      if own > 0, let hidden = hidden(empty.to), own > hidden { return true }
      return !doubled.contains { instant in
        guard instant >= empty.from * 2, instant <= empty.to * 2 else { return false }
        let ready = (initial + returned).count { $0.from * 2 < instant && instant < $0.to * 2 }
        return hidden(instant >> 1).map { ready <= $0 } ?? true
      }
    }
  }

  /// The proofs of emptiness without those at which some message surely was in the queue.
  private var standingProofs: [Int64] {
    log.proofs.filter { proof in
      !log.messages.values.contains { message in
        guard let confirmedAt = message.confirmedAt, confirmedAt < proof else { return false }
        let own = dated.filter { $0.delivered.message == message.id }
        let isDone = own.contains { known in
          [.ack, .discard].contains(known.delivered.kind)
            && known.delivered.endedAt ?? .max <= proof
        }
        return !isDone
          && own.contains { late in
            let isTaken = late.delivered.asked?.action == .take
            return late.delivered.at > proof
              && (late.sent > proof
                || !isTaken && !log.mayHaveTaken && late.aliveUntil > late.delivered.at)
          }
      }
    }
  }

  /// Second effects, and confirmed messages without one: gone, and of which nobody can tell.
  var effects: (again: Int, missing: Int, pending: Int) {
    let proofs = standingProofs
    var effects = (again: 0, missing: 0, pending: 0)
    for message in log.messages.values {
      let own = dated.filter { $0.delivered.message == message.id }
      let acks = own.filter { $0.delivered.kind == .ack }
      if let first = acks.compactMap(\.delivered.endedAt).min(),
        let settled = proofs.first(where: { $0 > first })
      {
        effects.again += acks.count { ack in
          ack.delivered.at > settled
            && (ack.sent > settled
              || ack.delivered.asked?.action != .take && ack.aliveUntil > ack.delivered.at)
        }
      }
      guard let confirmedAt = message.confirmedAt, acks.isEmpty,
        !own.contains(where: { $0.delivered.kind == .discard })
      else { continue }
      let latest = own.flatMap { [$0.delivered.at, $0.delivered.endedAt ?? .min] }.max() ?? .min
      let isHeld = own.contains { $0.delivered.kind == nil && !log.isLost($0.delivered.session) }
      let isGone = proofs.last.map { $0 > max(latest, confirmedAt) } ?? false
      if isGone, !isHeld, !log.mayHaveTaken { effects.missing += 1 } else { effects.pending += 1 }
    }
    return effects
  }

  /// How many deliveries overtook more than may have been away, and the most that one did.
  func overtakers(_ policy: RequeuePolicy) -> (count: Int, most: Int) {
    var result = (count: 0, most: 0)
    for late in dated where late.delivered.at < log.disturbedFrom {
      guard let place = place(of: late, policy) else { continue }
      var count = initial.count { $0.from < place.before && $0.to > late.delivered.at }
      if policy != .back {
        // What its own channel had given back before it asked was back when it was chosen.
        count += returned.count {
          $0.answer == late.delivered.place && $0.to > late.delivered.at
            && (policy == .front || log.messages[$0.message]?.confirmedAt ?? .max < place.before)
        }
      }
      switch policy {
      case .original:
        let isOvertaken = returned.contains {
          $0.from < late.sent && $0.to > late.delivered.at
            && log.messages[$0.message]?.confirmedAt ?? .max < place.before
        }
        if count == 0, isOvertaken { count = 1 }
      case .front, .back:
        count += returned.count { $0.from < place.returned && $0.to > late.delivered.at }
      }
      guard let hidden = hidden(late.delivered.at), count > hidden else { continue }
      result.count += 1
      result.most = max(result.most, count)
    }
    return result
  }

  private func place(of late: Dated, _ policy: RequeuePolicy) -> (before: Int64, returned: Int64)? {
    guard let published = log.messages[late.delivered.message]?.invokedAt else { return nil }
    switch policy {
    case .original: return (published, published)
    case .front: return late.delivered.isFlagged ? nil : (published, late.sent)
    case .back:
      if !late.delivered.isFlagged { return (published, published) }
      // What was lost with a session goes to the front.
      guard hidden(late.delivered.at) == 0 else { return nil }
      let others = dated.filter {
        $0.delivered.message == late.delivered.message
          && $0.delivered.place != late.delivered.place
      }
      guard others.allSatisfy({ $0.aliveUntil == .max }) else { return nil }
      let ends = dated.filter {
        $0.delivered.message == late.delivered.message
          && $0.delivered.place != late.delivered.place && $0.delivered.at < late.sent
      }.map { ($0.delivered.at, min($0.delivered.endedAt ?? .max, $0.aliveUntil)) }
      return ends.filter { $0.0 < $0.1 && $0.1 < .max }.map(\.1).max().map { ($0, $0) }
    }
  }
}
