import Testing

@testable import Linearizability

/// The causes that counterexamples name.
@Suite struct CounterexampleCauseTests {
  /// Sequential calls such as `0 ok write 1`, so call n is on lines 2n-1 and 2n.
  struct Case: Sendable {
    var model: ModelName
    var calls: [String]
    /// A part of each expected sentence, in order.
    var causes: [String]

    init(_ model: ModelName, _ calls: [String], _ causes: [String]) {
      self.model = model
      self.calls = calls
      self.causes = causes
    }
  }

  private static let registers: [Case] = [
    Case(
      .register, ["0 ok write 1", "1 fail write 638", "2 ok read 638"],
      [
        "only write of 638, write 638 by process 1 on lines 3-4, ended with :fail",
        "held 1, set by write 1 by process 0 on lines 1-2",
      ]),
    Case(
      .register, ["0 fail write 5", "1 fail write 5", "2 ok read 5"],
      ["All 2 writes of 5 failed", "nil, its initial value"]),
    Case(
      .register, ["0 ok write 1", "1 ok write 2", "2 ok read 1"],
      ["on lines 1-2, had been overwritten by write 2", "set by write 2 by process 1"]),
    Case(
      .register, ["0 ok write 1", "1 ok write 2", "0 fail write 1", "2 ok read 1"],
      ["overwritten by write 2", "on lines 5-6, ended with :fail", "held 2"]),
    Case(
      .register, ["0 ok write 1", "1 ok read nil"],
      ["initial value nil had been overwritten by write 1", "held 1"]),
    Case(.register, ["0 ok write 1", "1 ok read 9"], ["no successful write of 9", "held 1"]),
    Case(
      .register, ["0 ok read 9", "1 ok write 9"],
      ["on lines 3-4, was invoked only afterwards", "its initial value"]),
    Case(
      .casRegister, ["0 ok write 1", "1 ok cas [1 2]", "2 ok cas [1 3]"],
      ["overwritten by cas 1 2 by process 1", "held 2, set by cas 1 2 by process 1 on lines 3-4"]),
  ]

  private static let locks: [Case] = [
    Case(
      .mutex, ["0 ok acquire", "1 ok acquire", "0 ok release"],
      ["Process 0 held the lock: it acquired it on lines 1-2 and released it only on lines 5-6"]),
    Case(
      .mutex, ["0 ok acquire", "0 fail release", "1 ok acquire"],
      ["Process 0 held the lock", "on lines 3-4, ended with :fail"]),
    Case(
      .mutex, ["0 ok acquire", "0 ok release", "1 fail acquire", "1 ok release"],
      ["release by process 0 on lines 3-4", "on lines 5-6, ended with :fail"]),
    Case(
      .ownerMutex, ["0 ok acquire", "1 ok release"],
      ["Process 1 did not hold the lock", "Process 0 held the lock"]),
    Case(.ownerMutex, ["0 ok acquire", "0 ok acquire"], ["Process 0 held", "not reentrant"]),
  ]

  private static let collections: [Case] = [
    Case(
      .set, ["0 ok add 1", "1 fail add 2", "2 ok read #{2}"],
      ["on lines 3-4, ended with :fail", "lacks 1, although add 1 by process 0 on lines 1-2"]),
    Case(
      .set, ["0 info add 1", "1 ok read #{1}", "2 ok read #{}"],
      ["lacks 1, although an earlier read by process 1 on lines 3-4"]),
    Case(
      .fifo, ["0 ok enqueue 1", "0 ok enqueue 2", "1 ok dequeue 2"],
      ["was 1, from enqueue 1 by process 0 on lines 1-2"]),
    Case(
      .fifo, ["0 ok enqueue 1", "1 ok dequeue 1", "2 ok dequeue 1"],
      ["already been returned by dequeue by process 1 on lines 3-4"]),
    Case(.fifo, ["0 fail enqueue 1", "1 ok dequeue 1"], ["on lines 1-2, ended with :fail"]),
  ]

  @Test(arguments: registers + locks + collections) func theCauseIsNamed(example: Case) throws {
    let lines = example.calls.flatMap { (call: String) -> [String] in
      var words = call.split(separator: " ", maxSplits: 3).map(String.init)
      words[1] = "invoke"
      if words[2] == "read" || words[2] == "dequeue" { words.removeLast() }
      return [words.joined(separator: " "), call]
    }
    let report = try #require(try GeneralCheck.run(example.model, RecordedText.edn(lines)).report)
    try #require(report.causes.count == example.causes.count, "\(report.causes)")
    for (cause, part) in zip(report.causes, example.causes) {
      #expect(cause.contains(part))
    }
  }

  @Test func onlyUpdatesOfTheFailingKeyAreNamed() throws {
    let lines = [
      #"0 invoke put a "x""#, #"0 ok put a "x""#,
      #"1 invoke append a "y""#, #"1 fail append a "y""#,
      #"0 invoke put b "z""#, #"0 ok put b "z""#,
      "2 invoke get a nil", #"2 ok get a "xy""#,
    ]
    let report = try #require(try GeneralCheck.run(.kv, RecordedText.store(lines)).report)
    try #require(report.causes.count == 2, "\(report.causes)")
    #expect(report.causes[0].contains("on lines 3-4, ended with :fail"))
    #expect(report.causes[1].hasSuffix("by process 0 on lines 1-2."))
  }
}
