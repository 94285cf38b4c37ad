import Environment
import Harness
import Operations

/// What is remembered of one session.
struct LedgerSession: Sendable {
  /// Whose it is; nil if the history does not open it.
  var owner: SessionOpening?
  var isLost = false
  var lostAt = Instant.never
  /// Since when what it receives can have been sent.
  var sending = EarliestSending()
  /// Whether a consumer was asked for.
  var hasConsumed = false
  /// The queues from which it gets messages, or asks for them.
  var sources: [UInt16] = []
  /// Gets through it that have no certain answer: each may have brought something unseen.
  var unseen: [UnseenGet] = []
  var held = HeldTags()
  /// Suspicions that wait for a sign of life of this session, in order of time.
  var waiting: [UInt32] = []
  private var waitingHead = 0
  /// By publishing session and queue: the highest operation among the first, unflagged deliveries
  /// here, with its delivery tag.
  var lastFirst: [OrderKey: (operation: UInt32, tag: UInt64)] = [:]
  /// The highest publish written through this session.
  var lastWritten: UInt32?

  /// The suspicion that has waited longest.
  var firstWaiting: UInt32? {
    waitingHead < waiting.count ? waiting[waitingHead] : nil
  }

  /// Forgets the suspicion that has waited longest.
  mutating func removeFirstWaiting() {
    waitingHead += 1
    if waitingHead > 64, waitingHead > waiting.count / 2 {
      waiting.removeFirst(waitingHead)
      waitingHead = 0
    }
  }

  /// The waiting suspicions, latest first.
  var waitingLatestFirst: ReversedCollection<ArraySlice<UInt32>> {
    waiting[waitingHead...].reversed()
  }
}

/// A get without a certain answer.
struct UnseenGet: Sendable {
  var operation: OperationID
  /// The place of its queue.
  var queue: Int
  /// How many proofs of emptiness of the queue surely came before.
  var epoch: Int
  /// Whether what it may have brought may have been acked since, with all that came before.
  var isCounted = false
}

/// Whose messages come in their order to one receiving session.
struct OrderKey: Hashable, Sendable {
  var publisher: UInt32
  var queue: UInt16
}

/// All sessions of a history, by number.
struct SessionTable: Sendable {
  private var sessions: [LedgerSession] = []
  /// The sessions that were seen and not lost, in the order in which they appeared.
  private(set) var live: [Int] = []
  private var isKnown: [Bool] = []
  private var disturbedFrom = Int64.max

  var count: Int { sessions.count }

  #if DEBUG
    /// Swift 6.3 miscompiles `_read` unless it is inlined, which a debug build does not do.
    subscript(place: Int) -> LedgerSession {
      get { sessions[place] }
      _modify { yield &sessions[place] }
    }
  #else
    subscript(place: Int) -> LedgerSession {
      @_transparent _read { yield sessions[place] }
      _modify { yield &sessions[place] }
    }
  #endif

  /// The place of a session, which need not have been opened in the history.
  mutating func place(of session: SessionID) throws(CheckerFailure) -> Int {
    let place = try sessions.place(of: session, adding: LedgerSession())
    isKnown.extend(through: place, with: false)
    if !isKnown[place] {
      isKnown[place] = true
      live.append(place)
      // One that opens after a disturbance.
      if disturbedFrom != .max { sessions[place].sending.disturb(from: disturbedFrom) }
    }
    return place
  }

  /// Notes from when on a prefetch dates nothing.
  mutating func disturb(from instant: Int64) {
    disturbedFrom = instant
    for place in live { sessions[place].sending.disturb(from: instant) }
  }

  mutating func open(_ opening: SessionOpening, at: Instant) throws(CheckerFailure) {
    let place = try place(of: opening.session)
    guard sessions[place].owner == nil else {
      throw CheckerFailure("session \(opening.session) is opened twice")
    }
    sessions[place].owner = opening
    sessions[place].sending.noteLife(after: at.nanoseconds)
  }

  /// Marks a session lost; its deliveries are the caller's to release first.
  mutating func lose(_ place: Int, at: Instant) {
    sessions[place].isLost = true
    sessions[place].lostAt = at
    sessions[place].held = HeldTags()
    sessions[place].sending.lose()
    sessions[place].sources = []
    sessions[place].waiting = []
    sessions[place].lastFirst = [:]
    live.removeAll { $0 == place }
  }

  /// A session for people: its number, its client and its node.
  func name(of place: Int) -> WitnessText {
    "\(SessionID(UInt32(place)), of: sessions[place].owner)"
  }
}
