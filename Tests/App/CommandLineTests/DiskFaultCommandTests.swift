import Healing
import Hosts
import Store
import Systems
import TestNeeds
import TestSupport
import Testing

/// Disk faults on processes of the embedded broker, through FUSE.
@Suite(.needs(.processes, .fuse)) struct DiskFaultCommandTests {
  /// The consumers are slow, so confirmed messages are still queued at the power loss.
  private static let powerLoss = """
    name: short-power-loss
    summary: Slow down all disks, then cut the power.
    net-tick: 2s
    workload: {name: queue, set: {publish-interval: 20ms, hold: 30ms}}
    tail: 4s
    steps:
      - {at: 1500ms, fault: slow-disk, target: all, sync-delay: 100ms}
      - {after: 1500ms, fault: power-loss, target: all}
      - {after: 1s, fault: heal}
      - {after: 1s, fault: start, target: step 1}
    """

  private let scratch: ScratchDirectory
  private let host = LocalHost()

  init() throws { scratch = try ScratchDirectory() }

  private func compare(_ yaml: String = DiskFaultCommandTests.powerLoss) throws -> [String] {
    let scenario = try scratch.write("scenario.yaml", yaml)
    return [
      "compare", "--system", "embedded", "--kinds", "quorum", "--no-control", "--quiet",
      "--scenario", scenario, "--runs-directory", scratch.file("runs"),
    ]
  }

  private var runs: [RunDirectory] {
    host.directoryEntries(scratch.file("runs")).filter { $0 != LatestLink.name }
      .map { RunDirectory(existing: scratch.file("runs/\($0)")) }
  }

  private func mounts() async throws -> [String] {
    try await DiskMounts.mountPoints(under: scratch.path, on: host)
  }

  private func expectRun(_ options: [String]) async throws {
    let result = try await StoatProgram.run(compare() + options, timeout: .seconds(300))
    #expect(result.succeeded, "\(result.output)\(result.errors)")
    let run = try #require(runs.first)
    let faults = try JournalFile.read(run.faults).lines
    #expect(faults.count { $0.contains("\"proved\"") } == 4, "\(faults)")
    let left = try await mounts()
    #expect(left == [])
  }

  @Test func aPowerLossOnAllNodesLosesNothing() async throws {
    try await expectRun(["--expect", "quorum:lost=0 quorum:valid"])
  }

  @Test func aBrokerThatConfirmsBeforeItSyncsLosesMessages() async throws {
    try await expectRun(["--plant-bug", "M2", "--expect", "quorum:lost>0"])
  }

  @Test func aPowerLossWorksOverSSH() async throws {
    let server = try await SSHServer()
    let inventory = """
      hosts:
        - name: h1
          ssh: \(server.address):\(server.port)
          directory: \(scratch.file("h1"))
          identities: [\(server.key)]
      """
    let hosts = try scratch.write("hosts.yaml", inventory)
    let known = "Host *\n  UserKnownHostsFile \(server.knownHosts)\n"
    let config = try scratch.write("ssh_config", known)
    try await expectRun(["--hosts", hosts, "--ssh-config", config, "--expect", "quorum:lost=0"])
    let names = host.directoryEntries(scratch.file("h1"))
    #expect(Set(names).isSubset(of: ["bin", "run.lock"]), "\(names)")
    server.stop()
  }

  /// The process that the run's journal names so; nil until it is started.
  private func process(_ name: String) -> ProcessIdentity? {
    guard let run = runs.first, let lines = try? JournalFile.read(run.undo).lines else {
      return nil
    }
    for line in lines {
      guard let undo = try? Undo(parsing: line, path: run.undo) else { continue }
      if case .endProcess(let process, let what) = undo, what == name { return process }
    }
    return nil
  }

  @Test func healUnmountsEvenIfADaemonWasKilled() async throws {
    let yaml = """
      name: long
      summary: The controller is killed before the fault.
      steps:
        - {at: 60s, fault: disk-full, target: n1}
        - {after: 1s, fault: heal}
      """
    let controller = try StoatProgram.start(
      compare(yaml), in: scratch.path, output: scratch.file("output"))
    let hasStarted = await eventually { process("n3") != nil }
    _ = try await host.end(controller, grace: .zero)
    #expect(hasStarted, "\(host.readText(scratch.file("output")) ?? "")")
    if let daemon = process("the file system of n1") {
      _ = try await host.end(daemon, grace: .zero)
    }
    let before = try await mounts()
    let run = try #require(runs.first)
    let healed = try await StoatProgram.run(["heal", run.path])
    let after = try await mounts()
    #expect(healed.succeeded, "\(healed.output)\(healed.errors)")
    #expect(before.count == 3 && after == [])
    #expect(healed.output.contains("unmounted \(run.path)/nodes/n1/data"), "\(healed.output)")
  }

  /// Runs `stoat` in a mount namespace of its own, in which /dev/fuse is /dev/null.
  private func runWithoutFUSE(_ arguments: [String]) async throws -> CommandResult {
    let script = #"mount --bind /dev/null /dev/fuse && exec "$@""#
    let command = Command(
      "/usr/bin/unshare",
      ["--mount", "/bin/sh", "-c", script, "sh", StoatProgram.path("stoat")] + arguments,
      environment: ["PATH": "/usr/local/bin:/usr/bin:/bin", "HOME": "/tmp"])
    return try await host.run(command, timeout: .seconds(120))
  }

  @Test(.needs(.root)) func withoutFUSEThePlanIsRefusedBeforeAnyBoot() async throws {
    let result = try await runWithoutFUSE(compare())
    #expect(result.ending == .exited(69), "\(result.output)\(result.errors)")
    #expect(result.errors.contains("install fuse3"), "\(result.errors)")
    #expect(runs.isEmpty)
  }

  @Test(.needs(.root)) func doctorReportsFUSEWithoutChangingItsExitCode() async throws {
    let with = try await StoatProgram.run(["doctor"])
    let without = try await runWithoutFUSE(["doctor"])
    #expect(with.output.contains("FUSE is usable"), "\(with.output)")
    #expect(without.output.contains("FUSE is not usable"), "\(without.output)")
    #expect(with.ending == without.ending)
  }
}
