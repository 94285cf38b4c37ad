/// Mistakes that a member makes on purpose, so that tests can show that they would be noticed.
///
/// Each is asked for at one place in the code.
package struct PlantedRaftBugs: OptionSet, Hashable, Sendable {
  /// One bit for each mistake.
  package let rawValue: UInt16

  /// The mistakes whose bits are set.
  package init(rawValue: UInt16) {
    self.rawValue = rawValue
  }

  /// A member answers for entries, its own as the leader too, before they are on disk.
  package static let answerBeforePersisted = Self(rawValue: 1 << 0)
  /// M3: term and vote are never written.
  package static let voteNotPersisted = Self(rawValue: 1 << 1)
  /// M4: whoever asks in a term gets the vote, also the second one.
  package static let twoVotesInTerm = Self(rawValue: 1 << 2)
  /// M5: a candidate gets the vote though its log is behind.
  package static let logNotCompared = Self(rawValue: 1 << 3)
  /// M6: entries of earlier terms are committed because a majority has them (figure 8).
  package static let olderTermsByCounting = Self(rawValue: 1 << 4)
  /// M7: a follower applies what the leader has committed though its own log differs.
  package static let commitWithoutMatch = Self(rawValue: 1 << 5)
  /// A new leader removes from its log the commands that it does not know to be committed.
  package static let leaderTruncates = Self(rawValue: 1 << 7)

  /// A follower takes entries though the one before them is another one than the leader's.
  package static let appendWithoutMatch = Self(rawValue: 1 << 8)

  /// Every mistake, with its name for command lines and reports.
  package static let named: [(name: String, bug: PlantedRaftBugs)] = [
    ("M3", .voteNotPersisted), ("M4", .twoVotesInTerm), ("M5", .logNotCompared),
    ("M6", .olderTermsByCounting), ("M7", .commitWithoutMatch),
    ("early-answer", .answerBeforePersisted), ("leader-truncates", .leaderTruncates),
    ("no-match", .appendWithoutMatch),
  ]
}
