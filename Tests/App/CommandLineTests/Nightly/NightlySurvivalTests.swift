import CanonicalJSON
import Glibc
import Hosts
import TestNeeds
import TestSupport
import Testing

/// Nights of the embedded broker that are killed or interrupted.
@Suite(.needs(.processes), .serialized) struct NightlySurvivalTests {
  private static let command = ["nightly", "nightly.yaml", "--night", "tonight"]

  private let scratch: ScratchDirectory
  private let host = LocalHost()

  /// A valid run needs 100 confirms, which this rate gives in one second.
  init() throws {
    scratch = try ScratchDirectory()
    try scratch.write(
      "nightly.yaml",
      """
      seeds: 1..3
      jobs: 2
      options:
        system: embedded
        scenario: none
        nodes: 1
        kinds: quorum
        load: 2s
        no-control: true
        set: {publish-interval-ns: 10000000}

      """)
  }

  private var night: String { scratch.file("nightly/nights/tonight") }
  private var log: String { host.readText(scratch.file("log")) ?? "" }

  /// The run IDs of the processes that work in the store.
  private var marks: [String] { host.marks(under: scratch.file("nightly")).tokens }

  private func stoat(_ arguments: [String]) async throws -> CommandResult {
    try await StoatProgram.run(arguments, in: scratch.path, timeout: .seconds(300))
  }

  private func start() throws -> ProcessIdentity {
    try StoatProgram.start(Self.command, in: scratch.path, output: scratch.file("log"))
  }

  private func kill(_ process: ProcessIdentity) async throws {
    host.signal(process, SIGKILL)
    let survivors = await host.awaitExit(of: [process], timeout: .seconds(60))
    try #require(survivors.isEmpty)
  }

  private func json(_ path: String) -> JSONValue? {
    try? JSONValue(parsing: host.readText(path) ?? "")
  }

  private var publishedExitCode: JSONValue? {
    json(scratch.file("nightly/latest/summary.json"))?["exit_code"]
  }

  /// The text of the record and the results of each finished run, by the name of its record.
  private var finishedRuns: [String: String] {
    var texts: [String: String] = [:]
    for name in host.directoryEntries(night + "/records") where name.hasSuffix(".json") {
      let path = "\(night)/records/\(name)"
      guard let record = json(path), record["state"] == .string("finished"),
        case .string(let directory)? = record["directory"],
        let results = host.readText("\(night)/runs/\(directory)/results.json")
      else { continue }
      texts[name] = (host.readText(path) ?? "") + results
    }
    return texts
  }

  @Test func aKilledNightIsResumedWithEachRunOnce() async throws {
    let process = try start()
    defer { host.signal(process, SIGTERM) }
    let isPublished = await eventually { publishedExitCode == .integer(2) }
    try #require(isPublished, "\(log)")
    let concurrent = try await stoat(Self.command)
    #expect(concurrent.ending == .exited(75), "\(concurrent.errors)")

    let isMidway = await eventually(within: .seconds(180)) {
      !finishedRuns.isEmpty && !marks.isEmpty
    }
    try #require(isMidway, "\(log)")
    try await kill(process)
    let (before, leftovers) = (finishedRuns, marks)
    #expect(before.count < 4)
    #expect(publishedExitCode == .integer(2))
    let preview = try await stoat(Self.command + ["--dry-run"])
    #expect(preview.output.hasPrefix("Resuming night tonight"), "\(preview.errors)")

    let resumed = try await stoat(["nightly", "nightly.yaml"])
    #expect(resumed.ending == .exited(0), "\(resumed.output)\(resumed.errors)")
    #expect(resumed.errors.contains("/4] "), "\(resumed.errors)")
    #expect(publishedExitCode == .integer(0))
    let after = finishedRuns
    #expect(after.count == 4)
    let changed = before.keys.filter { after[$0] != before[$0] }
    #expect(changed == [])
    let attempts = host.directoryEntries(night + "/runs").filter { name in
      name != "latest" && host.readText("\(night)/runs/\(name)/spec.json") != nil
    }
    #expect(attempts.count == 4, "\(attempts)")
    let survivors = (leftovers + marks).flatMap { host.processes(marked: $0) }
    #expect(survivors == [])

    // The canary is invalid, so it would fail this expectation.
    let report = try await stoat(["report", "nightly", "--expect", "run:valid"])
    #expect(report.succeeded, "\(report.output)\(report.errors)")
    #expect(report.output.split(separator: "\n").count == 3, "\(report.output)")

    let bundled = try await stoat(["bundle", "nightly", "night.tar.gz"])
    #expect(bundled.succeeded, "\(bundled.errors)")
    let verified = try await stoat(["verify", "night.tar.gz"])
    #expect(verified.succeeded, "\(verified.output)\(verified.errors)")
    #expect(verified.output.contains("4 run records: consistent"), "\(verified.output)")
  }

  @Test func healFindsTheRunsOfAKilledNight() async throws {
    let process = try start()
    let isRunning = await eventually { !marks.isEmpty }
    try await kill(process)
    let leftovers = marks
    try #require(isRunning && !leftovers.isEmpty, "\(log)")
    let healed = try await stoat(["heal", "--runs-directory", "nightly"])
    #expect(healed.succeeded, "\(healed.output)\(healed.errors)")
    let survivors = leftovers.flatMap { host.processes(marked: $0) }
    #expect(survivors == [])
  }

  @Test func aSignalStopsTheClustersAndPublishes() async throws {
    let script = "\"$0\" \"$@\" >summary & echo $! >pid; wait $!; echo $? >status"
    let shell = try host.spawn(
      Daemon(
        "/bin/sh", ["-c", script, StoatProgram.path("stoat")] + Self.command + ["-q"],
        environment: ["PATH": "/usr/bin:/bin", "HOME": "/tmp"], workingDirectory: scratch.path,
        output: scratch.file("log")))
    let isRunning = await eventually { !marks.isEmpty }
    try #require(isRunning, "\(log)")
    let line = host.readText(scratch.file("pid"))?.split(separator: "\n").first ?? ""
    let pid = try #require(Int32(line))
    _ = Glibc.kill(pid, SIGTERM)
    let survivors = await host.awaitExit(of: [shell], timeout: .seconds(120))
    #expect(survivors.isEmpty && host.readText(scratch.file("status")) == "130\n", "\(log)")
    #expect(log.contains("the same command resumes"), "\(log)")
    #expect(host.readText(scratch.file("summary"))?.hasPrefix("Night tonight") == true)
    #expect(json(night + "/status.json")?["phase"] == .string("interrupted"))
    #expect(publishedExitCode == .integer(2))
    #expect(marks == [])
  }
}
