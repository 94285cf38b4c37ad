import Testing

@testable import Linearizability

/// Keys, values, function names and model inference in Jepsen histories.
@Suite struct JepsenMeaningTests {
  /// Sequential operations of one process, from steps such as `read nil > 1` or `write 1`.
  private func history(_ steps: [String]) throws -> GeneralHistory {
    let lines = steps.flatMap { step -> [String] in
      let sides = step.split(separator: " > ").map { String($0) }
      let function = step.prefix { $0 != " " }
      let completion = sides.count == 2 ? "\(function) \(sides[1])" : step
      return ["0 invoke \(sides[0])", "0 ok \(completion)"]
    }
    return try GeneralHistory(parsing: RecordedText.edn(lines))
  }

  private func check(
    _ steps: [String], initial: String? = nil, options: GeneralOptions = GeneralOptions()
  ) throws -> GeneralOutcome {
    let parsed = try history(steps)
    let model = try parsed.inferredModel()
    return try GeneralCheck.run(
      model: model, initial: initial.flatMap { InitialState($0, of: model) }, options: options,
      history: parsed, maximumBytes: 1 << 24, isOver: { false })
  }

  private func problem(
    _ steps: [String], keys: KeyMode = .auto
  ) -> GeneralHistoryError.Problem? {
    do {
      _ = try check(steps, options: GeneralOptions(keys: keys))
      return nil
    } catch {
      return (error as? GeneralHistoryError)?.problem
    }
  }

  private static let verdicts: [([String], ModelName, Bool)] = [
    (["write [0 3]", "read [1 nil]", "cas [0 [3 4]]", "read [0 nil] > [0 4]"], .casRegister, true),
    (["write [:a 3]", "read [:b nil] > [:b 3]"], .register, false),
    (["write 1", "cas [1 4]", "read nil > 4"], .casRegister, true),
    (["cas [nil 3]", "read nil > 3"], .casRegister, true),
    (["read nil", "cas [nil 3]", "cas [nil 5]"], .casRegister, false),
    (["cas [7 [nil 3]]", "cas [8 [nil 5]]", "cas [7 [3 4]]"], .casRegister, true),
    (["write 1", "write nil", "read nil"], .register, true),
    (["write \"a\"", "read nil > \"a\""], .register, true),
    (["write \"1\"", "read nil > 1"], .register, false),
    (["write :a", "read nil > \"a\""], .register, false),
    (["write -9223372036854775807", "read nil > -9223372036854775807"], .register, true),
    (["add [1 :x]", "add [2 :y]", "read [1 nil] > [1 #{:x}]"], .set, true),
    (["add 1", "add 2", "read nil > [1 2]"], .set, true),
    (["enqueue :a", "enqueue :b", "dequeue nil > :b"], .fifo, false),
    (["acquire [1 nil]", "acquire [2 nil]", "release [1 nil]"], .mutex, true),
    (["acquire nil", "acquire nil"], .mutex, false),
    (["put [1 5]", "get [2 nil]", "get [1 nil] > [1 5]"], .kv, true),
  ]

  @Test(arguments: verdicts)
  func modelAndVerdict(steps: [String], model: ModelName, isValid: Bool) throws {
    let outcome = try check(steps)
    #expect(outcome.model == model)
    #expect((outcome.verdict == .linearizable) == isValid)
    #expect((outcome.report == nil) == isValid)
  }

  @Test func everyFailingKeyIsNamed() throws {
    let outcome = try check([
      "write [4 :a]", "write [5 :a]", "write [6 :a]", "read [6 nil] > [6 :b]",
      "read [4 nil] > [4 :b]",
    ])
    #expect(outcome.parts == 3 && outcome.invalidKeys == ["4", "6"])
    #expect(outcome.report?.part == "4")
    #expect(outcome.report?.rows.last?.result == ":b")
    #expect(outcome.report?.statesAtReturn == [":a"])
  }

  @Test func ambiguousKeysNeedTheOption() throws {
    let steps = ["write [1 2]", "write [3 4]", "read nil > [1 2]"]
    let keyed = GeneralHistoryError.Example(line: 1, function: "write", value: "[1 2]")
    let plain = GeneralHistoryError.Example(line: 5, function: "read", value: "nil")
    #expect(problem(steps) == .ambiguousKeys(keyed: keyed, plain: plain))
    #expect(try check(steps, options: GeneralOptions(keys: .independent)).verdict == .linearizable)
    #expect(try check(steps, options: GeneralOptions(keys: .single)).report != nil)
  }

  @Test func unfitHistoriesAreRefused() {
    #expect(problem(["write 1"], keys: .independent) == .notTuple("1", function: "write"))
    #expect(problem(["write [1 2]", "read [1 nil] > 2"]) == .notTuple("2", function: "read"))
    #expect(
      problem(["write [1 2]", "read [1 nil] > [3 2]"])
        == .otherArguments(process: 0, function: "read"))
    #expect(
      problem(["enqueue 1", "dequeue nil > :empty"]) == .unfitValue(":empty", function: "dequeue"))
    #expect(problem(["read nil"]) == .severalModels([.register, .set], functions: ["read"]))
    #expect(problem(["write 1", "add 1"]) == .noModel("add", after: ["write"]))
  }

  @Test func aDecisiveReadOfNilIsNoted() throws {
    let steps = ["write 6", "read nil", "read nil > 6"]
    let strict = try check(steps)
    #expect(strict.report != nil && strict.notes.contains { $0.contains("Knossos") })
    #expect(try check(steps, options: GeneralOptions(nilMatchesAny: true)).verdict == .linearizable)
    let stale = try check(["write 6", "read nil", "write 7", "read nil > 6"])
    #expect(stale.report != nil && stale.notes.isEmpty)
  }

  @Test(arguments: ["0", ":a", "\"a\"", "true"])
  func aMissingInitialValueIsNoted(value: String) throws {
    let steps = ["read nil > \(value)", "write 1", "read nil > 1"]
    #expect(try check(steps).notes.contains { $0.contains("starts as \(value);") })
    #expect(try check(steps, initial: value).verdict == .linearizable)
  }

  @Test func functionsAreRenamed() throws {
    let lines = ["0 invoke set 1", "0 ok set 1", "0 invoke last-read", "0 ok last-read 1"]
    let renamed = try GeneralHistory(
      parsing: RecordedText.edn(lines), renaming: ["set": "write", "last-read": "read"])
    #expect(try renamed.inferredModel() == .register)
  }

  @Test func aSingleLineIsNumberedByEntries() throws {
    let lines = ["0 invoke write 1", "0 ok write 1", "0 invoke read", "0 ok read 2"]
    let outcome = try GeneralCheck.run(.register, RecordedText.edn(lines).filter { $0 != 0x0A })
    #expect(outcome.report?.rows.last?.returned == 4)
    #expect(outcome.notes.contains { $0.contains("single line") })
  }
}
