import AMQP
import AMQPServer
import Environment
import Testing

/// A client that nobody here wrote gets, octet by octet, answers that it is known to understand.
@Suite struct PikaTests {
  private static func octets(_ digits: String) throws -> [UInt8] {
    var octets: [UInt8] = []
    var rest = digits[...]
    while !rest.isEmpty {
      octets.append(try #require(UInt8(rest.prefix(2), radix: 16)))
      rest = rest.dropFirst(2)
    }
    return octets
  }

  @Test func everyAnswerIsAsPikaWritesIt() throws {
    var bench = ServerBench()
    for step in PikaConversation.steps {
      bench.feed(try Self.octets(step.sent))
      let given = bench.takeOutput()
      let expected = try Self.octets(step.given)
      #expect(given == expected, "\(step.name)")
    }
    #expect(bench.server.isClosed && bench.closes == 1)
  }
}
