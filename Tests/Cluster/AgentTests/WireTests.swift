import Environment
import Glibc
import TestNeeds
import TestSupport
import Testing

@testable import Agent

/// The form in bytes of what is asked and answered.
@Suite(.needs(.processes)) struct WireTests {
  @Test(arguments: 0..<50 as Range<UInt64>) func roundTrips(seed: UInt64) throws {
    var samples = Samples(seed: seed)
    for request in samples.requests() {
      #expect(try AgentRequest(wireBytes: request.wireBytes) == request)
    }
    for answer in samples.answers() {
      #expect(try AgentAnswer(wireBytes: answer.wireBytes) == answer)
    }
    let call = AgentCall(oldest: seed, request: .facts)
    #expect(try AgentCall(wireBytes: call.wireBytes).oldest == seed)
  }

  /// What is changed is another value or an error; whatever is understood can be said again.
  @Test(arguments: 0..<50 as Range<UInt64>) func mutations(seed: UInt64) {
    var samples = Samples(seed: seed)
    var mutator = ByteMutator(seed: seed, stream: 1)
    var refused = 0
    for bytes in samples.requests().map(\.wireBytes) + samples.answers().map(\.wireBytes) {
      for _ in 0..<40 {
        let bytes = mutator.mutated(bytes)
        let request = try? AgentRequest(wireBytes: bytes)
        let answer = try? AgentAnswer(wireBytes: bytes)
        refused += request == nil && answer == nil ? 1 : 0
        if let request {
          #expect(throws: Never.self) { try AgentRequest(wireBytes: request.wireBytes) }
        }
        if let answer {
          #expect(throws: Never.self) { try AgentAnswer(wireBytes: answer.wireBytes) }
        }
      }
    }
    #expect(refused > 0)
  }

  @Test(arguments: [0, 1, 127, 128, 1 << 35, .max] as [UInt64]) func numbers(value: UInt64) throws {
    #expect(try UInt64(wireBytes: value.wireBytes) == value)
    for number in [Int(truncatingIfNeeded: value), -Int(truncatingIfNeeded: value)] {
      #expect(try Int(wireBytes: number.wireBytes) == number)
    }
  }

  @Test func numbersThatAreTooLong() {
    let most = Array(repeating: 0xFF as UInt8, count: 9)
    #expect((try? UInt64(wireBytes: most + [1])) == .max)
    for bytes in [most + [2], most + [0x81, 0], most, []] {
      #expect(throws: WireError.self) { try UInt64(wireBytes: bytes) }
    }
  }
}

/// Messages in frames.
@Suite(.needs(.processes)) struct FrameTests {
  private func sent(_ messages: [Message]) -> [UInt8] {
    var outbox = Outbox()
    for message in messages { outbox.add(message) }
    var bytes: [UInt8] = []
    while let frame = outbox.frame() { frame.write(to: &bytes) }
    return bytes
  }

  private let messages = [3, 100_000, 0, 1, Frame.mostPayload, 70_000].enumerated().map {
    Message(
      id: UInt64($0.offset), bytes: (0..<$0.element).map { UInt8(truncatingIfNeeded: $0 * 7) })
  }

  @Test(arguments: [1, 20, 4096, 1 << 20]) func messagesArriveWholeInAnyPieces(size: Int) throws {
    let bytes = sent(messages)
    var inbox = Inbox()
    var received: [Message] = []
    for start in stride(from: 0, to: bytes.count, by: size) {
      received += try inbox.receive(bytes[start..<min(bytes.count, start + size)])
    }
    #expect(received.sorted { $0.id < $1.id } == messages)
  }

  /// A short message is not behind a long one.
  @Test func longMessagesTakeTurns() throws {
    let long = Message(id: 1, bytes: Array(repeating: 1, count: 10_000_000))
    let short = Message(id: 2, bytes: [2])
    var outbox = Outbox()
    outbox.add(long)
    outbox.add(long)
    _ = outbox.frame()
    outbox.add(short)
    let next = (0..<3).compactMap { _ in outbox.frame()?.id }
    #expect(next.contains(2))
  }

  /// `make soak` asks for more.
  private static let seeds: Range<UInt64> =
    0..<(getenv("STOAT_DAMAGED_FRAMES").flatMap { UInt64(String(cString: $0)) } ?? 30)

  @Test(arguments: seeds) func damageIsSeen(seed: UInt64) {
    let bytes = sent(messages)
    var draws = SeededGenerator(seed: seed)
    var damaged = bytes
    damaged[draws.index(of: bytes.count)] ^= 1 << UInt8(draws.index(of: 8))
    var inbox = Inbox()
    do throws(WireError) {
      // A length that grew may let it wait for more; it never takes one message for another.
      for message in try inbox.receive(damaged[...]) { #expect(messages.contains(message)) }
    } catch {
      #expect(error.reason.hasPrefix("a frame is "))
    }
  }
}

/// The greeting, whatever was printed before it.
@Suite(.needs(.processes)) struct GreetingTests {
  private let greeting = Greeting(protocolVersion: 7, program: "1.2.3")

  @Test(arguments: ["", "Welcome!\r\n\u{1B}[0m", "\0stoat-node age\0\0stoat"])
  func noiseBeforeIt(noise: String) {
    let bytes = Array(noise.utf8) + greeting.bytes
    for end in 0..<bytes.count { #expect(Greeting.find(in: Array(bytes[..<end])) == nil) }
    let found = Greeting.find(in: bytes + [1, 2])
    #expect(found?.greeting == greeting)
    #expect(found?.end == bytes.count)
  }
}
