import CanonicalJSON
import Hosts
import Glibc
import Testing
import TestNeeds
import TestSupport

/// `stoat check --checker general`, as its users and programs meet it.
@Suite(.needs(.processes, gate: .extended)) struct GeneralCheckTests {
  private let scratch: ScratchDirectory

  init() throws {
    scratch = try ScratchDirectory()
  }

  private static let stale = """
    {:process 0, :type :invoke, :f :write, :value 1}
    {:process 0, :type :ok, :f :write, :value 1}
    {:process 1, :type :invoke, :f :read, :value nil}
    {:process 1, :type :ok, :f :read, :value 2}
    """

  /// So many writes at the same time, two of each value, and between their beginnings and their
  /// ends reads that see one value three times, with another in between.
  private static func crowded(_ processes: Int) -> String {
    func writes(_ type: String) -> [String] {
      (0..<processes).map {
        "{:process \($0), :type :\(type), :f :write, :value \($0 % (processes / 2))}"
      }
    }
    let reads = [0, 1, 0, 1, 0].flatMap { value in
      [
        "{:process 1000, :type :invoke, :f :read, :value nil}",
        "{:process 1000, :type :ok, :f :read, :value \(value)}",
      ]
    }
    return (writes("invoke") + reads + writes("ok")).joined(separator: "\n")
  }

  @Test func severalFilesAreAnsweredInTheirOrder() async throws {
    let bad = try scratch.write("bad.edn", Self.stale)
    let good = try scratch.write(
      "good.edn", Self.stale.replacing(":read, :value 2", with: ":read, :value 1"))
    let broken = try scratch.write("broken.edn", Self.stale + "\n{:process 2, :type :ok, :f :read}")
    let paths = [bad, broken] + Array(repeating: good, count: 40)
    let result = try await StoatProgram.run(
      ["check", "--checker", "general", "--model", "register", "--json", "--jobs", "3"] + paths)
    #expect(result.ending == .exited(65), "\(result.errors)")
    let lines = try result.output.split(separator: "\n").map { try JSONValue(parsing: String($0)) }
    #expect(lines.map { $0["file"] } == ([bad] + paths.dropFirst(2)).map { .string($0) })
    #expect(lines.map { $0["verdict"] } == ["invalid"] + Array(repeating: "valid", count: 40))
    #expect(lines.allSatisfy { $0["checker"] == "general" && $0["model"] == "register" })
    #expect(lines[0]["witness"]?["verified"] == .bool(true))
    #expect(lines[1]["witness"] == .null)
    #expect(
      result.errors.contains("broken.edn: line 5: process 2 completes :read"), "\(result.errors)")
  }

  /// The time counts from the first byte on, and no file is too large for an answer.
  @Test func largeFilesAreReadWithinTheTime() async throws {
    let lines = (0..<100_000).map { number in
      "{:process \(number % 5) :type :\(number / 5 % 2 == 0 ? "invoke" : "ok") :f :write :value 1}"
    }
    let path = try scratch.write("long.edn", lines.joined(separator: "\n"))
    let arguments = ["check", "--checker", "general", "--model", "register", path]
    let hurried = try await StoatProgram.run(arguments + ["--time-limit", "1ms"])
    #expect(hurried.ending == .exited(2), "\(hurried.output)\(hurried.errors)")
    #expect(hurried.output.contains("timed out"), "\(hurried.output)")
    #expect(truncate(path, 9 << 30) == 0)
    let large = try await StoatProgram.run(arguments)
    #expect(large.ending == .exited(65), "\(large.output)")
    #expect(large.errors.contains("larger than 8 GiB"), "\(large.errors)")
  }

  /// The file is large enough for its keys to be checked on several threads.
  @Test func aJepsenStoreNeedsNoOptions() async throws {
    let lines = (0..<2000).flatMap { key -> [String] in
      let found = key % 700 == 699 ? 2 : 1
      return [
        "{:process 0, :type :invoke, :f :write, :value [\(key) 1]}",
        "{:process 0, :type :ok, :f :write, :value [\(key) 1]}",
        "{:process 1, :type :invoke, :f :read, :value [\(key) nil]}",
        "{:process 1, :type :ok, :f :read, :value [\(key) \(found)]}",
      ]
    }
    #expect(mkdir(scratch.file("latest"), 0o777) == 0)
    let path = try scratch.write("latest/history.edn", lines.joined(separator: "\n"))
    let result = try await StoatProgram.run(["check", "--json", "--jobs", "3", scratch.path + "/"])
    #expect(result.ending == .exited(1), "\(result.errors)")
    let line = try JSONValue(parsing: String(result.output.prefix { $0 != "\n" }))
    #expect(line["file"] == .string(path))
    #expect(line["model"] == "register" && line["model-inferred"] == .bool(true))
    #expect(line["invalid-keys"] == .array(["699", "1399"]))
    #expect(line["witness"]?["key"] == "699")
  }

  @Test func aHistoryOfReadsNeedsAModel() async throws {
    let path = try scratch.write("reads.edn", "{:process 0, :type :invoke, :f :read}")
    let result = try await StoatProgram.run(["check", "--checker", "general", path])
    #expect(result.ending == .exited(64), "\(result.errors)")
    #expect(result.errors.contains("fits register and set"), "\(result.errors)")
  }

  @Test(arguments: [
    (["read"], 65 as Int32, "fits register and set"),
    (["txn"], 65, "does not check transactions"),
    (["write", "fetch"], 65, "use --map fetch=FUNCTION"),
    (["insert", "read"], 65, "no model has :insert"),
    (["insert", "select"], 65, "--map insert="),
    (["push", "dequeue"], 65, "--map push="),
    (["add", "get"], 65, "--map get="),
    (["enqueue", "read"], 65, ":read is not a queue operation"),
  ]) func aRefusalWithoutOptionsNamesItsCause(
    functions: [String], status: Int32, message: String
  ) async throws {
    let lines: [String] = functions.flatMap { function -> [String] in
      ["invoke", "ok"].map { "{:process 0, :type :\($0), :f :\(function), :value 1}" }
    }
    let path = try scratch.write("refused.edn", lines.joined(separator: "\n"))
    let result = try await StoatProgram.run(["check", path])
    #expect(result.ending == .exited(status), "\(result.errors)")
    #expect(result.errors.contains(message), "\(result.errors)")
  }

  /// Each history adds 4 and then reads the given values.
  @Test(
    arguments: [
      (["4"], "", 0, "counter: valid"),
      (["5"], "--json", 1, "\"out-of-bounds\":1"),
      (["5"], "--explain", 1, "counter is violated"),
      (["5", "nil"], "--model counter --initial 1 --nil-matches-any", 0, "counter: valid"),
      (["[]", "[4]"], "", 1, "--model set-full"),
      (["[]", "[4]"], "--model set-full", 0, "stale: 4"),
      (["[4]", "[]"], "--model set-full --explain", 1, "set-full.svg"),
      (["[4 4]"], "--model set-full --json", 1, "\"duplicated\":1"),
      ([], "--model set-full", 2, "1 never-read"),
    ] as [([String], String, Int32, String)])
  func countersAndSetsAreChecked(
    reads: [String], options: String, status: Int32, text: String
  ) async throws {
    var lines = ["invoke", "ok"].map { "{:process 0, :type :\($0), :f :add, :value 4}" }
    for value in reads {
      lines.append("{:process 1, :type :invoke, :f :read, :value nil}")
      lines.append("{:process 1, :type :ok, :f :read, :value \(value)}")
    }
    let path = try scratch.write("adds.edn", lines.joined(separator: "\n"))
    let flags: [String] = options.split(separator: " ").map { String($0) }
    let result = try await StoatProgram.run(["check", path] + flags)
    #expect(result.ending == .exited(status), "\(result.errors)")
    #expect(result.output.contains(text), "\(result.output)")
  }

  @Test func explanationsAreDrawn() async throws {
    let bad = try scratch.write("bad.edn", Self.stale)
    let result = try await StoatProgram.run(
      ["check", "--checker", "general", "--model", "register", "--explain", bad])
    #expect(result.ending == .exited(1), "\(result.errors)")
    #expect(result.output.contains("▶ read → 2"), "\(result.output)")
    let drawing = LocalHost().readText("\(bad).explained/register.svg")
    #expect(drawing?.contains("<svg") == true)
  }

  /// 64 operations that crashed, each of a value of its own, and reads that found them in another
  /// order; the last read is wrong or not.
  private static func crashed(_ function: String, key: String, isRight: Bool) -> String {
    func line(_ process: Int, _ type: String, _ function: String, _ value: String) -> String {
      "{:process \(process), :type :\(type), :f :\(function)\(key), :value \(value)}"
    }
    let values = key.isEmpty ? (1...64).map { "\($0)" } : (1...64).map { "\"v\($0)\"" }
    var lines = values.enumerated().flatMap { process, value in
      [line(process, "invoke", function, value), line(process, "info", function, value)]
    }
    let isSet = function == "add"
    let seen: [String] =
      isSet ? ["#{\(values[..<32].joined(separator: " "))}"] : values.reversed()
    let last = isSet ? (isRight ? seen[0] : "#{1 99}") : (isRight ? values[0] : values[9])
    for value in seen + [last] {
      let read = key.isEmpty ? "read" : "get"
      lines += [line(100, "invoke", read, "nil"), line(100, "ok", read, value)]
    }
    return lines.joined(separator: "\n")
  }

  /// What crashed does not multiply the orders where values differ.
  @Test(arguments: [
    ("register", "write", ""), ("cas-register", "write", ""), ("set", "add", ""),
    ("kv", "put", ", :key \"k\""),
  ]) func sixtyFourCrashedOperationsAreDecidedAtOnce(
    model: String, function: String, key: String
  ) async throws {
    for isRight in [true, false] {
      let file = try scratch.write(
        "crashed.\(key.isEmpty ? "edn" : "txt")",
        Self.crashed(function, key: key, isRight: isRight))
      let result = try await StoatProgram.run(
        ["check", "--checker", "general", "--model", model, "--time-limit", "900ms", file])
      #expect(result.ending == .exited(isRight ? 0 : 1), "\(result.output)\(result.errors)")
      #expect(result.output.contains("64 of them indeterminate"), "\(result.output)")
    }
  }

  @Test func whatTakesTooLongIsUnknown() async throws {
    let hard = try scratch.write("hard.edn", Self.crowded(24))
    for limits in [["--time-limit", "250ms"], ["--memory-limit", "1MiB", "--time-limit", "30s"]] {
      let result = try await StoatProgram.run(
        ["check", "--checker", "general", "--model", "register"] + limits + [hard])
      #expect(result.ending == .exited(2), "\(result.output)\(result.errors)")
      #expect(result.output.contains("register: unknown"), "\(result.output)")
    }
  }

  @Test(arguments: [
    (["--map", "publish"], "--map takes NAME=FUNCTION"),
    (["--map", "publish=push"], "unknown function \"push\""),
    (["--map", "a=read,a=write"], "both read and write"),
    (["--keys", "some"], "unknown key mode"),
    (["--model", "set", "--nil-matches-any"], "only to register, cas-register and counter"),
    (["--checker", "general", "--model", "stack"], "unknown model \"stack\""),
    (["--checker", "general", "--checker", "ledger", "--model", "kv"], "cannot be combined"),
    (["--checker", "ledger", "--model", "kv"], "apply only to --checker general"),
    (["--checker", "ledger", "--initial", "0"], "apply only to --checker general"),
    (
      ["--checker", "general", "--model", "register", "--initial", "zero"],
      "takes an integer or nil"
    ),
    (["--requeue-policy", "bak"], "did you mean \"back\"?"),
    (["--checker", "general", "--model", "kv", "--memory-limit", "2"], "memory-limit"),
    (["--jobs", "0"], "--jobs takes 1 to 1024"),
    (["--json", "--explain"], "not both"),
  ])
  func wrongOptionsAreUsage(options: [String], problem: String) async throws {
    let result = try await StoatProgram.run(["check"] + options + ["nothing.edn"])
    #expect(result.ending == .exited(64), "\(result.output)\(result.errors)")
    #expect(result.errors.contains(problem), "\(result.errors)")
  }
}
