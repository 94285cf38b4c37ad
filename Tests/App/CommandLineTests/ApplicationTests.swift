import CanonicalJSON
import Foundation
import Hosts
import TestSupport
import Testing

/// Real pika programs on the embedded broker.
@Suite struct ApplicationTests {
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

  @Test func theCountsAgreeWithTheProgramsOwnLogs() async throws {
    let arguments = [StoatProgram.path("stoat"), "pika", "--system", "embedded"]
    let result = try await LocalHost().run(
      Command(
        Self.programs + "/compare_logs.py", arguments,
        environment: ["PATH": "/usr/bin:/bin", "HOME": scratch.path, "TMPDIR": scratch.path]),
      timeout: .seconds(300))
    #expect(result.succeeded, "\(result.output)\(result.errors)")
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
    #expect(!FileManager.default.fileExists(atPath: scratch.file("started")))
    try await stoat("test plan.json -q --system embedded", apps: ["touch started"], exit: 2)
    #expect(FileManager.default.fileExists(atPath: scratch.file("started")))
    #expect(try await stoat("verify old.tar.gz", exit: 0).contains("follow from the plan"))
  }
}
