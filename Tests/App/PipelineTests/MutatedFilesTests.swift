import Environment
import Foundation
import Glibc
import HistoryFormats
import Judging
import Linearizability
import MemoryHistories
import Operations
import Store
import TestNeeds
import Testing
import TestSupport

@testable import RunFiles

/// Files of all formats with something changed in them: each gets a verdict or a refusal, and
/// nothing worse. `STOAT_MUTATED_FILES` says how many of each format there are.
@Suite struct MutatedFilesTests {
  let scratch: ScratchDirectory
  let count: UInt64

  init() throws {
    scratch = try ScratchDirectory()
    count = getenv("STOAT_MUTATED_FILES").flatMap { UInt64(String(cString: $0)) } ?? 150
  }

  /// Changes the bytes again and again; `judge` answers, or throws what `refuses` knows. How many
  /// were refused.
  @discardableResult
  func expectAnswers(
    _ name: String, _ bytes: [UInt8],
    refuses: (any Error) -> Bool = { $0 is StoreError || $0 is GeneralHistoryFailure },
    _ judge: (String) throws -> Void
  ) throws -> Int {
    let path = "\(scratch.path)/\(name)"
    var mutator = ByteMutator(seed: 18, stream: UInt64(name.utf8.count))
    var refused = 0
    for number in 0..<count {
      let changed = mutator.mutated(bytes)
      try Data(changed).write(to: URL(filePath: path))
      do {
        try judge(path)
      } catch  where refuses(error) {
        refused += 1
      } catch {
        Issue.record("\(name) \(number): \(error)")
      }
    }
    #expect(refused > 0 && refused <= Int(count))
    return refused
  }

  private func judgeQueue(_ path: String) throws {
    _ = try HistoryCheck(ofHistory: path).judged()
  }

  private func judgeThing(_ model: ModelName) -> (String) throws -> Void {
    { path in
      let check = GeneralHistoryCheck(
        model: model, timeLimit: .milliseconds(500), maximumBytes: 1 << 24)
      _ = try check.line(about: path)
    }
  }

  // MARK: - Formats

  private static let queue = (0..<12).flatMap { number in
    [
      (0, "invoke", "enqueue", "\(number)"), (1, "invoke", "dequeue", "nil"),
      (0, "ok", "enqueue", "\(number)"), (1, "ok", "dequeue", "\(number)"),
    ].enumerated().map { place, line in
      "{:index \(number * 4 + place), :time \(number * 400 + place), :process \(line.0), "
        + ":type :\(line.1), :f :\(line.2), :value \(line.3)}\n"
    }
  }.joined()

  @Test(.needs(.time, gate: .extended)) func historiesOfQueuesInEDN() throws {
    try expectAnswers("queue.edn", Array(Self.queue.utf8), judgeQueue)
  }

  @Test(.needs(.time, gate: .extended)) func historiesOfOurOwn() throws {
    let imported = try JepsenImport(JepsenHistory(parsing: Array(Self.queue.utf8)), name: "q")
    try expectAnswers("history.stoat", imported.history.encoded(), judgeQueue)
    let edn = try imported.history.jepsen(of: QueueID(0)).bytes
    try expectAnswers("copy.edn", edn, judgeQueue)
    let source = "\(scratch.path)/source"
    try Data(imported.history.encoded()).write(to: URL(filePath: source))
    _ = try HistoryFile.export(try HistoryFile.open(source), toLines: source + ".jsonl")
    let lines = [UInt8](try Data(contentsOf: URL(filePath: source + ".jsonl")))
    try expectAnswers("history.jsonl", lines, judgeQueue)
  }

  private static func calls(_ line: (Int, String, String, String) -> String) -> [UInt8] {
    let lines = (0..<20).flatMap { number in
      let (function, value) = number % 2 == 0 ? ("write", "\(number)") : ("read", "\(number - 1)")
      return [
        line(number % 3, "invoke", function, number % 2 == 0 ? value : "nil"),
        line(number % 3, "ok", function, value),
      ]
    }
    return Array(lines.joined(separator: "\n").utf8) + [0x0A]
  }

  @Test func historiesOfRegisters() throws {
    let edn = Self.calls { "{:process \($0), :type :\($1), :f :\($2), :value \($3)}" }
    try expectAnswers("register.edn", edn, judgeThing(.casRegister))
    let log = Self.calls { "INFO  jepsen.util - \($0)\t:\($1)\t:\($2)\t\($3)" }
    try expectAnswers("register.log", log, judgeThing(.casRegister))
  }

  @Test func historiesOfStores() throws {
    let names = ["write": "put", "read": "get"]
    let store = Self.calls { process, type, function, value in
      "{:process \(process), :type :\(type), :f :\(names[function] ?? ""), :key \"k\", "
        + ":value \(value == "nil" ? value : "\"\(value)\"")}"
    }
    try expectAnswers("store.txt", store, judgeThing(.kv))
  }

  @Test func packedHistories() throws {
    // A block that is not packed, with a wrong check sum: what is changed is found before that too.
    let text = Array(Self.queue.utf8.prefix(4000))
    let length = [UInt8(text.count & 255), UInt8(text.count >> 8)]
    let packed =
      [0x1F, 0x8B, 8, 0, 0, 0, 0, 0, 0, 3, 1] + length + length.map { ~$0 } + text
      + [0, 0, 0, 0] + length + [0, 0]
    try expectAnswers("packed.gz", packed, judgeQueue)
  }
}
