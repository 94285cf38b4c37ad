import HistoryFormats
import TestNeeds
import Testing

@testable import Linearizability

/// Files that are histories, and files that are none.
@Suite struct GeneralHistoryTests {
  private static let good = [
    "0 invoke write 1", "0 ok write 1", "1 invoke read nil", "1 ok read 1",
  ]

  @Test func theFormatIsSeenFromTheContent() throws {
    #expect(try GeneralHistory(parsing: RecordedText.edn(Self.good)).syntax == .edn)
    #expect(try GeneralHistory(parsing: RecordedText.log(Self.good)).syntax == .oldLog)
    let store = RecordedText.store(["0 invoke put k \"v\""])
    #expect(try GeneralHistory(parsing: store).calls.first?.key != nil)
    let collection = Array("; a comment\n\n [".utf8) + RecordedText.edn(Self.good) + [0x5D]
    #expect(try GeneralHistory(parsing: collection).syntax == .edn)
  }

  @Test func allFormatsSayTheSame() throws {
    let calls = try GeneralHistory(parsing: RecordedText.edn(Self.good)).calls
    #expect(try GeneralHistory(parsing: RecordedText.log(Self.good)).calls == calls)
    #expect(calls.map(\.from) == [0, 2] && calls.map(\.to) == [1, 3])
  }

  @Test func otherLoggersAndTheNemesisAreLeftOut() throws {
    var text = Array("INFO  jepsen.core - Everything is fine\n".utf8)
    text += RecordedText.log([":nemesis info start"] + Self.good)
    #expect(try GeneralHistory(parsing: text).calls.count == 2)
    let edn = RecordedText.edn([":nemesis info start"] + Self.good)
    #expect(try GeneralHistory(parsing: edn).calls.count == 2)
  }

  /// The error is the one that a check of the bytes throws, with its line.
  private func error(_ model: ModelName, _ bytes: [UInt8]) -> GeneralHistoryError? {
    do {
      _ = try GeneralCheck.run(model, bytes)
      return nil
    } catch {
      return error as? GeneralHistoryError
    }
  }

