/// A change as the catalogue's log holds it.
struct CatalogueEntry: Sendable {
  /// Rises within one run of the submitting node, whose `PeerHello.life` is in the upper bits.
  var id: UInt64
  /// The lowest id that the submitting node still waited for. Nil in the first log format.
  var oldestPending: UInt64?
  var command: CatalogueCommand
}

/// The changes that were applied, so that one that is resubmitted takes effect only once: the
/// client sessions of Ongaro's dissertation, 6.3, with one session per run of a node.
struct AppliedChanges: Sendable {
  /// The changes of one run of a node.
  struct Session: Sendable {
    var life: UInt64
    /// Every change below this id was applied or abandoned.
    var oldestPending: UInt64 = 0
    /// The results of the applied changes from `oldestPending` on.
    var results: [(id: UInt64, answer: CatalogueAnswer)] = []
  }

  private static let maximumSessions = 256

  /// Set by the first entry that has `oldestPending`. Logs of the first format applied duplicates,
  /// and must replay to the same queue ids.
  var isEnforced = false
  /// The least recently used first.
  var sessions: [Session] = []

  /// The result of a change that must not be applied (again); nil if it is new.
  func result(of id: UInt64) -> CatalogueAnswer? {
    guard isEnforced, let session = sessions.last(where: { $0.life == id >> 28 }) else {
      return nil
    }
    // Nobody waits for this result.
    if id < session.oldestPending { return .done }
    return session.results.first { $0.id == id }?.answer
  }

  mutating func record(_ entry: CatalogueEntry, _ answer: CatalogueAnswer) {
    let life = entry.id >> 28
    var session = Session(life: life)
    if let place = sessions.lastIndex(where: { $0.life == life }) {
      session = sessions.remove(at: place)
    }
    if let oldest = entry.oldestPending {
      isEnforced = true
      session.oldestPending = max(session.oldestPending, oldest)
      session.results.removeAll { $0.id < oldest }
    }
    session.results.append((entry.id, answer))
    sessions.append(session)
    if sessions.count > Self.maximumSessions { sessions.removeFirst() }
  }
}
