import CanonicalJSON
import Hosts
import Store
import TestNeeds
import TestSupport
import Testing

/// RabbitMQ on three hosts, each with its own sshd. scripts/soak/hosts runs whole scenarios there.
@Suite(.needs(.rabbitMQ, gate: .extended)) struct OtherHostsClusterTests {
  private let host = LocalHost()

  @Test func settingsReachTheHostsAndLogsComeBack() async throws {
    let scratch = try ScratchDirectory()
    var servers: [SSHServer] = []
    for number in 1...3 { try await servers.append(SSHServer(at: "127.0.0.\(number)")) }
    defer { withExtendedLifetime(servers) {} }
    let conf = try scratch.write("my.conf", "raft.wal_max_size_bytes = 64000000\n")
    let scenario = try scratch.write(
      "s.yaml",
      """
      name: s
      summary: Cut a node off for less than a net tick.
      net-tick: 20s
      tail: 3s
      steps:
        - {at: 2s, fault: isolate, target: n3}
        - {after: 3s, fault: heal}
      """)
    let words = [
      "compare", "--scenario", scenario, "--no-control", "--queue-types", "mirrored,quorum",
      "--rabbitmq-conf", conf, "--policy", "dead-letter-exchange=unused",
    ]
    let result = try await StoatProgram.run(
      words + TestedRabbitMQ.options + SSHServer.options(for: servers, in: scratch),
      in: scratch.path,
      timeout: .seconds(900))
    #expect(result.ending == .exited(0), "\(result.output)\(result.errors)")

    let run = RunDirectory(existing: scratch.file("runs/latest"))
    let faults = try JournalFile.read(run.faults).lines
    #expect(faults.count { $0.contains("\"proved\"") } == 2, "\(faults)")
    let text = try #require(host.readText(run.environment))
    let environment = try JSONReader(JSONValue(parsing: text), path: "environment")
    let settings = try environment.object("system").object("settings")
    #expect(try settings.string("effective raft.wal_max_size_bytes") == "64000000")
    for kind in ["mirrored", "quorum"] {
      let queue = try settings.string("effective queue stoat.s.\(kind)")
      // Nodes that disagree are listed one by one instead.
      #expect(queue.hasPrefix("policy: dead-letter-exchange=unused"), "\(queue)")
    }
    for node in 1...3 {
      #expect(host.directoryEntries("\(run.path)/nodes/n\(node)/logs").count > 1)
      let left = host.directoryEntries(scratch.file("h\(node)"))
      #expect(Set(left).isSubset(of: ["bin", "run.lock"]), "\(left)")
    }
  }
}
