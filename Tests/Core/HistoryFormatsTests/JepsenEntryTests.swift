import Environment
import MemoryHistories
import TestNeeds
import Testing

@testable import HistoryFormats

/// The entry reader gives the same entries for every syntax, and errors that name the cause.
@Suite struct JepsenEntryTests {
  private func read(_ text: String) throws -> JepsenEntries {
    try JepsenEntries(parsing: Array(text.utf8))
  }

  private func failure(_ bytes: [UInt8]) -> JepsenError? {
    guard case .failure(let error) = JepsenSamples.read(bytes) else { return nil }
    return error
  }

  @Test(arguments: JepsenSamples.all.indices)
  func everySyntaxGivesTheSameEntries(sample: Int) throws {
    let (syntax, text) = JepsenSamples.all[sample]
    var variants = [text, "\u{FEFF}" + text, "\n\n" + text, text.replacing("\n", with: "\r\n")]
    if syntax != .oldLog { variants.append(String(text.dropLast())) }
    for variant in variants {
      #expect(JepsenSyntax.detect(Array(variant.utf8)) == syntax)
      #expect(JepsenSamples.summary(try read(variant)) == JepsenSamples.expected)
    }
  }

  @Test(.needs(.time, gate: .extended), arguments: JepsenSamples.all.indices)
  func chunksMayEndAnywhere(sample: Int) throws {
    let bytes = Array(JepsenSamples.all[sample].text.utf8)
    let whole = try JepsenEntries(parsing: bytes)
    // The first 64 bytes decide the syntax.
    for split in 64..<bytes.count {
      let parts = try JepsenSamples.read(bytes, splitAt: split).get()
      #expect(parts.entries == whole.entries, "split at \(split)")
    }
  }

  @Test func longFilesKeepTheirLinesAndTexts() throws {
    let count = 20_000
    let text = (0..<count).map { "\($0)\t:invoke\t:write\t\"v\($0 % 5_000)\"\n" }.joined()
    let history = try read(text)
    #expect(history.entries.map { Int($0.line) } == Array(1...count))
    #expect(history.terms.textCount == JepsenFunction.named.count + 5_000)
    #expect(history.entries[19_999].value == history.entries[4_999].value)
    #expect(history.terms.edn(history.entries[19_999].value) == "\"v4999\"")
  }

  @Test(arguments: [
    "true", "1.5", "1/2", "2.5M", ":a/b", "symbol", "\\a", "\"\"", "##NaN", "#uuid \"1\"",
    "9223372036854775808", "{:a 1}", "#{1 :b}", "[[] [nil]]",
  ])
  func anyFormIsAValue(form: String) throws {
    for text in ["{:process 0 :type :ok :f :read :value \(form)}", "0 :ok :read \(form)\n"] {
      let history = try read(text)
      #expect(history.entries.map { history.terms.edn($0.value) } == [form])
    }
  }

  @Test func integersOfEveryLengthAreRead() throws {
    let digits = "9182736450918273645"
    for length in 1...digits.count {
      for sign in ["", "-"] {
        let number = try #require(Int64(sign + String(digits.prefix(length))))
        #expect(try read("0 :ok :read \(number)\n").entries.map(\.value) == [.integer(number)])
      }
    }
  }

  @Test(arguments: [
    #"{:process 3, :type :fail, :f :get, :key "a\n😀", :index 4, :time 9, :error "no"}"#,
    #"{"process":3,"type":"fail","f":"get","key":"a\n\ud83d\ude00","index":4,"time":9,"#
      + #""error":"no"}"#,
  ])
  func everyFieldIsRead(text: String) throws {
    let history = try read(text)
    let entry = try #require(history.entries.first)
    #expect(entry.process == .client(3) && entry.type == .fail && entry.knownFunction == .other)
    #expect(entry.index == 4 && entry.time == 9 && entry.value == JepsenTerm.none)
    #expect(history.terms.string(try #require(entry.key)) == "a\n😀")
    #expect(history.terms.string(try #require(entry.error)) == "no")
  }

  @Test(arguments: ["", " \n", "hello world\n", "{\"stoat\": \"history\"}\n", "{\"at\":1}\n"])
  func otherFilesAreNotDetected(text: String) {
    #expect(JepsenSyntax.detect(Array(text.utf8)) == nil)
  }

