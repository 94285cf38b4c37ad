import Testing

@testable import Linearizability

/// Forms of a history that the general checker must not misread.
@Suite struct QueueFormTests {
  @Test(arguments: ["ok dequeue [1 2]", "ok dequeue []", "ok dequeue #{1}", "info dequeue (1 2)"])
  func batchDequeuesAreRefused(completion: String) {
    let lines = ["0 invoke enqueue 1", "0 ok enqueue 1", "1 invoke dequeue", "1 \(completion)"]
    #expect(throws: GeneralHistoryError(line: 4, .batchDequeue)) {
      try GeneralCheck.run(.fifo, RecordedText.edn(lines))
    }
  }

  @Test func aStringMayBeginWithACombiningMark() throws {
    let text = "\"\u{301} x\""
    let lines = ["invoke put", "ok put", "invoke get", "ok get"].map { step in
      let words = step.split(separator: " ")
      return "{:process 0, :type :\(words[0]), :f :\(words[1]), :key \"k\", :value \(text)}\n"
    }
    let outcome = try GeneralCheck.run(.kv, Array(lines.joined().utf8))
    #expect(outcome.verdict == .linearizable)
  }
}
