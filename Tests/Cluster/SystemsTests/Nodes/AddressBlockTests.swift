import Environment
import Glibc
import Harness
import Hosts
import SystemControl
import TestNeeds
import TestSupport
import Testing

@testable import Systems

/// Blocks of addresses on this machine, each with one owner.
@Suite(.needs(.processes)) struct AddressBlockTests {
  private let host = LocalHost()

  private func claim(
    _ octet: Int? = nil
  ) async throws(SystemFailure) -> (layout: NodeLayout, claim: AddressClaim) {
    try await AddressBlock(
      host: host, nodeCount: 3, directory: "/run", token: "block-\(UInt64.random(in: 0 ... .max))"
    ).claim(octet: octet)
  }

  @Test func twoRunsHaveDifferentBlocks() async throws {
    let (first, firstClaim) = try await claim()
    let (second, secondClaim) = try await claim()
    #expect(first.octet != second.octet)
    #expect(Set(first.ports).isDisjoint(with: second.ports))
    #expect(first.nodes.count == 3)
    let failure = await #expect(throws: SystemFailure.self) { try await claim(first.octet) }
    #expect(failure?.kind == .addressInUse)
    #expect(failure?.description.contains("(process \(getpid())") == true)
    await firstClaim.release()
    let (_, again) = try await claim(first.octet)
    await again.release()
    await secondClaim.release()
  }

  @Test func aPortThatSomebodyHasMakesTheBlockTaken() async throws {
    let (layout, first) = try await claim()
    await first.release()
    let port = layout.clientPort(of: layout.nodes[0])
    let taken = try host.claim(NodeLayout.ownAddress, port: port)
    let failure = await #expect(throws: SystemFailure.self) { try await claim(layout.octet) }
    await taken.release()
    #expect(failure?.kind == .addressInUse)
    #expect(failure?.description.hasPrefix("0.0.0.0:\(port) is in use by") == true)
    // The claim of the block itself was given back.
    let (_, again) = try await claim(layout.octet)
    await again.release()
  }

  @Test(arguments: [0, 255]) func anOctetOutOfRangeIsRefused(octet: Int) async {
    let failure = await #expect(throws: SystemFailure.self) { try await claim(octet) }
    #expect(failure?.description.contains("use 1 to 254") == true)
  }

  /// A block of which one port is taken is passed over; what was claimed of it is given back.
  @Test func anotherHostIsAskedForEachBlock() async throws {
    let clock = LeapingClock()
    let other = ScriptedHost(name: "h1", clock: clock) { _, _ in ScriptedProcess() }
    let block = AddressBlock(host: other, nodeCount: 3, directory: "/run", token: "token")
    let (first, firstClaim) = try await block.claim(octet: nil)
    #expect(other.claims == ["\(first.claim.host):\(first.claim.port)"])
    await firstClaim.release()
    other.take(port: first.peerPort(of: first.nodes[2]))
    let (second, secondClaim) = try await block.claim(octet: nil)
    #expect(second.octet != first.octet)
    #expect(other.claims == ["\(second.claim.host):\(second.claim.port)"])
    await secondClaim.release()
    // One that cannot be asked is not asked for each of the others.
    other.refuse(SystemFailure(.timedOut, "h1 is out of reach"))
    let failure = await #expect(throws: SystemFailure.self) { try await block.claim(octet: nil) }
    #expect(failure?.description == "h1 is out of reach")
  }
}
