import Checkers
import Harness
import Operations
import Testing

/// Two replicas differ at index 3, and then remove other messages for the same acks.
@Suite struct TraceSignsTests {
  /// `lines` have an action, a command digest, the removed indexes and a subject.
  private static func trace(_ lines: [(String, Int, String, String)]) -> [UInt8] {
    let entries = zip(1..., lines).map { index, line in
      "\(line.0)\t0\t\(index)\t1\t1\t\(line.1)\t0\t\(line.2)\t\(line.3)"
    }
    let numbered = (["queue\t0\t/\tq"] + entries + ["end"]).enumerated().map { "\($0)\t\($1)\n" }
    return Array(("stoat-trace\t2\n" + numbered.joined()).utf8)
  }

  private func signs() throws -> TraceSigns {
    let traces = ReplicaTraces(of: [NodeID(1), NodeID(2)]) { node in
      // The consumer is on n1.
      let isLocal = node == NodeID(1)
      let ack = "{settle,{<<\"c\">>,<\(isLocal ? 0 : 9).5.0>},[1]}"
      return Self.trace([
        ("enqueue", 1, "", "1"), ("other", 2, "", ack),
        isLocal ? ("enqueue", 3, "1", "2") : ("enqueue", 4, "1", "3"), ("enqueue", 5, "", "4"),
        ("enqueue", 6, "", "5"), ("other", 7, "", ack), ("other", 8, isLocal ? "4" : "5", "{noop}"),
      ])
    }
    return try #require(TraceSigns.all(in: traces, of: ["q"])["q"])
  }

  @Test(
    arguments: [
      (1, false, true), (3, true, false), (4, true, true), (5, true, false), (9, false, false),
    ] as [(UInt64, Bool, Bool)])
  func aDivergenceConcernsOnlySomeMessages(message: UInt64, isDisputed: Bool, isReceived: Bool)
    throws
  {
    let (signs, id) = (try signs(), MessageID(rawValue: message))
    #expect(signs.hasDivergentCommands && !signs.divergesAtFailure)
    #expect(signs.disputes(id) == isDisputed && signs.isSettledLocally(id) == isReceived)
  }

  /// An ack removed message 1, and message 9 was never enqueued.
  @Test func onlyTheAllowedKindOfRemovalIsNoLoss() throws {
    let signs = try signs()
    let lacks = [TraceSigns.Removals.drops, .acks, .deletes].map { allowed in
      [1, 9].map { !signs.gone(among: [MessageID(rawValue: $0)], allowing: allowed).isEmpty }
    }
    #expect(lacks == [[true, true], [false, true], [true, false]])
  }

  /// One ack removes messages 1 and 2, both of which were delivered.
  @Test(arguments: [("[0]", false), ("[0,1]", true)])
  func anAckRemovesOnlyAsManyAsItNames(ids: String, areAcked: Bool) throws {
    let traces = ReplicaTraces(of: [NodeID(1)]) { _ in
      Self.trace([
        ("enqueue", 1, "", "1"), ("enqueue", 2, "", "2"), ("other", 3, "", "{settle,7,\(ids)}"),
        ("other", 4, "1,2", "{noop}"),
      ])
    }
    let signs = try #require(TraceSigns.all(in: traces, of: ["q"])["q"])
    let id = MessageID(rawValue: 2)
    #expect(signs.gone(among: [id], allowing: .drops) == (areAcked ? [id] : []))
    #expect(signs.gone(among: [id]) == [id])
  }

  /// Both replicas removed message 1 before they diverged, and neither has message 9.
  @Test(arguments: [(1, true), (3, false), (4, false), (5, false), (9, true)] as [(UInt64, Bool)])
  func aDivergenceDoesNotExplainWhatAllReplicasLack(message: UInt64, isGone: Bool) throws {
    let (signs, id) = (try signs(), MessageID(rawValue: message))
    #expect(signs.gone(among: [id]) == (isGone ? [id] : []))
    #expect(signs.outlastsAgreement(id) == !isGone)
  }
}
