import Environment
import Operations
import Record

/// Tells when each session was definitely still open at the broker.
///
/// A client learns of the end of its session later than the broker, and may until then read
/// deliveries that the broker has already requeued. So a session counts as open at an instant only
/// if the broker sent it something later, or if it outlived the run.
struct SignsOfLife {
  enum Evidence: Comparable {
    case none
    /// Only its prefetch shows it, which presumes that nothing disturbed the broker.
    case ifUndisturbed
    case definite
  }

  /// Orders violations by when they became certain.
  typealias Certainty = (position: HistoryRecord.Position, session: Int32)

  private let record: HistoryRecord
  /// By session, ascending in both members: where the broker showed that it was open after when.
  private var signs: [[(position: HistoryRecord.Position, after: Int64)]]
  private var losses: [Int32: HistoryRecord.Position] = [:]

  init(_ record: HistoryRecord) {
    self.record = record
    signs = record.sessions.map { _ in [] }
    for hold in record.holds { signs[Int(hold.session)].append((hold.position, hold.sentAfter)) }
    for request in record.requests where request.outcome == .answered && request.session >= 0 {
      signs[Int(request.session)].append((request.endPosition, request.invokedAt))
    }
    for entry in record.timeline.reversed() {
      guard case .sessionLost(let session, _) = entry.event.event else { continue }
      losses[Int32(session.rawValue)] = entry.position
    }
    for session in signs.indices {
      let loss = record.sessions[session].isLost ? losses[Int32(session)] ?? .max : .max
      var latest = Int64.min
      signs[session] = signs[session].sorted { $0.position < $1.position }.filter { sign in
        defer { latest = max(latest, sign.after) }
        return sign.after > latest && sign.position < loss
      }
    }
  }

  /// The broker sent a delivery after this instant, whatever disturbed it.
  func sent(_ hold: Hold) -> Int64 {
    let signs = signs[Int(hold.session)]
    let next = signs.firstPlace { $0.position <= hold.position }
    return max(hold.sentAfter, next > 0 ? signs[next - 1].after : .min)
  }

  /// The broker sent something to a session after this instant.
  func last(of session: Int32) -> Int64 {
    max(
      signs[Int(session)].last?.after ?? .min, record.sessions[Int(session)].creditBeforeDisturbance
    )
  }

  /// Whether a session was open after an instant, and where that was decided.
  func evidence(that session: Int32, outlived instant: Int64) -> (Evidence, Certainty) {
    let (signs, known) = (signs[Int(session)], record.sessions[Int(session)])
    let next = signs.firstPlace { $0.after <= instant }
    if next < signs.count { return (.definite, (signs[next].position, session)) }
    let end: Certainty = (known.isLost ? losses[session] ?? .max : .max, session)
    if record.isOver && !known.isLost || instant < last(of: session) { return (.definite, end) }
    return (instant < known.aliveAtIfUndisturbed ? .ifUndisturbed : .none, end)
  }
}
