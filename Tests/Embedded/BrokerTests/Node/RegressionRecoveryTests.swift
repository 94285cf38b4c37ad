import AMQP
import Broker
import Environment
import Testing

/// A node stops at state that it cannot decode, and leaves it on disk.
@Suite struct RegressionRecoveryTests {
  enum Part: CaseIterable, Sendable {
    case snapshot, snapshotMembers, entry, entryKind, entryAfterGap, vote
  }

  private static let garbage: [UInt8] = [1, 2, 3]

  /// A record with a valid checksum and a payload that is not `part` of this member's state.
  private func record(_ part: Part, of member: MemberReport) -> JournalRecord {
    let (group, last, term) = (member.group, UInt64(member.last), UInt64(member.term))
    var writer = WireWriter()
    if part == .snapshot {
      writer.long(1)
      writer.longLong(member.member)
      writer.long(0)
    }
    writer.octets(Self.garbage)
    let kind: JournalRecord.Kind =
      switch part {
      case .snapshot, .snapshotMembers: .snapshot(index: last)
      case .entry, .entryKind: .entry(index: last + 1)
      case .entryAfterGap: .entry(index: last + 2)
      case .vote: .state
      }
    let unknownKind: UInt64 = part == .entryKind ? 9 << 56 : 0
    return JournalRecord(group: group, kind, tag: unknownKind | term, payload: writer.take())
  }

  private func expectStop(at record: JournalRecord, _ cluster: inout NodeCluster) throws {
    cluster.kill(0)
    try cluster.append(record, toJournalOf: 0)
    try cluster.start(0)
    cluster.run(for: .seconds(8))
    #expect(cluster.control(0, .cluster) == nil)
    let errors = cluster.logs.filter { $0.contains("cannot be decoded") }
    #expect(errors.count == 1)
    let groups = try cluster.seats[0].disk.recover().groups
    let found = groups.first { $0.group == record.group }
    let group = try #require(found)
    let kept = [group.state, group.snapshot].compactMap { $0 } + group.records
    #expect(kept.contains { $0.payload == record.payload })
  }

  @Test(arguments: Part.allCases, [false, true])
  func `a replica with an undecodable record stops`(part: Part, isOfQueue: Bool) throws {
    var cluster = try NodeCluster(1)
    let guest = cluster.addGuest(at: 0)
    cluster.declare("q", isQuorum: true, by: guest)
    cluster.publish(3, to: "q", by: guest)
    let members = try #require(cluster.seats[0].node?.members)
    try expectStop(at: record(part, of: members[isOfQueue ? 1 : 0]), &cluster)
  }

  @Test func `a node with an undecodable identity stops`() throws {
    var cluster = try NodeCluster(1)
    _ = cluster.addGuest(at: 0)
    try expectStop(at: JournalRecord(group: 0, .state, payload: Self.garbage), &cluster)
  }
}
