import Environment
import Glibc
import TestNeeds
import Testing

@testable import Hosts

/// Addresses and connections on every kind of host.
@Suite(.needs(.processes)) struct SocketTests {
  /// A port at which nobody listens now; others may take it, so the tests try several. Tests that
  /// are done at the same time, on one machine, begin at ports of their own.
  private func claimSomePort(
    _ address: String, from first: Int, on host: any Host
  ) async throws -> (port: Int, claim: AddressClaim) {
    let first = first + (host.name == HostName.controller ? 0 : 1000)
    var last: SystemFailure?
    for port in first..<first + 300 {
      do throws(SystemFailure) {
        return (port, try await host.claim(address, port: port, whenFree: []))
      } catch {
        last = error
      }
    }
    throw try #require(last)
  }

  @Test(arguments: everyHost) func claimedAddressIsTaken(host: any Host) async throws {
    let address = "127.250.3.4"
    let (port, claim) = try await claimSomePort(address, from: 29_100, on: host)
    for wanted in [address, "0.0.0.0"] {
      let failure = await #expect(throws: SystemFailure.self) {
        try await host.claim(wanted, port: port, whenFree: [])
      }
      #expect(failure?.kind == .addressInUse)
      let text = failure?.description ?? ""
      #expect(text.contains("\(wanted):\(port) is in use by \(address):\(port) (process "))
    }
    #expect(try await host.accepts(address, port: port, timeout: .seconds(10)))
    await claim.release()
    await claim.release()
    #expect(try await !host.accepts(address, port: port, timeout: .seconds(10)))
    try await host.claim(address, port: port, whenFree: [port + 1]).release()
  }

  /// A claim that is refused for another port holds nothing.
  @Test(arguments: everyHost) func aClaimWaitsForOtherPorts(host: any Host) async throws {
    let (port, taken) = try await claimSomePort("127.250.3.5", from: 29_500, on: host)
    let (other, free) = try await claimSomePort(
      "127.250.3.6", from: 29_800, on: host)
    await free.release()
    let failure = await #expect(throws: SystemFailure.self) {
      try await host.claim("127.250.3.6", port: other, whenFree: [port])
    }
    #expect(failure?.kind == .addressInUse)
    #expect(failure?.description.hasPrefix("0.0.0.0:\(port) is in use by 127.250.3.5:") == true)
    try await host.claim("127.250.3.6", port: other, whenFree: []).release()
    await taken.release()
  }

  @Test(arguments: everyHost) func nonsenseIsRefused(host: any Host) async throws {
    for (address, port) in [("localhost", 1), ("127.0.0.1", 70_000)] {
      let failure = await #expect(throws: SystemFailure.self) {
        try await host.claim(address, port: port, whenFree: [])
      }
      #expect(failure?.kind == .failed)
    }
    #expect(try await !host.accepts("nowhere", port: 1, timeout: .seconds(1)))
  }

  private func exchange(
    _ host: any Host, _ place: SocketPlace, until end: AnswerEnd,
    timeout: Duration = .seconds(60)
  ) async throws(SystemFailure) -> String {
    let request = Array(repeating: UInt8(ascii: "?"), count: 100_000)
    let answer = try await host.exchange(request, with: place, until: end, timeout: timeout)
    return String(decoding: answer, as: UTF8.self)
  }

  @Test(arguments: everyHost) func answerUntilTheOtherSideHangsUp(host: any Host) async throws {
    try await withDirectory(on: host) { directory in
      // Longer than the kernel takes the path of a socket.
      let deep = "\(directory)/\(String(repeating: "x", count: 120))"
      try await host.makeDirectory(deep, mode: 0o755)
      for (answer, path) in [("all of it", "\(deep)/socket"), ("over a port", nil)] {
        let place = try OneAnswer.serve(answer, at: path)
        #expect(try await exchange(host, place, until: .hangUp) == answer)
      }
    }
  }

  @Test(arguments: everyHost) func answerOfTheLengthThatItSays(host: any Host) async throws {
    let answer = "ab\0\0\0\u{5}12345c and the next"
    let end = AnswerEnd.length(at: 2, more: 7)
    let whole = try OneAnswer.serve(answer)
    #expect(try await exchange(host, whole, until: end) == "ab\0\0\0\u{5}12345c")
    let part = try OneAnswer.serve(String(answer.prefix(9)))
    let failure = await #expect(throws: SystemFailure.self) {
      try await exchange(host, part, until: end, timeout: .milliseconds(300))
    }
    #expect(failure?.kind == .timedOut)
    #expect(failure?.description.contains("\(part) did not answer within") == true)
  }

  @Test(arguments: everyHost) func whereNobodyListensThereIsNoAnswer(host: any Host) async throws {
    for place in [SocketPlace.unix("/nowhere/socket"), .tcp("127.250.3.7", port: 9)] {
      let failure = await #expect(throws: SystemFailure.self) {
        try await exchange(host, place, until: .hangUp)
      }
      #expect(failure?.kind == .failed)
      #expect(failure?.description.hasPrefix("could not connect to \(place): ") == true)
    }
  }
}

/// What only the machine of the controller says of its sockets.
@Suite(.needs(.processes)) struct SocketTableTests {
  private let host = LocalHost()

  @Test func whoListens() async throws {
    let address = "127.250.4.4"
    let port = 29_401
    let claim = try host.claim(address, port: port)
    #expect(host.listener(at: address, port: port)?.pid == getpid())
    #expect(host.listener(at: "127.250.4.5", port: port) == nil)
    #expect(throws: SystemFailure.self) { try host.checkFree(address, port: port) }
    await claim.release()
    #expect(throws: Never.self) { try host.checkFree(address, port: port) }
  }

  @Test func tableLines() throws {
    let line =
      "   0: 0100007F:1538 00000000:0000 0A 00000000:00000000 00:00000000 00000000 0 0 99 1"
    let entry = try #require(SocketTableEntry(line: line))
    #expect(entry.host == "127.0.0.1")
    #expect(entry.port == 5432)
    #expect(entry.inode == 99)
    #expect(entry.occupies("127.0.0.1", 5432))
    #expect(entry.occupies("0.0.0.0", 5432))
    #expect(!entry.occupies("127.0.0.2", 5432))
    #expect(!entry.occupies("127.0.0.1", 5433))
    let heading = "  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt uid"
    #expect(SocketTableEntry(line: heading) == nil)
  }

  @Test(arguments: [
    ("00000000000000000000000000000000", "[::]"),
    ("0000000000000000FFFF00000100007F", "127.0.0.1"),
    ("00000000000000000000000001000000", "[00000000000000000000000001000000]"),
  ])
  func longAddresses(word: String, host: String) throws {
    let line = "0: \(word):0050 \(word):0000 01 0:0 0:0 0 0 0 7 1"
    let entry = try #require(SocketTableEntry(line: line))
    #expect(entry.host == host)
    #expect(!entry.isListening)
    #expect(!entry.occupies(host, 80))
  }
}
