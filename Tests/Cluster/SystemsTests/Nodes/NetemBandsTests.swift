import Environment
import Harness
import Operations
import SystemControl
import TestNeeds
import Testing

@testable import Systems

/// Recent kernels allow a netem that duplicates packets only as the one netem of a device.
@Suite(.needs(.processes)) struct NetemBandsTests {
  private static let doubles = LinkConditions(packets: PacketConditions(doubled: 10))
  private static let moreDoubles = LinkConditions(packets: PacketConditions(doubled: 20))
  private static let limitedDoubles = LinkConditions(
    bandwidth: 1_000, packets: PacketConditions(doubled: 10))
  private static let loss = LinkConditions(packets: PacketConditions(lost: 10))

  private let toSecond = LinkWay(from: .node(NodeID(1)), to: .node(NodeID(2)))
  private let toThird = LinkWay(from: .node(NodeID(1)), to: .node(NodeID(3)))

  @Test func onlyEqualDuplicatingConditionsShareABand() {
    let table: [(LinkConditions, LinkConditions, [Int])] = [
      (Self.doubles, Self.doubles, [4, 4]), (Self.loss, Self.loss, [5, 6]),
      (Self.doubles, Self.moreDoubles, [4, 6]), (Self.limitedDoubles, Self.limitedDoubles, [5, 6]),
    ]
    for (first, second, expected) in table {
      var bands = NetemBands()
      bands.assign(toSecond, first, own: 5, shared: 4)
      bands.assign(toThird, second, own: 6, shared: 4)
      #expect(bands.used(by: .node(NodeID(1))) == expected)
      bands.release([toSecond])
      #expect(bands.band(of: toSecond) == nil)
      #expect(bands.band(of: toThird) == expected.last)
    }
  }

  @Test func aSharedNetemStaysUntilItsLastPathIsHealed() {
    let path = TrafficPath(
      node: NodeID(2), band: 5, netemBand: 4, address: "192.0.2.2", ports: [2], ownPorts: [1])
    let script = TrafficCommand.shape([path], Self.doubles, nodes: 3).script
    #expect(script.contains("parent 7707:4 netem duplicate 1.0%"))
    #expect(script.contains("flowid 7707:4"))
    #expect(!script.contains("7707:5"))
    let first = TrafficCommand.smooth([path], keeping: [4]).script
    #expect(first.contains("filter del dev $device parent 7707: prio 5"))
    #expect(!first.contains("qdisc del"))
    let last = TrafficCommand.smooth([path], keeping: []).script
    #expect(last.contains("qdisc del dev $device parent 7707:4"))
  }

  @Test func schedulesThatNeedSeveralNetemsAreKnownBeforeTheRun() {
    func slow(_ conditions: LinkConditions) -> Fault { .slowLinks(.random, conditions) }
    let table: [([Fault], Bool)] = [
      ([slow(Self.doubles), slow(Self.doubles)], false),
      ([slow(Self.loss), slow(Self.loss)], false),
      ([slow(Self.loss), .heal(nil), slow(Self.doubles)], false),
      ([slow(Self.doubles), .heal(FaultID(0)), slow(Self.moreDoubles)], false),
      ([slow(Self.doubles), slow(LinkConditions(delay: .seconds(1)))], false),
      ([slow(Self.doubles), slow(Self.loss)], true),
      ([slow(Self.loss), slow(Self.doubles)], true),
      ([slow(Self.limitedDoubles)], true),
    ]
    for (faults, mixes) in table {
      let steps = faults.enumerated().map { place, fault in
        FaultStep(id: FaultID(UInt32(place)), at: .seconds(place), fault: fault)
      }
      #expect(FaultSchedule(name: "s", steps: steps).mixesDuplicatingNetems == mixes, "\(faults)")
    }
  }
}
