import Environment
import Harness
import Hosts
import Operations
import Relays
import TestNeeds
import TestSupport
import Testing

@testable import Systems

/// Which relay is told what, with relays that only remember it.
@Suite(.needs(.processes)) struct LinkRelaysTests {
  private let clock = LeapingClock()
  private let hosts: [ScriptedHost]
  private let told: [ScriptedRelay]
  private let relays: LinkRelays

  /// n1 and n3 are on h1, n2 on h2; the links of clients begin at h0.
  init() throws {
    let clock = clock
    hosts = ["h0", "h1", "h2"].map { name in
      ScriptedHost(name: name, clock: clock) { _, _ in ScriptedProcess() }
    }
    let layout = NodeLayout(
      octet: 7, nodeCount: 3, directory: "/run",
      sites: [
        NodeLayout.Site(address: "10.0.0.1", directory: "/a"),
        NodeLayout.Site(address: "10.0.0.2", directory: "/b"),
      ])
    let topology = try layout.topology(hasPortMapper: true)
    let ends = [["c.n1", "c.n2", "c.n3"], ["n1", "n3"], ["n2"]]
    relays = LinkRelays(
      zip(hosts, ends).map { host, ends in
        LinkRelays.Part(
          relay: HostRelay(host: host, program: "/stoat-node", directory: "/net"),
          topology: topology.beginning(at: ends))
      }, clock: clock)
    told = hosts.map { ScriptedRelay(at: "/net/relay.sock", on: $0, process: 1) }
  }

  private func cut(_ directions: [Direction]) async throws(SystemFailure) {
    try await relays.change(directions) { (relay, directions) async throws(RelayError) in
      try await relay.cut(directions)
    }
  }

  @Test func bothEndsOfALinkAreTold() async throws {
    let out = Direction(from: "n1", to: "n2")
    try await cut([out, Direction(from: "n3", to: "n1"), Direction(from: "c.n2", to: "n2")])
    #expect(told.map(\.told) == [["cut c.n2 n2"], ["cut n1 n2 n3 n1"], ["cut n1 n2"]])
    #expect(relays.widestSpread == .zero)
  }

  @Test func oneRelayAloneIsNeverApart() async throws {
    try await cut([Direction(from: "n1", to: "n3")])
    #expect(told.map(\.told) == [[], ["cut n1 n3"], []])
    #expect(relays.widestSpread == nil)
  }

  @Test func aNodeIsSilencedWhereverItHasLinks() async throws {
    try await relays.change(around: "n2") { (relay) async throws(RelayError) in
      try await relay.silence("n2")
    }
    #expect(told.map(\.told) == Array(repeating: ["silence n2"], count: 3))
  }

  @Test func aRelayThatDoesNotAnswerIsNamed() async throws {
    hosts[2].refuse(SystemFailure(.timedOut, "h2 is out of reach"))
    let failure = await #expect(throws: SystemFailure.self) {
      try await cut([Direction(from: "n2", to: "n1")])
    }
    let text = failure?.description ?? ""
    #expect(failure?.kind == .timedOut)
    #expect(text.hasPrefix("the TCP proxy at /net/relay.sock on h2: "), "\(text)")
    #expect(text.hasSuffix("; 1 of 2 TCP proxies applied the command"), "\(text)")
  }

  @Test func aLinkThatNobodyHasIsNamed() async throws {
    let failure = await #expect(throws: SystemFailure.self) {
      try await cut([Direction(from: "n1", to: "n9")])
    }
    #expect(failure?.description == "no TCP proxy has a link between n1 and n9")
    #expect(told.map(\.told) == [[], [], []])
  }
}
