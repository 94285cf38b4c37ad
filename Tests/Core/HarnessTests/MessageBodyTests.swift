import Operations
import Testing

@testable import Harness

@Suite struct MessageBodyTests {
  private let bodies = MessageBody(nonce: 0xFEED_5EED)
  private let message = MessageID(client: ClientID(7), sequence: 123_456)

  private func decode(_ body: [UInt8]) -> String {
    let (message, defects) = bodies.decode(body)
    return "\(message == self.message ? "ours" : message == .foreign ? "foreign" : "another") "
      + defects.names.joined(separator: " ")
  }

  @Test(arguments: [0, 32, 33, 1000]) func aBodyCarriesItsMessage(bytes: Int) {
    let body = bodies.encode(message, bytes: bytes)
    #expect(body.count == max(32, bytes))
    #expect(decode(body) == "ours ")
  }

  @Test func anotherRunsBodyIsForeignAndNoDamage() {
    #expect(decode(MessageBody(nonce: 1).encode(message, bytes: 64)) == "foreign ")
    #expect(decode([1, 2, 3]) == "foreign ")
    #expect(decode([]) == "foreign ")
  }

  @Test func everyFlippedBitIsSeen() {
    let body = bodies.encode(message, bytes: 100)
    for bit in 0..<(100 * 8) {
      var flipped = body
      flipped[bit / 8] ^= 1 << (bit % 8)
      // Without mark and nonce it may be anybody's; the rest of the head is no longer to be
      // trusted.
      let wanted = bit < 96 ? "foreign " : bit < 256 ? "foreign content" : "ours content"
      #expect(decode(flipped) == wanted)
    }
  }

  @Test func everyCutIsSeen() {
    let body = bodies.encode(message, bytes: 100)
    for count in 0..<100 {
      let wanted = count < 12 ? "foreign " : count < 32 ? "foreign length" : "ours length"
      #expect(decode(Array(body[..<count])) == wanted)
    }
  }

  @Test func whatIsGluedToABodyIsSeen() {
    let body = bodies.encode(message, bytes: 100)
    #expect(decode(body + [0]) == "ours length")
    #expect(decode(body + body) == "ours length")
    #expect(decode([0] + body) == "foreign ")
  }

  @Test func swappedBytesOfTheFillerAreSeen() {
    let other = bodies.encode(MessageID(client: ClientID(7), sequence: 123_457), bytes: 100)
    let body = bodies.encode(message, bytes: 100)
    #expect(decode(Array(body[..<32] + other[32...])) == "ours content")
  }
}
