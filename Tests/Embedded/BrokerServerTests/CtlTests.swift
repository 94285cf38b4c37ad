import AMQP
import BrokerServer
import Glibc
import Hosts
import Sockets
import TestNeeds
import TestSupport
import Testing

/// `stoat ctl` against a `stoat broker` that runs with its defaults in the same directory.
@Suite(.needs(.processes, gate: .extended)) struct CtlTests {
  /// The commands of RabbitMQ's guide to mirrored queues.
  private static let script = #"""
    set -e
    stoat ctl set_policy ha-all "^ha\\." '{"ha-mode":"all"}'
    stoat ctl set_policy ha-two "^two\\." \
      '{"ha-mode":"exactly", "ha-params": 2, "ha-sync-mode": "automatic"}'
    stoat ctl set_policy ha-nodes "^nodes\\." \
      '{"ha-mode": "nodes", "ha-params": ["rabbit@nodeA","rabbit@nodeB"]}'
    """#

  private func ctl(_ arguments: [String], in directory: ScratchDirectory) async throws
    -> CommandResult
  {
    try await StoatProgram.run(["ctl"] + arguments, in: directory.path)
  }

  @Test func rabbitmqctlsCommandsWorkVerbatim() async throws {
    let directory = try ScratchDirectory()
    let unreachable = try await ctl(["list_queues"], in: directory)
    #expect(unreachable.ending == .exited(69))

    let address = try NodeProcess.cluster(1, in: directory)[0].listen
    let broker = try StoatProgram.start(
      ["broker", "--listen", "\(address)"], in: directory.path, output: directory.file("log"))
    defer { LocalHost().signal(broker, SIGKILL) }
    let isUp = try await eventually(within: .seconds(30)) {
      try await ctl(["cluster_status"], in: directory).succeeded
    }
    try #require(isUp)

    let path = StoatProgram.path("") + ":/usr/bin:/bin"
    let shell = try await LocalHost().run(
      Command(
        "/bin/bash", ["-c", Self.script], environment: ["PATH": path],
        workingDirectory: directory.path), timeout: .seconds(60))
    try #require(shell.succeeded, "\(shell.errors)")
    let banner =
      #"Setting policy "ha-all" for pattern "^ha\." to "{"ha-mode":"all"}" with priority "0" "#
      + #"for vhost "/" ..."#
    #expect(shell.output.hasPrefix(banner + "\n"))

    let policies = try await ctl(["-q", "list_policies", "-p", "/"], in: directory)
    let rows: [String] = policies.output.split(separator: "\n").map { String($0) }
    try #require(rows.count == 4)
    #expect(rows[0] == "vhost\tname\tpattern\tapply-to\tdefinition\tpriority")
    #expect(rows[1] == "/\tha-all\t^ha\\.\tall\t{\"ha-mode\":\"all\"}\t0")

    let client = WireClient(address)
    for name in ["ha.a", "hat"] {
      _ = try await client.perform(.declare(QueueDeclaration(queue: name, durable: true)))
    }
    let queues = try await ctl(
      ["list_queues", "name", "policy", "pid", "messages", "-q", "--no-table-headers"],
      in: directory)
    #expect(queues.output == "ha.a\tha-all\t<n1>\t0\nhat\t\t<n1>\t0\n")

    let invalid = try await ctl(["set_policy", "p", ".", #"{"ha-params":2}"#], in: directory)
    #expect(invalid.ending == .exited(65))
    let unmirrored = try await ctl(["sync_queue", "hat"], in: directory)
    #expect(unmirrored.ending == .exited(69))
  }
}
