import CanonicalJSON
import HistoryFormats
import Hosts
import Glibc
import Harness
import Operations
import Store
import TestNeeds
import TestSupport
import Testing

/// The main job on a real RabbitMQ, as a user runs it.
@Suite(.needs(.rabbitMQ, gate: .extended), .serialized) struct CompareClusterTests {
  private let scratch: ScratchDirectory
  private let host = LocalHost()

  init() throws {
    scratch = try ScratchDirectory()
  }

  private var runsDirectory: String { scratch.file("runs") }

  /// The directory of the only run.
  private func run() throws -> RunDirectory {
    let names = host.directoryEntries(runsDirectory).filter { $0 != "latest" }
    try #require(names.count == 1, "\(names)")
    return RunDirectory(existing: "\(runsDirectory)/\(names[0])")
  }

  /// What marks the processes of the run.
  private func token(of run: RunDirectory) throws -> String {
    let first = try #require(try JournalFile.read(run.undo).lines.first)
    let parts = first.split(separator: "\"").map(String.init)
    return try #require(parts.last { $0.hasPrefix("stoat-") })
  }

  /// After how many seconds the relay of the run would end by itself; 0 if it does not run.
  private func relayLifetime(of run: RunDirectory) throws -> Int {
    for process in host.processes(marked: try token(of: run)) {
      let words = (host.readText("/proc/\(process.pid)/cmdline") ?? "").split(separator: "\0")
      guard let option = words.firstIndex(of: "--max-lifetime") else { continue }
      return Int(words[option + 1]) ?? 0
    }
    return 0
  }

  private func expectNothingLeft(_ run: RunDirectory) throws {
    #expect(host.processes(marked: try token(of: run)) == [])
  }

  /// The arguments with which `make demo-rabbitmq` calls the program.
  private func demo() async throws -> [String] {
    let make = Command(
      "/usr/bin/make", ["--dry-run", "--assume-old=build", "demo-rabbitmq", "STOAT=stoat"],
      environment: ["PATH": "/usr/bin:/bin"], workingDirectory: ProjectFiles.root)
    let lines = try await host.run(make, timeout: .seconds(60)).output.split(separator: "\n")
    let words = try #require(lines.last).split(separator: " ").map(String.init)
    try #require(words.first == "stoat" && !words.contains("--expect"))
    return Array(words.dropFirst())
  }

  /// Linearizability is decided for both replicated types, and every recovery ends under load.
  private func expectLinearizabilityAndRecovery(in run: RunDirectory) throws {
    let text = String(decoding: try SmallFile.read(run.results), as: UTF8.self)
    let results = JSONReader(try JSONValue(parsing: text), path: "results")
    var judgements: [String: String] = [:]
    var recoveries = 0
    for queue in try results.object("run").array("queues") {
      let name = try queue.string("name")
      for finding in try queue.array("findings") {
        let guarantee = try finding.string("guarantee")
        judgements["\(name) \(guarantee)"] = try finding.string("judgement")
      }
      for measure in try queue.array("measures") {
        guard try measure.string("name") == "recovery-start-3-n1" else { continue }
        let keys = try measure.members().map { $0.name }
        // A stall of the harness itself makes a time absent, but never unfinished.
        #expect(keys.contains("duration_ns") || keys.contains("absent"), "\(name): \(keys)")
        recoveries += 1
      }
    }
    #expect(recoveries == 6)
    #expect(judgements["stoat.split-brain.mirrored.polled linearizable-fifo"] == "violated")
    #expect(judgements["stoat.split-brain.quorum.polled linearizable-bag"] == "held")
  }

  private func expectRecountConfirmsTheViolation(_ run: RunDirectory) async throws {
    let recount = try await Recount.run([run.path])
    #expect(recount.output.contains("linearizable-fifo: violated, confirmed"), "\(recount.output)")
  }

  /// The demo on RabbitMQ: a known loss, found, and named as what was expected.
  @Test func mirroredLosesQuorumDoesNot() async throws {
    let demo = try await demo()
    let environment = ["XDG_CACHE_HOME": TestedRabbitMQ.cache]
    let result = try await StoatProgram.run(
      demo, in: scratch.path, environment: environment, timeout: .seconds(900))
    #expect(result.ending == .exited(0), "\(result.output)\(result.errors)")
    #expect(result.output.contains("As expected: mirrored:lost>0 quorum:valid"))
    let command = ([StoatProgram.path("stoat")] + demo).joined(separator: " ")
    #expect(result.output.contains("Reproduce: \(command)"))
    let run = try run()
    let known = "control:valid mirrored:lost>0 mirrored:invalid quorum:valid quorum:lost=0"
    let results = try await StoatProgram.run(["report", run.path, "--expect", known])
    #expect(results.ending == .exited(0), "\(results.output)\(results.errors)")
    let plan = try await StoatProgram.run(["plan"] + demo.dropFirst(), environment: environment)
      .output
    #expect(String(decoding: try SmallFile.read(run.plan), as: UTF8.self) + "\n" == plan)
    try expectLinearizabilityAndRecovery(in: run)
    try await expectRecountConfirmsTheViolation(run)
    let faults = try JournalFile.read(run.faults).lines
    #expect(faults.count { $0.contains("\"proved\"") } == 4, "\(faults)")
    let (_, ending) = try HistoryFile.open(run.history).readAll()
    #expect(ending.isComplete)
    try expectNothingLeft(run)
    // What was stored gives the same report, and the same verdict when it is checked again.
    let again = try await StoatProgram.run(["report", run.path])
    #expect(again.output.contains("mirrored: invalid, quorum: valid)"), "\(again.output)")
    let page = String(decoding: try SmallFile.read(run.page), as: UTF8.self)
    let caption = "<figcaption>stoat.split-brain.mirrored</figcaption>"
    #expect(page.contains(caption) && page.contains("never received"))
    let made = try await StoatProgram.run(["report", run.path, "--format", "html"])
    #expect(made.output.contains(caption), "\(made.errors)")
    let junit = String(decoding: try SmallFile.read(run.junit), as: UTF8.self)
    // What was expected is green, and says what it is.
    #expect(!junit.contains("<failure"), "\(junit)")
    #expect(junit.contains("<skipped message=\"violated, in a run that came out as expected"))
    let checked = try await StoatProgram.run(["check", run.path])
    #expect(checked.ending == .exited(1), "\(checked.output)\(checked.errors)")
  }

  /// One node suffices to leave a cut behind; scripts/soak/heal does the same for each fault.
  @Test func aControllerKilledInMidPartitionIsHealed() async throws {
    let output = scratch.file("output")
    let scenario = try scratch.write(
      "s.yaml",
      "{name: s, summary: S., nodes: 1, steps: [{at: 1s, fault: cut-clients, target: n1}, "
        + "{after: 5m, fault: heal}]}")
    let stoat = try StoatProgram.start(
      ["compare", "--scenario", scenario, "--no-control", "--runs-directory", runsDirectory],
      in: scratch.path, output: output)
    let isCut = await eventually(within: .seconds(240)) {
      host.readText(output)?.contains("faults: cut-clients n1") == true || !host.isAlive(stoat)
    }
    #expect(isCut && host.isAlive(stoat), "\(host.readText(output) ?? "")")
    // What is older than 100 ms is on disk; the cut is told at once.
    await host.pause(.seconds(1))
    host.signal(stoat, SIGKILL)
    #expect(try await host.awaitExit(stoat, timeout: .seconds(20)))
    let run = try run()
    // The node, its epmd and the relay with its cut are still there, and the history is readable.
    #expect(host.processes(marked: try token(of: run)).count >= 3)
    let (history, ending) = try HistoryFile.open(run.history).readAll()
    #expect(!ending.isComplete)
    #expect(history.events.contains { $0.event.isCut })

    let healed = try await StoatProgram.run(["heal", "--runs-directory", runsDirectory])
    #expect(healed.ending == .exited(0), "\(healed.output)\(healed.errors)")
    #expect(healed.output.contains("restored all links"), "\(healed.output)")
    try expectNothingLeft(run)
    let twice = try await StoatProgram.run(["heal", run.path])
    #expect(twice.output == "nothing to undo in 1 run directory\n")
    let checked = try await StoatProgram.run(["check", run.path])
    #expect(checked.ending == .exited(65), "\(checked.output)\(checked.errors)")
  }

  /// Ctrl-C, and the end of the session in which the run was started.
  @Test(arguments: [(SIGINT, "rabbitmq"), (SIGHUP, "embedded")] as [(Int32, String)])
  func aSignalLeavesNothing(signal: Int32, system: String) async throws {
    let output = scratch.file("output")
    let stoat = try StoatProgram.start(
      [
        "compare", "--nodes", "1", "--kinds", "plain", "--schedule", "none", "--no-control",
        "--load", "24h", "--runs-directory", "runs", "--system", system,
      ], in: scratch.path, output: output)
    let runs = await eventually(within: .seconds(120)) {
      host.readText(output)?.contains("none load") == true || !host.isAlive(stoat)
    }
    #expect(runs && host.isAlive(stoat), "\(host.readText(output) ?? "")")
    #expect(try relayLifetime(of: run()) > 86_400 + 300)
    host.signal(stoat, signal)
    #expect(try await host.awaitExit(stoat, timeout: .seconds(60)))
    #expect(host.readText(output)?.contains("interrupted") == true)
    try expectNothingLeft(run())
  }

  /// What a plan needs is known before anything is started.
  @Test func tooFewOpenFilesAreToldBeforeTheStart() async throws {
    let run = try await host.run(
      Command(
        "/usr/bin/prlimit",
        [
          "--nofile=150:150", StoatProgram.path("stoat"), "compare", "--runs-directory",
          runsDirectory,
        ],
        environment: ["PATH": "/usr/bin:/bin", "HOME": "/tmp"]), timeout: .seconds(60))
    #expect(run.ending == .exited(69), "\(run.ending) \(run.errors)")
    #expect(run.errors.contains("this plan needs") && run.errors.contains("limit is 150"))
    #expect(!host.isDirectory(runsDirectory))
  }

  @Test func whatIsNoRunIsNotHealed() async throws {
    for path in [scratch.path, scratch.file("nothing")] {
      let run = try await StoatProgram.run(["heal", path])
      #expect(run.ending == .exited(64), "\(run.output)\(run.errors)")
    }
    let empty = scratch.file("run")
    try host.makeDirectory(empty)
    try host.write("", to: empty + "/undo.jsonl")
    let run = try await StoatProgram.run(["heal", empty])
    #expect(run.ending == .exited(0), "\(run.output)\(run.errors)")
    #expect(run.output.contains("looking for processes in the directory"))
    // It keeps nobody from healing the others.
    let both = try await StoatProgram.run(["heal", scratch.file("nothing"), empty])
    #expect(both.ending == .exited(64), "\(both.output)\(both.errors)")
    #expect(both.output.contains("looking for processes in the directory"))
    let nowhere = try await StoatProgram.run(["heal"], in: scratch.path)
    #expect(nowhere.ending == .exited(0) && nowhere.output.contains("there is no \(runsDirectory)"))
  }

  /// The controller may write no file beyond 10 kB: to it the disk is full.
  @Test func aFullDiskMakesTheRunUnknownAndKeepsIt() async throws {
    let (output, pid, status) = (
      scratch.file("output"), scratch.file("pid"), scratch.file("status")
    )
    let shell = try host.spawn(
      Daemon(
        "/bin/sh",
        [
          "-c", "\"$0\" \"$@\" & echo $! > \(pid); wait $!; echo $? > \(status)",
          StoatProgram.path("stoat"), "compare", "--nodes", "1", "--kinds", "plain,quorum",
          "--schedule", "none", "--no-control", "--load", "6s", "--runs-directory", runsDirectory,
          "--expect", "run:unknown", "--system", "embedded", "--verbose",
        ], environment: ["PATH": "/usr/local/bin:/usr/bin:/bin", "HOME": "/tmp"],
        workingDirectory: scratch.path, output: output))
    let boots = await eventually(within: .seconds(120)) {
      host.readText(output)?.contains("none load") == true || !host.isAlive(shell)
    }
    #expect(boots)
    let stoat = try #require(host.readText(pid)?.split(separator: "\n").first)
    let limited = try await host.run(
      Command("/usr/bin/prlimit", ["--pid", String(stoat), "--fsize=10000"]), timeout: .seconds(9))
    #expect(limited.succeeded, "\(limited.errors)")
    #expect(try await host.awaitExit(shell, timeout: .seconds(120)))
    let text = host.readText(output) ?? ""
    // Whatever was expected: something could not be written.
    #expect(host.readText(status) == "70\n", "\(text)")
    #expect(text.contains("met: run:unknown"), "\(text)")
    // The report wraps its lines, where depends on the length of the paths in them.
    let words = text.split(whereSeparator: \.isWhitespace).joined(separator: " ")
    #expect(words.contains("File too large"), "\(text)")
    #expect(host.directoryEntries(try run().path).contains("history.stoat"))
    try expectNothingLeft(run())
  }
}

extension Event {
  fileprivate var isCut: Bool {
    if case .fault(let fault) = self { fault.name == "cut-clients" } else { false }
  }
}
