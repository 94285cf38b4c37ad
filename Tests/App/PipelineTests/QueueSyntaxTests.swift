import Harness
import Judging
import Store
import TestNeeds
import TestSupport
import Testing

@testable import RunFiles

/// The same queue history, which loses a value, in each syntax and with its own operation names.
@Suite struct QueueSyntaxTests {
  private static let operations: [(type: String, function: String, value: String)] = [
    ("invoke", "publish", "1"), ("ok", "publish", "1"), ("invoke", "publish", "2"),
    ("ok", "publish", "2"), ("invoke", "read", "[]"), ("ok", "read", "[1]"),
  ]

  private static func text(in syntax: String) -> String {
    let lines = operations.map { type, function, value -> String in
      switch syntax {
      case "edn": "{:process 0, :type :\(type), :f :\(function), :value \(value)}"
      case "txt": "0\t:\(type)\t:\(function)\t\(value)"
      default: "{\"process\":0,\"type\":\"\(type)\",\"f\":\"\(function)\",\"value\":\(value)}"
      }
    }
    return syntax == "json" ? "[\(lines.joined(separator: ",\n"))]" : lines.joined(separator: "\n")
  }

  @Test(.needs(.time), arguments: ["edn", "txt", "json", "jsonl"])
  func renamedOperationsAreChecked(syntax: String) throws {
    let scratch = try ScratchDirectory()
    let path = try scratch.write("history.\(syntax)", Self.text(in: syntax))
    #expect(throws: StoreError.self) { try HistoryCheck(ofHistory: path) }
    let names = ["publish": "enqueue", "read": "drain"]
    let choices = try CheckerSuite.choices(named: ["ledger"])
    let judged = try HistoryCheck(ofHistory: path, functionNames: names).judged(for: choices)
    let line = judged.line(about: path, of: try #require(choices.first))
    #expect(line.verdict == .invalid)
    #expect(line.message == "2")
  }
}
