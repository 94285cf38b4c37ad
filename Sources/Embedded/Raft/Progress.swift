import Environment

/// What a leader knows of one member, itself included.
struct Progress: Sendable {
  /// How entries go to the member.
  enum Pace: Sendable {
    /// One message at a time, until one says up to where the logs agree.
    case probing
    /// Ahead of the answers.
    case streaming
    /// Not at all: the log has no entry left that could follow what the member has.
    case snapshot(RaftSnapshot, offset: Int)
    /// Not at all: the member is without entries that it had on disk.
    case lost
  }

  let id: MemberID
  var isVoter: Bool
  /// The member has the leader's log up to here, on disk.
  private(set) var match = LogIndex.zero
  /// The entries up to here were sent, as far as one message after another goes.
  private(set) var sentUpTo: LogIndex
  private(set) var pace = Pace.probing
  /// Whether a question, or a part of a snapshot, may still be answered.
  private(set) var awaitsAnswer = false
  /// Whether the member must get a message though there is nothing new.
  private(set) var isDue = false
  /// When the member last answered in this term.
  private(set) var heard: Instant
  /// The greatest number of a message that was answered, and the last one sent.
  private(set) var answered = 0
  private(set) var lastSent = 0
  /// Messages with a greater number were sent when `match` was known.
  private var matchKnown = 0
  /// What the member was last told of the leader's commitment.
  private(set) var toldCommitted = LogIndex.zero

  /// Another member of which nothing is known yet but that it may have entries up to `last`.
  init(_ id: MemberID, isVoter: Bool, last: LogIndex, at now: Instant) {
    self.id = id
    self.isVoter = isVoter
    sentUpTo = last
    heard = now
  }

  /// The leader itself, which always hears itself.
  init(leader id: MemberID, isVoter: Bool) {
    self.init(id, isVoter: isVoter, last: .zero, at: Instant(nanoseconds: .max))
    answered = .max
  }

  /// Takes an answer of the member; false when it shows that the member has lost entries.
  mutating func take(_ answer: Appended, lastNumber: Int, at now: Instant) -> Bool {
    note(answer.number, at: now)
    if case .lost = pace { return true }
    switch answer.result {
    case .matches(let index):
      confirm(index, lastNumber: lastNumber)
    case .differs(let previous, let retry):
      if previous <= match {
        // An answer to an older message says what was; one to a later message, what is no more.
        if answer.number <= matchKnown { return true }
        pace = .lost
        match = .zero
        return false
      }
      if case .snapshot = pace { return true }
      // While probing, only the answer to the last question counts.
      if case .probing = pace, previous != sentUpTo { return true }
      pace = .probing
      awaitsAnswer = false
      sentUpTo = max(match, min(previous - 1, retry))
    }
    return true
  }

  /// Counts the member's silence from `now` on.
  mutating func hear(at now: Instant) {
    heard = max(heard, now)
  }

  /// The member answered the message `number`.
  mutating func note(_ number: Int, at now: Instant) {
    hear(at: now)
    answered = max(answered, number)
  }

  private mutating func confirm(_ index: LogIndex, lastNumber: Int) {
    if index > match {
      match = index
      matchKnown = lastNumber
    }
    if case .snapshot(let snapshot, _) = pace, match < snapshot.last.index { return }
    awaitsAnswer = false
    if case .streaming = pace { sentUpTo = max(sentUpTo, match) } else { sentUpTo = match }
    pace = .streaming
  }

  /// The member has the first `count` bytes of the state of the snapshot `last`.
  mutating func take(_ answer: SnapshotReceived, at now: Instant) {
    note(answer.number, at: now)
    // The part that was asked for last is on its way: this answer is a double, or to a heartbeat.
    guard case .snapshot(let snapshot, let offset) = pace, snapshot.last == answer.last,
      answer.count != offset, answer.count <= snapshot.state.count
    else { return }
    pace = .snapshot(snapshot, offset: answer.count)
    awaitsAnswer = false
  }

  /// Notes that `count` entries go out in the message `number`, which also tells of `committed`.
  mutating func send(_ count: Int, number: Int, committed: LogIndex) {
    lastSent = number
    isDue = false
    toldCommitted = committed
    if count == 0 { return }
    if case .probing = pace { awaitsAnswer = true } else { sentUpTo = sentUpTo + count }
  }

  /// Notes that a part of the snapshot goes out in the message `number`.
  mutating func sendPart(number: Int) {
    lastSent = number
    isDue = false
    awaitsAnswer = true
  }

  /// The log has nothing left that the member could use: it gets `snapshot` first.
  mutating func begin(_ snapshot: RaftSnapshot) {
    pace = .snapshot(snapshot, offset: 0)
    awaitsAnswer = false
  }

  /// Lets a message go out though nothing is new or the last one is not answered: it may be lost.
  mutating func retry() {
    awaitsAnswer = false
    isDue = true
  }

  /// Sends nothing but heartbeats until the member answers.
  mutating func pause() {
    guard case .streaming = pace else { return }
    pace = .probing
    sentUpTo = match
    awaitsAnswer = true
  }
}
