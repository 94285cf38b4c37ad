import Hosts
import Harness
import Operations
import Store
import SystemControl
import Systems
import TestClusters
import TestSupport
import Testing

extension LiveLiarTests {
  /// `stoat compare --attach` on the shared node itself, without a lying proxy.
  @Suite struct AttachTests {}
}

extension LiveLiarTests.AttachTests {
  @Test func onlyClientsAndTheirLinksAreTouched() async throws {
    let scratch = try ScratchDirectory()
    let cluster = try SharedCluster.current
    try await expectRefusalsEndAtOnce(cluster.login, cluster.endpoint, scratch)
    // Each run has its own queues, relay and directory.
    try await withThrowingTaskGroup(of: Void.self) { group in
      group.addTask { try await expectClientFaultsProved(cluster.uri, scratch) }
      group.addTask { try await expectMoreThanThatNotExercised(cluster.uri, scratch) }
      group.addTask { try await expectTLSIsSpoken(cluster.login, cluster.endpoint, scratch) }
      try await group.waitForAll()
    }
  }

  /// Behind a port that speaks TLS everything works as before, for both clients, if the server
  /// proves who it is; else the run ends at once and says why.
  private func expectTLSIsSpoken(
    _ login: String, _ broker: Endpoint, _ scratch: ScratchDirectory
  ) async throws {
    let server = try await TLSServer.start(before: broker, in: scratch)
    defer { server.stop() }
    let uri = "amqps://\(login)@localhost:\(server.port)"
    func compare(_ options: [String]) async throws -> CommandResult {
      try await StoatProgram.run(
        [
          "compare", "--attach", uri, "--no-control", "--load", "5s", "--runs-directory",
          scratch.file("tls"),
        ] + options, timeout: .seconds(180))
    }
    for client in ["stoat", "rabbitmq-c"] {
      let run = try await compare(["--attach-ca", server.authority, "--client", client])
      #expect(run.ending == .exited(0), "\(client): \(run.output)\(run.errors)")
    }
    for (options, reason) in [
      ([], "issuer certificate"),
      (["--attach-ca", server.authority, "--attach-name", "other.test"], "hostname mismatch"),
    ] as [([String], String)] {
      let run = try await compare(options)
      #expect(run.ending == .exited(69), "\(run.output)\(run.errors)")
      #expect(run.errors.contains(reason) && !run.errors.contains(login), "\(run.errors)")
    }
  }

  private func expectClientFaultsProved(_ uri: String, _ scratch: ScratchDirectory) async throws {
    let schedule = try scratch.write(
      "clients.yaml",
      """
      name: clients
      summary: Cut and reset the clients of the node.
      tail: 4s
      steps:
        - at: 2s
          fault: cut-clients
          target: n1
        - after: 2s
          fault: heal
        - after: 1s
          fault: reset-clients
          target: n1
      """)
    let run = try await StoatProgram.run(
      ["compare", "--verbose", "--schedule", schedule, "--runs-directory", scratch.file("b")],
      environment: ["STOAT_ATTACH": uri], timeout: .seconds(180))
    // Nothing is lost, and that the queues are empty is proved over the protocol.
    #expect(run.ending == .exited(0), "\(run.output)\(run.errors)")
    #expect(run.output.contains("eventual-drain"), "\(run.output)")
    let names = LocalHost().directoryEntries(scratch.file("b"))
    let directory = RunDirectory(existing: "\(scratch.file("b"))/\(try #require(names.first))")
    let faults = try JournalFile.read(directory.faults).lines
    #expect(faults.count { $0.contains("\"proved\"") } == 3, "\(faults)")
    let results = String(decoding: try SmallFile.read(directory.results), as: UTF8.self)
    #expect(results.contains("STOAT_ATTACH=amqp://USER:PASSWORD@"))
    for name in LocalHost().directoryEntries(directory.path) {
      let bytes = LocalHost().readText("\(directory.path)/\(name)", limit: 1 << 26) ?? ""
      #expect(!bytes.contains(password(in: uri)), "\(name)")
    }
    #expect(!run.errors.contains("booting") && !run.errors.contains("taking the cluster down"))
  }

  private func password(in uri: String) -> String {
    String(uri.split(separator: "@")[0].split(separator: ":").last ?? "")
  }

  /// A broker that will not is not asked again and again, and its answer is told.
  private func expectRefusalsEndAtOnce(
    _ login: String, _ endpoint: Endpoint, _ scratch: ScratchDirectory
  ) async throws {
    let place = "\(endpoint.host):\(endpoint.port)"
    for (uri, code) in [
      ("amqp://guest:guest@\(place)", "403"), ("amqp://\(login)@\(place)/nowhere", "530"),
    ] {
      let file = try scratch.write("address", uri + "\n")
      let run = try await StoatProgram.run(
        [
          "compare", "--attach-file", file, "--no-control", "--load", "5s",
          "--runs-directory", scratch.file("a"),
        ])
      #expect(run.ending == .exited(69), "\(run.output)\(run.errors)")
      #expect(run.errors.contains("the broker refused the clients: "), "\(run.errors)")
      #expect(run.errors.contains(code), "\(run.errors)")
    }
  }

  private func expectMoreThanThatNotExercised(
    _ uri: String, _ scratch: ScratchDirectory
  ) async throws {
    let run = try await StoatProgram.run(
      [
        "compare", "--attach", uri, "--kinds", "plain,quorum", "--schedule",
        "kill-leader", "--no-control", "--load", "18s", "--runs-directory", scratch.file("c"),
      ], timeout: .seconds(180))
    #expect(run.ending == .exited(2), "\(run.output)\(run.errors)")
    #expect(run.output.contains("not verified"), "\(run.output)")
    // Nobody can see from there whether a queue is mirrored, or reach nodes without an address.
    for (options, reason) in [
      (["--kinds", "plain,mirrored"], "a cluster policy"), (["--nodes", "3"], "3 nodes"),
    ] {
      let refused = try await StoatProgram.run(
        ["compare", "--attach", uri, "--runs-directory", scratch.file("e")] + options)
      #expect(refused.ending == .exited(64), "\(refused.output)\(refused.errors)")
      #expect(refused.errors.contains(reason), "\(refused.errors)")
    }
    let nobody = try await StoatProgram.run(
      ["compare", "--attach", "amqp://127.0.0.1:1", "--runs-directory", scratch.file("d")])
    #expect(nobody.ending == .exited(69), "\(nobody.output)\(nobody.errors)")
    #expect(nobody.errors.contains("127.0.0.1:1"), "\(nobody.errors)")
  }
}
