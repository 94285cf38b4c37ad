import Environment
import Harness
import Hosts
import Operations
import SystemControl
import TestNeeds
import TestSupport
import Testing

@testable import Systems

/// What hosts are told to do to packets, and how their answers are read.
@Suite(.needs(.processes)) struct PacketCommandTests {
  private let sites = (1...3).map { number in
    PacketFilter.Site(
      node: NodeID(UInt32(number)), host: LocalHost(), address: "10.0.0.\(number)",
      ports: [12_000 + number, 12_100 + number], directory: "/run")
  }

  @Test func aHostsTableHasAChainForEachSender() {
    let rules = FilterRules(of: sites[0], among: sites, table: "stoat-x").beginning
    #expect(rules.hasPrefix("table inet stoat-x\ndelete table inet stoat-x\n"))
    #expect(rules.contains("chain from_n2 { counter name passed_n2; }"))
    #expect(!rules.contains("from_n1"))
    for line in [
      "ip saddr 10.0.0.2 ip daddr 10.0.0.1 tcp dport { 12001, 12101 } jump from_n2",
      "ip saddr 10.0.0.3 ip daddr 10.0.0.1 tcp sport { 12003, 12103 } jump from_n3",
    ] { #expect(rules.contains(line)) }
    #expect(
      FilterRules.replacing(.node(NodeID(2)), isCut: true, table: "t")
        == "flush chain inet t from_n2\nadd rule inet t from_n2 counter name dropped_n2 drop\n")
  }

  @Test func whatANamesTableIsCannotBeACommand() {
    #expect(PacketFilter.isTable("stoat-1a"))
    for name in ["", "1a", "a b", "a;b", "a\n", "$a", "a/b"] {
      #expect(!PacketFilter.isTable(name))
    }
  }

  @Test func readingsTellWhatPassedAndWhatWasDropped() throws {
    let before = """
      table inet stoat-x {
      \tcounter passed_n2 {
      \t\tpackets 3 bytes 165
      \t}

      \tcounter dropped_n2 {
      \t\tpackets 0 bytes 0
      \t}

      \tchain from_n2 {
      \t\tcounter name "passed_n2"
      \t}
      }
      """
    let after = before.replacing(#"name "passed_n2""#, with: #"name "dropped_n2" drop"#)
      .replacing("packets 0 bytes 0", with: "packets 4 bytes 212")
    let pair = try FilterReading.pair("\(before)\n----\n\(after)", on: LocalHost())
    let way = LinkEnd.node(NodeID(2))
    #expect(pair.before.tally(from: way) == PacketTally(passed: 165, dropped: 0, isCut: false))
    #expect(
      pair.after.tally(from: way)
        == PacketTally(passed: 165, dropped: 212, isCut: true, droppedPackets: 4))
    #expect(throws: SystemFailure.self) { try FilterReading("", on: LocalHost()) }
  }

  /// No kernel at hand can do it: these commands are what is known of it.
  @Test func netemIsToldInItsOwnWords() {
    let conditions = LinkConditions(
      delay: .milliseconds(20), jitter: .milliseconds(5), bandwidth: 1_000,
      packets: PacketConditions(lost: 25, doubled: 10, reordered: 1_000))
    #expect(
      conditions.netem
        == "delay 20000us 5000us loss 2.5% duplicate 1.0% reorder 100.0% rate 8000bit")
    let path = TrafficPath(
      node: NodeID(2), band: 5, netemBand: 5, address: "10.0.0.2", ports: [12_002],
      ownPorts: [12_001])
    let script = TrafficCommand.shape([path], conditions, nodes: 3).script
    let expected = #"""
      device=$(ip -o route get 10.0.0.2 | sed -n 's/.* dev \([^ ]*\).*/\1/p')
      $tc qdisc show dev $device | grep -q '^qdisc prio 7707:' || \
      $tc qdisc add dev $device root handle 7707: prio bands 6 || exit
      $tc qdisc replace dev $device parent 7707:5 netem CONDITIONS || exit
      $tc filter del dev $device parent 7707: prio 5 2>/dev/null
      FILTER match ip dport 12002 0xffff flowid 7707:5 || exit
      FILTER match ip sport 12001 0xffff flowid 7707:5 || exit
      """#
      .replacing("\\\n", with: "").replacing("CONDITIONS", with: conditions.netem)
      .replacing(
        "FILTER",
        with: "$tc filter add dev $device parent 7707: protocol ip prio 5 u32 "
          + "match ip dst 10.0.0.2/32 match ip protocol 6 0xff")
    #expect(script.split(separator: "\n") == expected.split(separator: "\n"))
    let removal = TrafficCommand.smooth([path], keeping: []).script
    #expect(removal.contains("qdisc del dev $device parent 7707:5"))
  }

  @Test func whatTheKernelCountedIsReadByBand() {
    let text = """
      qdisc prio 7707: dev eth0 root refcnt 2 bands 6 priomap 1 2 2 2 1 2 0 0 1 1 1 1 1 1 1 1
       Sent 99 bytes 9 pkt (dropped 0, overlimits 0 requeues 0)
      qdisc netem 8001: dev eth0 parent 7707:5 limit 1000 delay 20ms loss 5%
       Sent 12345 bytes 67 pkt (dropped 3, overlimits 0 requeues 0)
       backlog 0b 0p requeues 0
      """
    #expect(DisorderTally.read(text) == [5: DisorderTally(packets: 67, lost: 3)])
  }
}
