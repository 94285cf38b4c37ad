import CanonicalJSON
import Environment
import Foundation
import Hosts
import TestNeeds
import TestSupport
import Testing

/// Real pika programs on the embedded broker.
@Suite(.needs(.processes, gate: .applications)) struct ApplicationTests {
  private static let programs = ProjectFiles.root + "/Tests/Programs"
  private let scratch: ScratchDirectory

  init() throws { scratch = try ScratchDirectory() }

  @discardableResult
  private func stoat(_ line: String, apps: [String] = [], exit code: Int32) async throws -> String {
    let arguments = line.split(separator: " ").map(String.init) + apps.flatMap { ["--app", $0] }
    let result = try await StoatProgram.run(
      arguments, in: scratch.path, environment: ["ROOT": ProjectFiles.root], timeout: .seconds(300))
    #expect(result.ending == .exited(code), "\(line): \(result.output)\(result.errors)")
    return result.output + result.errors
  }

  private func write(_ text: String, to name: String) throws {
    try text.write(toFile: scratch.file(name), atomically: false, encoding: .utf8)
  }

  private func run() throws -> String {
    try "runs/" + #require(
      LocalHost().directoryEntries(scratch.file("runs")).first { $0.hasPrefix("2") })
  }

  private func text(_ name: String) throws -> String {
    String(
      decoding: try Data(contentsOf: URL(filePath: scratch.file(run() + "/" + name))), as: UTF8.self
    )
  }

  private func findings() throws -> [String] {
    try JSONReader(JSONValue(parsing: text("results.json")), path: "").member("run").member(
      "application"
    ).member("findings").array().map { try $0.string("kind") }
  }

  @Test(
    arguments: [("", 1, "inserted twice"), (" --idempotent", 0, "survived")]
      as [(String, Int32, String)])
  func theExamplesCheckFindsADoubleInsert(option: String, code: Int32, words: String) async throws {
    let examples = ProjectFiles.root + "/Examples/Orders"
    let summary = try await stoat(
      "compare -q --system embedded --nodes 1 --queue-types quorum "
        + "--scenario \(examples)/kill-consumer.yaml --check \(examples)/check.py",
      apps: ["\(examples)/publish.py --confirm", "\(examples)/store.py" + option], exit: code)
    #expect(summary.spaceSeparatedWords.joined(separator: " ").contains(words))
    #expect(try findings().contains("check-failed") == (code == 1))
  }

  /// Neither program flushes its output, and the consumer is killed.
  @Test(arguments: [("late", 0), ("early", 1)] as [(String, Int32)])
  func anEarlyAckBreaksAPromise(acks: String, code: Int32) async throws {
    try write(
      """
      name: points
      summary: A test.
      tail: 2s
      promised-id: 'accepted (\\S+)'
      completed-id: 'done (\\S+)'
      accept: completed-twice
      steps: [{at: 2s, fault: protocol-faults, points: [kill-after-ack, nack-publish]}]
      """, to: "s.yaml")
    let summary = try await stoat(
      "compare -q --system embedded --nodes 1 --queue-types quorum --scenario s.yaml",
      apps: ["publish | grep -v refused | cat", acks].map {
        "$ROOT/Tests/Programs/promises.py " + $0
      }, exit: code)
    let text = summary.spaceSeparatedWords.joined(separator: " ")
    #expect(text.contains(code == 0 ? "it completed all" : "kill-after-ack of program 2"))
    #expect(try self.text("report.html").contains("does not apply"))
    try await stoat("verify \(run())", exit: 0)
  }

  /// Only the check prints completions, so nothing shows that a promise is open when the load ends.
  @Test func aResendAfterTheLoadIsAwaited() async throws {
    try write(
      """
      name: late
      summary: A test.
      net-tick: 1s
      tail: 2s
      promised-id: 'accepted (\\S+)'
      completed-id: 'done (\\S+)'
      check: cat done.txt
      steps: [{at: 2s, fault: protocol-faults, points: [nack-publish]}]
      """, to: "s.yaml")
    try await stoat(
      "compare -q --system embedded --nodes 1 --queue-types quorum --scenario s.yaml --allow-apps",
      apps: ["retry", "late | tee done.txt >/dev/null"].map {
        "$ROOT/Tests/Programs/promises.py " + $0
      }, exit: 0)
    #expect(try text("apps/record.json").contains("nack-publish"))
    #expect(try !findings().contains("never-completed"))
  }

  @Test func aCheckThatListsNothingIsNotOverruledByTheLog() async throws {
    try await stoat(
      "compare -q --system embedded --nodes 1 --queue-types quorum --scenario none --load 3s "
        + #"--promised-id accepted.(\S+) --completed-id done.(\S+) --check true"#,
      apps: ["publish", "late"].map { "$ROOT/Tests/Programs/promises.py " + $0 }, exit: 2)
    #expect(try findings().first == "check-inconclusive")
  }

  @Test func aPassingCheckNamesTheLossThatItOverrules() async throws {
    let examples = ProjectFiles.root + "/Examples/Orders"
    let summary = try await stoat(
      "compare -q --system embedded --queue-types quorum --scenario \(examples)/crash.yaml "
        + "--check true", apps: ["\(examples)/publish.py", "\(examples)/consume.py --ack"], exit: 0)
    for text in [summary, try text("report.md")] {
      let words = text.spaceSeparatedWords.joined(separator: " ")
      #expect(words.contains(/overruled what the wire showed: program 1 [^:]* lost without/))
    }
  }

  @Test func storedIDsAreCheckedAgain() async throws {
    let fixture = ProjectFiles.root + "/Tests/Fixtures/application-4.tar.gz"
    try await stoat("verify \(fixture)", exit: 0)
    #expect(try await stoat("check \(fixture) --explain", exit: 1).contains("never completed\t"))
  }

  @Test(arguments: [
    ("--promised-id a", "need each other"), ("--promised-id ( --completed-id b", "not a regular"),
    ("--promised-id a --completed-id a", "different lines"),
  ])
  func wrongPatternsAreRefused(options: String, words: String) async throws {
    #expect(try await stoat("plan " + options, apps: ["true"], exit: 64).contains(words))
  }

  @Test func aScenarioBringsTheEnvironment() async throws {
    try write(
      """
      name: shop
      summary: A test.
      load: 3s
      steps: []
      definitions: \(Self.programs)/shop.json
      setup: echo ready > setup-done
      helper: sleep 600
      start-in-order: true
      app:
        - test -f setup-done && $ROOT/Tests/Programs/shop.py consume
        - $ROOT/Tests/Programs/shop.py publish
      check: test "$AMQP_QUEUE_TYPE" = quorum
      """, to: "shop.yaml")
    let command = "compare -q --system embedded --nodes 1 --queue-types quorum --scenario shop.yaml"
    try await stoat(command + " --allow-apps", exit: 1)
    #expect(try findings() == ["discarded"])
    let listed = try await stoat("check \(run()) --explain", exit: 1)
    #expect(listed.contains("order-9\tdiscarded\t2\torders") && !listed.contains("order-3\t"))
    #expect(try text("report.html").contains("program 1 (shop.py consume): orders"))
    try await stoat("replay \(run()) -q --allow-apps", exit: 1)
    try await stoat(command + " --allow-apps --accept discarded", exit: 0)
  }

  @Test func whatCannotRunIsNotBlamedOnTheApplication() async throws {
    let command = "compare -q --system embedded --nodes 1 --scenario none --queue-types classic"
    let summary = try await stoat(command, apps: [Self.programs + "/shop.py reply"], exit: 2)
    #expect(try findings().first == "unsupported" && summary.contains("direct reply-to"))
    #expect(try await stoat(command, apps: ["no-such-program"], exit: 69).contains("not found"))
    #expect(try await stoat(command + " --setup false", apps: ["true"], exit: 70).contains("setup"))
    #expect(try await stoat(command + " --check true", exit: 64).contains("add --app"))
  }

  @Test func anotherProtocolEndsTheRunWithItsName() async throws {
    let client =
      #"bash -c '{ printf "AMQP\003\001\0\0"; sleep 600; } >/dev/tcp/$AMQP_HOST/$AMQP_PORT'"#
    let summary = try await stoat(
      "compare -q --system embedded --scenario application --queue-types quorum", apps: [client],
      exit: 2)
    #expect(try findings() == ["unsupported-protocol"])
    #expect(summary.spaceSeparatedWords.joined(separator: " ").contains("connected with AMQP 1.0"))
    #expect(try text("junit.xml").contains(#/name="application"[^>]*>\s*<error/#))
  }

  @Test func aGeneratorStopsFirstAndAFailedHelperIsReported() async throws {
    try write(
      """
      name: driven
      summary: A test.
      load: 2s
      steps: []
      helper: echo no database; exit 3
      generator: $ROOT/Examples/Orders/publish.py --confirm
      app: $ROOT/Examples/Orders/store.py
      check: $ROOT/Examples/Orders/check.py
      """, to: "s.yaml")
    let command = "compare -q --system embedded --nodes 1 --queue-types quorum --scenario s.yaml"
    let summary = try await stoat(command + " --allow-apps", exit: 2)
    #expect(try findings() == ["helper-failed"] && summary.contains("no database"))
    #expect(summary.contains("The programs left no backlog."))
    #expect(try await stoat(command + " --accept 2:exited", exit: 64).contains("no program 2"))
  }

  @Test func theBrokerAnswersForAPlantedBug() async throws {
    try write(
      "{name: cut, summary: A test, tail: 4s, steps: [{at: 2s, fault: isolate, target: leader}, "
        + "{after: 9s, fault: heal}]}",
      to: "cut.yaml")
    let summary = try await stoat(
      "compare -q --system embedded --plant-bug M1 --scenario cut.yaml --queue-types quorum",
      apps: ["\"$ROOT\"/Examples/Orders/publish.py --confirm"], exit: 1)
    #expect(summary.contains("(application: valid, quorum: invalid)"))
    try await stoat("report \(run()) --expect quorum:lost>0", exit: 0)
    try await stoat("verify \(run())", exit: 0)
  }

  @Test func unusualProgramsGetAResultAndLeaveNothingBehind() async throws {
    let apps = ["malformed", "stubborn", "large"].map {
      "/usr/bin/python3 \"$ROOT\"/Tests/Programs/unusual.py " + $0
    }
    try await stoat(
      "compare -q --system embedded --nodes 1 --scenario none --queue-types classic --load 5s",
      apps: apps + ["echo pid $$; exec sleep 600"], exit: 2)
    #expect(try findings() == ["never-connected", "malformed-frames", "ignored-sigterm"])
    #expect(try text("apps/3.log").contains("intact True"))
    let lines = try (1...4).flatMap { try text("apps/\($0).log").split(separator: "\n") }
    let processes = lines.filter { $0.hasPrefix("pid ") }.map { "/proc/\($0.dropFirst(4))/cmdline" }
    #expect(processes.map { LocalHost().readText($0) ?? "" } == ["", "", "", "", ""])
    for name in ["history.stoat", "apps/record.json", "apps/publishes.bin", "results.json"] {
      #expect(try !text(name).contains("Quince"))
    }
  }

  @Test func aFileNeverStartsACommandByItself() async throws {
    try write("{name: own, summary: A test, app: touch started, steps: []}", to: "own.yaml")
    try write(
      "{options: {system: embedded, app: touch started}, matrix: {scenario: [none]}}",
      to: "night.yaml")
    let options = "--scenario own.yaml --nodes 1 --queue-types classic"
    try await write(stoat("plan " + options, exit: 0), to: "plan.json")
    let bundle = ProjectFiles.root + "/Tests/Fixtures/application-1.tar.gz"
    try FileManager.default.copyItem(atPath: bundle, toPath: scratch.file("old.tar.gz"))
    for line in [
      "compare --system embedded " + options, "assess --system embedded --scenario own.yaml",
      "test plan.json --system embedded --app true", "nightly night.yaml", "replay old.tar.gz",
    ] {
      let result = try await StoatProgram.run(
        line.split(separator: " ").map(String.init), in: scratch.path)
      #expect(
        !result.succeeded && result.errors.contains("--allow-apps"), "\(line): \(result.errors)")
    }
    for key in ["setup", "helper", "check"] {
      try write("{name: own, summary: A test, \(key): touch started, steps: []}", to: "own.yaml")
      let refusal = try await stoat(
        "compare --system embedded " + options, apps: ["true"], exit: 64)
      #expect(refusal.contains("--allow-apps"))
    }
    #expect(!FileManager.default.fileExists(atPath: scratch.file("started")))
    try await stoat("test plan.json -q --system embedded", apps: ["touch started"], exit: 2)
    #expect(FileManager.default.fileExists(atPath: scratch.file("started")))
    #expect(try await stoat("verify old.tar.gz", exit: 0).contains("follow from the plan"))
    for version in [2, 3] {
      let fixture = "\(ProjectFiles.root)/Tests/Fixtures/application-\(version).tar.gz"
      try await stoat("verify \(fixture)", exit: 0)
    }
  }
}
