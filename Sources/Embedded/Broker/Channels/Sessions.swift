import Environment

/// A node's channel sessions, sorted by number, and the requests that they wait for.
struct Sessions: RandomAccessCollection, Sendable {
  private var all: [ChannelSession] = []
  /// The requests that wait for a queue's message and consumer counts.
  var pendingCounts: [CountQuestion] = []
  /// The conditional deletes that wait for a queue's home.
  var pendingDeletes: [PendingDelete] = []
  /// When stalled links send their orders again.
  var nextResend: Instant?

  var startIndex: Int { 0 }
  var endIndex: Int { all.count }

  #if DEBUG
    /// Swift 6.3 miscompiles `_read` unless it is inlined, which a debug build does not do.
    subscript(place: Int) -> ChannelSession {
      get { all[place] }
      _modify { yield &all[place] }
    }
  #else
    /// Yields the session in place: a getter and setter would copy its buffers on every change.
    subscript(place: Int) -> ChannelSession {
      @_transparent _read { yield all[place] }
      _modify { yield &all[place] }
    }
  #endif

  func place(of number: UInt64) -> Int? {
    let place = all.firstPlace { $0.id.number < number }
    return place < all.count && all[place].id.number == number ? place : nil
  }

  mutating func append(_ session: ChannelSession) {
    precondition(session.id.number > (all.last?.id.number ?? 0), "session numbers must increase")
    all.append(session)
  }

  /// Removes a session that is closed and has no order outstanding.
  mutating func removeIfDone(_ place: Int) {
    if all[place].isClosed, all[place].links.allSatisfy(\.isIdle) { all.remove(at: place) }
  }
}