  /// The events after the header have a key of Jepsen's. 5,000 clients exceed what is looked at.
  @Test(arguments: [1, 5_000], ["clients", "queues", "plan"])
  func aHeaderOfStoatIsNotDetectedInAnyKeyOrder(count: Int, first: String) {
    let items = String(repeating: #"{"f":"}\"\\","process":0},"#, count: count)
    let text = #"{"\#(first)":[\#(items){}],"stoat":"history"}"# + "\n{\"process\":0}\n"
    #expect(JepsenSyntax.detect(Array(text.utf8)) == nil)
  }

  @Test(arguments: [#"{"value":{"stoat":1},"process":0}"#, #"{"queues":[],"f":"stoat"}"#])
  func anOperationMayMentionStoat(text: String) {
    #expect(JepsenSyntax.detect(Array(text.utf8)) == .json)
  }

  private static let wrong: [(text: String, line: Int, problem: String)] = [
    ("hello", 1, "unknown format"),
    ("JEPSEN\0\0\0\u{1}", 1, "history.edn"),
    ("{\"stoat\":\"history\"}", 1, "a Stoat history"),
    ("[{\"process\":0,\n\"type\":\"done\"}]", 2, "\"type\" is not"),
    ("{\"process\":0 \"f\":\"read\"}", 1, "expected `,` or `}`"),
    ("{\"process\":0,\"process\":1}", 1, "\"process\" twice"),
    ("{\"process\":0,\"value\":nil}", 1, "not allowed in a JSON value"),
    ("[{\"process\":0", 1, "the file ends inside"),
    ("{\"value\":" + String(repeating: "[", count: 1_000), 1, "nested more than 64 deep"),
    ("0 :ok :read 1\nsomething else\n", 2, "expected a process"),
    ("0 :done :read 1\n", 1, "the type is not"),
    ("0 :ok :read\n", 1, "the line ends before the value"),
    ("0 :ok :read [1\n2]\n", 1, "the line ends inside a collection"),
    ("0 :ok :read 1]\n", 1, "`]` is not allowed"),
    ("INFO jepsen.util - 0 :ok :read 1", 1, "the file ends inside this line"),
    ("INFO [2024-01-05 10:00:00,000] main - jepsen.core Done\n", 1, "no operations"),
  ]

  @Test(arguments: wrong.indices)
  func errorsNameTheCause(index: Int) throws {
    let (text, line, problem) = Self.wrong[index]
    let error = try #require(failure(Array(text.utf8)))
    #expect(error.line == line && error.text.contains(problem), "\(error)")
  }

  @Test func otherEncodingsAreNamed() {
    #expect(failure([0xFF, 0xFE, 0x7B, 0])?.text.contains("UTF-16") == true)
    let latin1: [UInt8] = Array("0 :ok :read \"".utf8) + [0xFC, 0x22, 0x0A]
    #expect(failure(latin1)?.text.contains("not UTF-8") == true)
  }

  /// A mutated file gives entries or an error on one of its lines, wherever a chunk ends.
  @Test(.needs(.time, gate: .extended), arguments: JepsenSamples.all.indices)
  func mutationsAreSurvived(sample: Int) {
    var draws = SeededGenerator(seed: UInt64(sample))
    let original = Array(JepsenSamples.all[sample].text.utf8)
    let rounds = 1_000
    var errors = 0
    for _ in 0..<rounds {
      var tail = Array(original.dropFirst(64))
      for _ in 0...draws.index(of: 3) where !tail.isEmpty { Self.mutate(&tail, &draws) }
      let bytes = Array(original.prefix(64)) + tail
      let whole = JepsenSamples.read(bytes)
      let parts = JepsenSamples.read(bytes, splitAt: 64 + draws.index(of: tail.count + 1))
      #expect(whole.map { JepsenSamples.summary($0) } == parts.map { JepsenSamples.summary($0) })
      guard case .failure(let error) = whole else { continue }
      errors += 1
      let lineCount = bytes.count(where: { $0 == 0x0A }) + 1
      #expect(error.line >= 1 && error.line <= lineCount)
    }
    #expect(errors > rounds / 20 && errors < rounds)
  }

  private static func mutate(_ bytes: inout [UInt8], _ draws: inout SeededGenerator) {
    let punctuation = Array("{}[]()\"\\#_:;, \t\n-0".utf8)
    let place = draws.index(of: bytes.count)
    let end = min(bytes.count, place + 1 + draws.index(of: 12))
    switch draws.index(of: 5) {
    case 0: bytes[place] = UInt8(draws.draw(below: 256))
    case 1: bytes.insert(punctuation[draws.index(of: punctuation.count)], at: place)
    case 2: bytes.removeSubrange(place..<end)
    case 3: bytes.insert(contentsOf: Array(bytes[place..<end]), at: place)
    default: bytes.removeLast(bytes.count - place)
    }
  }
}