  /// Neither takes much more memory than the file has, nor a message as long as it.
  @Test(.needs(.time, gate: .extended)) func endlessLinesAreRefused() {
    let start = Array("INFO  jepsen.util - 0 :invoke :read nil\n".utf8)
    let blank = start + Array(repeating: 0x0A, count: 3_000_000)
    #expect(error(.register, blank) == nil)
    let long = start + Array(repeating: UInt8(ascii: "a"), count: (1 << 20) + 1)
    #expect(
      error(.register, long)
        == GeneralHistoryError(line: 2, .syntax("this line is longer than 1048576 bytes")))
    let value = "\"" + String(repeating: "v", count: 100_000) + "\""
    let named = error(.fifo, RecordedText.edn(["0 invoke enqueue \(value)", "0 ok enqueue 1"]))
    #expect((named?.description.count ?? .max) < 300)
  }

  @Test func stoatsOwnHistoriesAreRefused() {
    let history = Array("{\"stoat\":\"history\",\"version\":1}\n".utf8)
    let problem =
      "column 9: this is a Stoat history in JSON; check it as JSONL without --checker general"
    #expect(error(.register, history) == GeneralHistoryError(line: 1, .syntax(problem)))
  }

  @Test func emptyFilesAreRefused() {
    #expect(error(.register, []) == GeneralHistoryError(line: 1, .empty))
    #expect(error(.register, Array("\n \n; nothing\n".utf8))?.problem == .empty)
    #expect(error(.register, Array("[]".utf8))?.problem == .empty)
  }

  /// It is whole, and says nothing.
  @Test func tooLittleIsUnknown() throws {
    let one = Array(Self.good.prefix(2))
    for bytes in [RecordedText.edn(one), RecordedText.log(one)] {
      #expect(try GeneralCheck.run(.register, bytes).verdict == .unknown(.oneOperation))
    }
    let open = ["0 invoke write 1", "1 invoke read", "1 fail read"]
    for lines in [open, Array(open.prefix(2)), [":nemesis info start"]] {
      #expect(
        try GeneralCheck.run(.register, RecordedText.edn(lines)).verdict
          == .unknown(.nothingReturned))
    }
    // But what cannot be is wrong, all alone as well.
    let alone = ["0 invoke read", "0 ok read 5"]
    #expect(try GeneralCheck.run(.register, RecordedText.edn(alone)).report != nil)
  }

  /// What succeeded is said, and where nothing that matters did nothing was put to the test.
  @Test func whereNoWriteSucceededNothingWasTested() throws {
    let reads = ["0 invoke read", "0 ok read nil", "0 invoke read", "0 ok read nil"]
    let failed = reads + ["1 invoke write 1", "1 fail write 1"]
    let outcome = try GeneralCheck.run(.register, RecordedText.edn(failed))
    #expect(outcome.verdict == .unknown(.nothingChanged))
    #expect(outcome.functions.text == "2 reads, 0 writes succeeded; 1 write failed")
    let doubt = try GeneralCheck.run(
      .register, RecordedText.edn(["1 invoke write 1", "1 info write 1"] + reads))
    #expect(doubt.verdict == .unknown(.nothingObserved))
    #expect(doubt.functions.text == "0 writes, 2 reads succeeded; 1 write indeterminate")
  }

  @Test(arguments: [
    (
      ["0 ok write 1"], 1,
      GeneralHistoryError.Problem.endWithoutInvoke(process: 0, function: "write")
    ),
    (["0 invoke write 1", "0 invoke write 1"], 2, .invokeWhileOpen(process: 0)),
    (["0 invoke write 1", "0 ok read 1"], 2, .endWithoutInvoke(process: 0, function: "read")),
    (["0 invoke write 1", "0 info write 1", "0 invoke write 1"], 3, .retired(process: 0)),
    (["0 invoke write 1", "0 info write 1", "0 ok write 1"], 3, .retired(process: 0)),
    (
      good + ["2 invoke write 1", "2 ok write 2"], 6,
      .otherArguments(process: 2, function: "write")
    ),
    (
      good + ["2 invoke cas [1 2]", "2 fail cas [1 2]"], 5,
      .unknownFunction("cas", model: .register)
    ),
    (good + ["2 invoke write {:a 1}"], 5, .unfitValue("{:a 1}", function: "write")),
    (
      good + ["2 invoke write [1 2]", "2 fail write [1 2]"], 5,
      .unfitValue("[1 2]", function: "write")
    ),
    (good + ["2 invoke read", "2 ok read [1 2]"], 6, .unfitValue("[1 2]", function: "read")),
  ]) func brokenCallsAreRefused(
    lines: [String], line: Int, problem: GeneralHistoryError.Problem
  ) {
    for bytes in [RecordedText.edn(lines), RecordedText.log(lines)] {
      guard let error = error(.register, bytes) else {
        Issue.record("\(lines) is judged")
        continue
      }
      #expect(error.line == line)
      #expect(
        error.problem == problem || "\(error)".contains("[1 2]"), "\(error)")
    }
  }

  @Test(arguments: ModelName.allCases) func otherFunctionsAreRefused(model: ModelName) {
    let lines = ["0 invoke drain", "0 ok drain [1 2]", "1 invoke drain", "1 ok drain []"]
    #expect(
      error(model, RecordedText.edn(lines))
        == GeneralHistoryError(line: 1, .unknownFunction("drain", model: model)))
  }

  @Test(arguments: [
    ("{:process 0 :type :ok :f :get :key \"a\"}", "process 0 completes :get without invoking it"),
    ("{:type :invoke, :key \"a\"}", "an operation has no :process"),
    (
      "{:process 0, :type :invoke, :f :get, :key \"a\", :value \"b",
      "the file ends inside a string"
    ),
    ("{:process 0, :type :invoke, :f :get, :key \"a\", :value", "the file ends inside a form"),
    (
      "{:process 0, :type :go, :f :get, :key \"a\", :value nil}",
      ":type is not :invoke, :ok, :fail or :info"
    ),
    (
      "{:process x, :type :invoke, :f :get, :key \"a\", :value nil}",
      ":process is not an integer or :nemesis"
    ),
    (
      "{:process 0, :process 0, :f :get, :key \"a\", :value nil}",
      "an operation has :process twice"
    ),
    (
      "{:process 0, :type :invoke, :f :get, :key \"a\", :value nil} 7",
      "column 60: `7` is not allowed in a history"
    ),
    ("7 {:key 1}", "column 1: `7` is not allowed in a history"),
  ]) func brokenStoresAreRefused(text: String, message: String) {
    for count in 0...1 {
      let before = count == 0 ? [] : RecordedText.store(["3 invoke get k nil"])
      let refusal = error(.kv, before + Array(text.utf8))
      let description: String = refusal?.description ?? ""
      #expect(refusal?.line == count + 1)
      #expect(description.contains(message), "\(description)")
    }
  }

  @Test(arguments: ["x 1", "0 :invoke", "0 :go :read nil", "0 :invoke read nil", "0 :ok :cas [1 2"])
  func brokenLogsAreRefused(rest: String) {
    let text = RecordedText.log(Self.good) + Array("INFO jepsen.util - \(rest)\n".utf8)
    #expect(error(.casRegister, text)?.line == 5)
  }

  /// Whatever is missing at the end of a file, it is not taken for the end of the history, unless
  /// what is left is whole lines.
  @Test func cutFilesAreRefusedOrWhole() throws {
    let store = [
      "0 invoke put k \"v\"", "0 ok put k \"v\"", "0 invoke get k nil", "0 ok get k \"v\"",
    ]
    let files: [(ModelName, [UInt8], Bool)] = [
      (.register, [0x5B] + RecordedText.edn(Self.good) + [0x5D], true),
      (.register, RecordedText.edn(Self.good), false),
      (.register, RecordedText.log(Self.good), false), (.kv, RecordedText.store(store), false),
    ]
    for (model, bytes, isCollection) in files {
      #expect(try GeneralCheck.run(model, bytes).verdict == .linearizable)
      for count in 0..<(bytes.count - 1) {
        let cut = Array(bytes.prefix(count))
        let isWhole = !isCollection && (cut.last == 0x0A || cut.last == UInt8(ascii: "}"))
        if let error = error(model, cut) {
          #expect(error.line >= 1 && error.line <= 5)
        } else {
          #expect(isWhole, "\(String(decoding: cut, as: UTF8.self))")
        }
      }
    }
  }

  @Test(.needs(.time, gate: .extended)) func garbageIsRefused() {
    var state: UInt64 = 1
    for count in 1...300 {
      let bytes = (0..<count).map { _ in
        state = state &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
        return UInt8(truncatingIfNeeded: state >> 56)
      }
      #expect(error(.register, bytes) != nil)
      for start in ["[", "{:key ", "INFO jepsen.util - 0 :invoke "] {
        #expect(error(.kv, Array(start.utf8) + bytes) != nil)
      }
    }
    let text = RecordedText.log(Self.good)
    #expect(error(.register, text + [0xFF, 0x0A])?.line == 5)
  }
}
