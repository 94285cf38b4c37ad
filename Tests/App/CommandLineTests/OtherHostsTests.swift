import Hosts
import Store
import TestNeeds
import TestSupport
import Testing

/// The main job with its nodes on other hosts, as a user runs it: each host has an sshd of its own.
@Suite(.needs(.processes), .serialized) struct OtherHostsTests {
  private let scratch: ScratchDirectory
  private let host = LocalHost()

  init() throws { scratch = try ScratchDirectory() }

  private func options(for servers: [SSHServer]) throws -> [String] {
    try SSHServer.options(for: servers, in: scratch)
  }

  private func run() throws -> RunDirectory {
    let names = host.directoryEntries(scratch.file("runs")).filter { $0 != LatestLink.name }
    try #require(names.count == 1, "\(names)")
    return RunDirectory(existing: scratch.file("runs/\(names[0])"))
  }

  /// Only the program that hosts are given stays on them.
  private func expectNothingLeft(on servers: [SSHServer]) {
    for place in servers.indices {
      let names = host.directoryEntries(scratch.file("h\(place + 1)"))
      #expect(Set(names).isSubset(of: ["bin", "run.lock"]), "\(names)")
    }
  }

  /// Our own broker comes with the program that hosts are given: nothing is installed there.
  @Test func ourOwnBrokerLosesNothingOnThreeHosts() async throws {
    var servers: [SSHServer] = []
    for number in 1...3 { try await servers.append(SSHServer(at: "127.0.0.\(number)")) }
    let schedule = try scratch.write(
      "short.yaml",
      """
      name: short
      summary: Isolate the leader for a moment, then kill it.
      net-tick: 1s
      tail: 3s
      steps:
        - {at: 1s, fault: isolate, target: leader}
        - {after: 4s, fault: heal}
        - {after: 1s, fault: kill, target: step 0}
        - {after: 1s, fault: start, target: step 0}
      """)
    let words = [
      "compare", "--system", "embedded", "--schedule", schedule, "--kinds", "quorum",
      "--no-control",
    ]
    let result = try await StoatProgram.run(
      words + options(for: servers), in: scratch.path, timeout: .seconds(300))
    #expect(result.ending == .exited(0), "\(result.output)\(result.errors)")
    let faults = try JournalFile.read(run().faults).lines
    #expect(faults.count { $0.contains("\"proved\"") } == 4, "\(faults)")
    let directory = try run().path
    for node in 1...3 {
      let logs = host.directoryEntries("\(directory)/nodes/n\(node)/logs")
      #expect(logs.contains("stdout.log"), "\(logs)")
    }
    expectNothingLeft(on: servers)
  }

  private func rules(in namespace: String) async throws -> String {
    let command = TestNetwork.command(["nft", "list", "ruleset"], in: namespace)
    return try await host.run(command, timeout: .seconds(20)).output
  }

  /// Packets are dropped by the kernels of three machines, whose other rules stay as they are.
  /// scripts/soak/hosts cuts RabbitMQ's links in the same way.
  @Test(.needs(.root)) func packetsAreDroppedBetweenThreeMachines() async throws {
    let network = try await TestNetwork(3)
    var servers: [SSHServer] = []
    for (place, member) in network.members.enumerated() {
      try await servers.append(SSHServer(at: network.address(place + 1), inside: member))
    }
    let foreign = """
      add table ip shop; add chain ip shop visitors { type filter hook input priority 0; }; \
      add rule ip shop visitors tcp dport 9 counter drop
      """
    _ = try await host.run(
      TestNetwork.command(["nft", foreign], in: network.members[0]), timeout: .seconds(20))
    let before = try await rules(in: network.members[0])
    #expect(before.contains("visitors"))
    let schedule = try scratch.write(
      "isolate.yaml",
      """
      name: isolate
      summary: Isolate the leader for a while.
      net-tick: 4s
      tail: 3s
      steps:
        - at: 2s
          fault: isolate
          target: leader of quorum
        - after: 6s
          fault: heal
      """)
    let words = [
      StoatProgram.path("stoat"), "compare", "--schedule", schedule, "--kinds", "quorum",
      "--no-control", "--cuts", "nft", "--runs-directory", scratch.file("runs"), "--expect",
      "quorum:valid", "--system", "embedded",
    ]
    let result = try await host.run(
      TestNetwork.command(words + options(for: servers), in: network.hub), timeout: .seconds(500))
    #expect(result.ending == .exited(0), "\(result.output)\(result.errors)")
    let faults = try JournalFile.read(run().faults).lines
    #expect(faults.contains { $0.contains("isolate") && $0.contains("\"proved\"") }, "\(faults)")
    #expect(try await rules(in: network.members[0]) == before)
    for member in network.members.dropFirst() { #expect(try await rules(in: member).isEmpty) }
    expectNothingLeft(on: servers)
  }

  /// Whatever carries a run's mark under the host's directory, from a directory that knows no run.
  @Test func whatADeadControllerLeftIsHealedFromAnywhere() async throws {
    let servers = [try await SSHServer(at: "127.0.0.1"), try await SSHServer(at: "127.0.0.2")]
    let options = try options(for: servers)
    let token = "stoat-dead-\(UInt64.random(in: 0 ... .max))"
    let run = scratch.file("h1/\(token)")
    func start(
      _ program: String, _ arguments: [String], _ token: String, _ log: String
    ) throws -> ProcessIdentity {
      try host.spawn(
        Daemon(
          program, arguments, environment: ["PATH": "/usr/bin:/bin", "STOAT_RUN": token],
          workingDirectory: "/", output: log))
    }
    try host.makeDirectory("\(run)/network")
    let log = "\(run)/network/log"
    _ = try start("/bin/sleep", ["300"], token, log)
    let stopped = try start("/bin/sleep", ["300"], token, log)
    host.signal(stopped, 19)
    let relay = StoatProgram.path("stoat-node")
    _ = try start(relay, ["relay", "--control", "\(run)/network/relay.sock"], token, log)
    let stranger = try start("/bin/sleep", ["300"], "stoat-other", scratch.file("other"))
    #expect(await eventually { host.directoryEntries("\(run)/network").contains("relay.sock") })

    // What the dead controller's own agent has left.
    for name in ["agent-dead.lock", "agent-dead.journal"] { try scratch.write("h1/\(name)", "1") }

    let healed = try await StoatProgram.run(["heal", "--purge"] + options, in: scratch.path)
    #expect(healed.ending == .exited(0), "\(healed.output)\(healed.errors)")
    #expect(healed.output.contains("stopped the TCP proxy"), "\(healed.output)")
    #expect(host.processes(marked: token) == [])
    #expect(host.directoryEntries(scratch.file("h1")) == [])
    #expect(host.isAlive(stranger))
    host.signal(stranger, 9)
    let twice = try await StoatProgram.run(["heal"] + options, in: scratch.path)
    #expect(twice.ending == .exited(0) && !twice.output.contains("stopped"), "\(twice.output)")
    // The servers live until here.
    expectNothingLeft(on: servers)
  }

  /// No kernel is asked to duplicate packets where there are only relays.
  @Test func packetFaultsAreRefusedBeforeAnythingStarts() async throws {
    let schedule = try scratch.write(
      "loss.yaml",
      """
      name: loss
      summary: Some packets come twice.
      steps:
        - {at: 2s, fault: slow-links, target: n1, conditions: {doubles: 2%}}
        - {after: 5s, fault: heal}
      """)
    let result = try await StoatProgram.run(["compare", "--schedule", schedule], in: scratch.path)
    #expect(result.ending == .exited(69) && result.errors.contains("netem"), "\(result.errors)")
    #expect(!host.isDirectory(scratch.file("runs")))
  }

  @Test func doctorTellsWhatHostsHave() async throws {
    let servers = [try await SSHServer(at: "127.0.0.1"), try await SSHServer(at: "127.0.0.2")]
    let options = try options(for: servers)
    let result = try await StoatProgram.run(["doctor"] + options)
    #expect(result.ending == .exited(0), "\(result.output)\(result.errors)")
    for word in ["h1", "h2", "RabbitMQ", "clock ahead by", "127.0.0.2", "packet faults"] {
      #expect(result.output.contains(word), "\(result.output)")
    }
    servers[1].stop()
    let other = try await StoatProgram.run(["doctor"] + options)
    #expect(other.ending == .exited(69) && other.output.contains("host h2: "), "\(other.output)")
  }
}
