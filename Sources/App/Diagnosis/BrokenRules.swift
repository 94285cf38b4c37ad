import Harness

/// The rules of Raft that a queue broke in a storm, and how far known bugs account for that.
struct BrokenRules {
  /// What replicas that disagree about a commit go on to break.
  private static let harms: Set<RaftFailure?> = [
    nil, .lostCommit, .removedCommit, .twoLeaders, .outdatedAck, .doubleVote, .minorityElection,
    .minorityCommit, .earlierTermCommit, .needlessTruncation,
  ]

  /// The first broken step comes first. A divergence has no name.
  let failures: [RaftFailure?]
  /// The rules that only known bugs have broken.
  let known: Set<RaftFailure>

  func areKnown(including rule: RaftFailure) -> Bool {
    known.contains(rule) && failures.allSatisfy(followsFromKnown)
  }

  var areKnownButForDivergence: Bool { failures.allSatisfy { $0 == nil || followsFromKnown($0) } }

  /// A second leader can do any harm, but a wrong ack only by losing a commit.
  func showHarm(after rule: RaftFailure) -> Bool {
    let later = failures.filter { $0.map(known.contains) != true }
    guard known.contains(rule), failures.first?.map(known.contains) == true,
      later.allSatisfy(Self.harms.contains)
    else { return false }
    return rule == .unelectedLeader
      ? later.contains(.twoLeaders) || later.contains(nil)
      : later.contains(.lostCommit) || later.contains(.removedCommit)
  }

  private func followsFromKnown(_ failure: RaftFailure?) -> Bool {
    failure.map(known.contains) == true
      || failure == .twoLeaders && known.contains(.unelectedLeader)
      || failure == .outdatedAck && !known.isDisjoint(with: [.falseAck, .unverifiedAck])
  }
}
