import Operations
import Testing

@testable import Broker
@testable import Simulator

@Suite struct ClusterInvariantsTests {
  /// A member whose log has entries of these terms, from index 1; `other` is the index of one whose
  /// contents are not those of the others.
  private func member(
    _ node: UInt32, term: Int, leads: Bool = false, log: [Int], committed: Int, other: Int? = nil
  ) -> MemberSight {
    MemberSight(
      group: 1, node: NodeID(node), member: UInt64(node), term: term, isLeader: leads,
      committed: committed, last: log.count, lastTerm: log.last ?? 0, snapshot: 0,
      voters: [1, 2, 3]
    ) { index in
      guard log.indices.contains(index - 1) else { return nil }
      return EntryMark(term: log[index - 1], digest: index == other ? 1 : 0)
    }
  }

  private func broken(_ members: MemberSight...) -> [Invariant] {
    var invariants = ClusterInvariants()
    for member in members { invariants.look(at: member) }
    return invariants.takeBroken().map(\.invariant)
  }

  @Test func aGroupThatAgreesBreaksNothing() {
    #expect(
      broken(
        member(1, term: 1, leads: true, log: [1, 1, 1], committed: 2),
        member(2, term: 1, log: [1, 1], committed: 1),
        member(2, term: 2, leads: true, log: [1, 1, 2], committed: 3),
        member(1, term: 2, log: [1, 1, 2], committed: 3)) == [])
  }

  @Test func twoLeadersOfATermAreSeen() {
    #expect(
      broken(
        member(1, term: 2, leads: true, log: [], committed: 0),
        member(2, term: 2, leads: true, log: [], committed: 0)) == [.electionSafety])
  }

  @Test func aLeaderThatLacksWhatWasCommittedIsSeen() {
    let first = member(1, term: 1, leads: true, log: [1, 1], committed: 2)
    #expect(
      broken(first, member(2, term: 2, leads: true, log: [1], committed: 0))
        == [.leaderCompleteness])
    #expect(
      broken(first, member(2, term: 2, leads: true, log: [1, 1], committed: 0, other: 2))
        == [.leaderCompleteness])
  }

  /// The last entry went into a snapshot before it was seen; what is before it still counts.
  @Test func aGapInWhatWasSeenHidesNothingBeforeIt() {
    var first = member(1, term: 1, leads: true, log: [1, 1, 1], committed: 3)
    let entry = first.entry
    first.entry = { $0 == 3 ? nil : entry($0) }
    #expect(
      broken(first, member(2, term: 2, leads: true, log: [1], committed: 0))
        == [.leaderCompleteness])
  }

  /// Votes for term 2 come when others have committed an entry of term 1 in term 3.
  @Test func whoIsElectedLateNeedNotHaveWhatCameMeanwhile() {
    #expect(
      broken(
        member(1, term: 3, leads: true, log: [1, 1, 3], committed: 3),
        member(2, term: 2, leads: true, log: [1], committed: 0)) == [])
  }

  /// Figure 8 of the Raft paper: an entry of term 2 is on two of three, and the third, which led in
  /// term 3, could still be elected by one of them.
  @Test func whatIsCommittedTooEarlyIsSeen() {
    var invariants = ClusterInvariants()
    let leader = member(1, term: 4, leads: true, log: [1, 2, 4], committed: 2)
    let rival = member(3, term: 3, log: [1, 3], committed: 1)
    invariants.lookForRivals(
      of: leader, among: [member(2, term: 4, log: [1, 2, 4], committed: 1), rival])
    #expect(invariants.takeBroken().isEmpty)
    invariants.lookForRivals(
      of: leader, among: [member(2, term: 4, log: [1, 2], committed: 1), rival])
    #expect(invariants.takeBroken().map(\.invariant) == [.leaderCompleteness])
  }

  @Test func anotherEntryThatIsCommittedIsSeen() {
    #expect(
      broken(
        member(1, term: 1, leads: true, log: [1, 1], committed: 2),
        member(2, term: 1, log: [1, 1], committed: 2, other: 1)) == [.commitSafety, .logMatching])
    #expect(
      broken(
        member(1, term: 1, leads: true, log: [1, 1], committed: 2),
        member(2, term: 1, log: [1, 1], committed: 2, other: 2)) == [.commitSafety])
  }

  @Test func logsThatDifferBelowAnEqualEntryAreSeen() {
    var invariants = ClusterInvariants()
    let one = member(1, term: 3, log: [1, 2, 3], committed: 0)
    invariants.compareLogs(of: [one, member(2, term: 3, log: [1, 2, 3, 3], committed: 0)])
    invariants.compareLogs(of: [one, member(2, term: 3, log: [1, 2, 2], committed: 0)])
    #expect(invariants.takeBroken().isEmpty)
    invariants.compareLogs(of: [one, member(2, term: 3, log: [1, 1, 3], committed: 0)])
    #expect(invariants.takeBroken().map(\.invariant) == [.logMatching])
  }

  @Test func whatIsCommittedOnOneDiskIsSeen() {
    var invariants = ClusterInvariants()
    invariants.look(at: member(1, term: 1, leads: true, log: [1, 1], committed: 1))
    invariants.checkDisks(1) { member, _, _ in member != 3 }
    #expect(invariants.takeBroken().isEmpty)
    invariants.look(at: member(1, term: 1, leads: true, log: [1, 1], committed: 2))
    invariants.checkDisks(1) { member, index, _ in member == 1 || index == 1 }
    #expect(invariants.takeBroken().map(\.invariant) == [.durability])
  }

  @Test(arguments: [(0, 1), (1, 0)] as [(UInt32, Int)])
  func onlyADeletedQueueMayLeaveTheDisks(deleted: UInt32, violations: Int) {
    var invariants = ClusterInvariants()
    invariants.look(at: member(1, term: 1, leads: true, log: [1, 1], committed: 2))
    invariants.noteDeletions { $0 == deleted }
    // A node that lags behind does not undo the deletion.
    invariants.noteDeletions { _ in false }
    invariants.checkDisks(1) { member, _, _ in member == 1 }
    #expect(invariants.takeBroken().count == violations)
  }

  @Test func replicasThatDifferAndSecondHomesAreSeen() {
    var invariants = ClusterInvariants()
    invariants.compare(ContentMark(group: 1, queue: "q", applied: 1, digest: 5), on: NodeID(1))
    invariants.compare(ContentMark(group: 1, queue: "q", applied: 2, digest: 6), on: NodeID(2))
    invariants.compare(ContentMark(group: 1, queue: "q", applied: 1, digest: 5), on: NodeID(2))
    // The same name, declared again after a deletion.
    invariants.compare(ContentMark(group: 2, queue: "q", applied: 1, digest: 7), on: NodeID(1))
    invariants.checkHomes(of: "p", [NodeID(1)])
    #expect(invariants.takeBroken().isEmpty)
    invariants.compare(ContentMark(group: 1, queue: "q", applied: 2, digest: 5), on: NodeID(1))
    invariants.checkHomes(of: "p", [NodeID(1), NodeID(3)])
    #expect(invariants.takeBroken().map(\.invariant) == [.equalReplicas, .oneHome])
  }
}
