import CanonicalJSON
import Glibc
import Hosts
import Sockets
import TestNeeds
import TestSupport
import Testing

/// A user's configuration on a real node, and on brokers that cannot take one.
@Suite(.needs(.rabbitMQ)) struct NodeConfigurationTests {
  private static let password = "pw7Hq2xLm9Zr"
  private let host = LocalHost()
  private let scratch: ScratchDirectory

  init() throws { scratch = try ScratchDirectory() }

  private func compare(_ options: [String]) async throws -> CommandResult {
    let common = [
      "compare", "--kinds", "plain", "--nodes", "1", "--schedule", "none", "--no-control",
      "--load", "2s", "--rate", "150", "--prefetch", "20", "--runs-directory", scratch.file("runs"),
    ]
    return try await StoatProgram.run(common + options, in: scratch.path, timeout: .seconds(180))
  }

  /// Writes production files whose other systems are all at this loopback port.
  private func productionFiles(port: UInt16) throws -> [String] {
    let uri = "amqp://app:\(Self.password)@127.0.0.1:\(port)"
    let conf = """
      cluster_formation.peer_discovery_backend = consul
      cluster_formation.consul.host = 127.0.0.1
      cluster_formation.consul.port = \(port)
      cluster_formation.consul.acl_token = \(Self.password)
      default_pass = \(Self.password)
      log.syslog = true
      log.syslog.ip = 127.0.0.1
      log.syslog.port = \(port)
      log.file.level = debug
      heartbeat = 7
      raft.wal_max_size_bytes = 16000000

      """
    let advanced = """
      [{rabbit, [{credit_flow_default_credit, {300, 150}}]},
       {rabbitmq_shovel, [{shovels, [{out, [
         {source, [{uris, ["\(uri)"]}, {queue, <<"a">>}]},
         {destination, [{uris, ["\(uri)"]}]}]}]}]}].

      """
    let definitions = """
      {"users": [{"name": "app", "password": "\(Self.password)", "tags": []}],
       "parameters": [
         {"vhost": "/", "component": "federation-upstream", "name": "up",
          "value": {"uri": "\(uri)"}},
         {"vhost": "/", "component": "shovel", "name": "out",
          "value": {"src-uri": "\(uri)", "src-queue": "a", "dest-uri": "\(uri)"}}],
       "policies": [{"vhost": "/", "name": "all", "pattern": ".*", "apply-to": "queues",
         "priority": 0, "definition": {"federation-upstream-set": "all", "message-ttl": 600000}}]}
      """
    return [
      "--rabbitmq-conf", try scratch.write("my.conf", conf),
      "--advanced-config", try scratch.write("my.config", advanced),
      "--definitions", try scratch.write("my.json", definitions),
      "--plugin", "rabbitmq_shovel", "--plugin", "rabbitmq_federation",
    ]
  }

  @Test func aProductionConfigurationContactsNobodyAndLeaksNoPassword() async throws {
    let listener = try TCPSocket.listen(at: .loopback(port: 0))
    let datagrams = socket(AF_INET, Int32(SOCK_DGRAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
    defer { for descriptor in [listener.descriptor, datagrams] { close(descriptor) } }
    let bound = listener.endpoint.withSocketAddress { Glibc.bind(datagrams, $0, $1) }
    try #require(bound == 0)

    let run = try await SecretWatch(runsDirectory: scratch.file("runs")).expectNoLeak {
      try await compare(productionFiles(port: listener.endpoint.port))
    }
    try #require(run.ending == .exited(0), "\(run.output)\(run.errors)")
    var waiting = [listener.descriptor, datagrams].map {
      pollfd(fd: $0, events: Int16(POLLIN), revents: 0)
    }
    let arrivals = poll(&waiting, 2, 0)
    #expect(arrivals == 0)

    let directory = try #require(host.resolvedPath(scratch.file("runs/latest")))
    let packed = try await StoatProgram.run(["bundle", directory, scratch.file("run.tar.gz")])
    #expect(packed.ending == .exited(0), "\(packed.errors)")
    let script = "mkdir out && tar -xzf run.tar.gz -C out || exit 3; grep -rl \"$0\" runs out"
    let search = Command(
      "/bin/sh", ["-c", script, Self.password], environment: ["PATH": "/usr/bin:/bin"],
      workingDirectory: scratch.path)
    let found = try await host.run(search, timeout: .seconds(60))
    #expect(found.ending == .exited(1), "\(found.output)\(found.errors)")
    #expect(!(run.output + run.errors).contains(Self.password))

    let text = try #require(host.readText(directory + "/environment.json"))
    let environment = try JSONReader(JSONValue(parsing: text), path: "environment")
    let settings = try environment.object("system").object("settings")
    for (key, value) in [
      ("heartbeat", "7"), ("log.file.level", "debug"), ("raft.wal_max_size_bytes", "16000000"),
      ("rabbit.credit_flow_default_credit", "{300,150}"),
    ] {
      #expect(try settings.string("effective \(key)") == value)
    }
    #expect(
      text.contains("policy: message-ttl=600000; arguments: x-dead-letter-exchange="), "\(text)")
    #expect(text.contains("x-queue-type=classic"))
  }

  @Test func aRejectedSettingGivesRabbitMQsReasonAndLeavesNoProcess() async throws {
    let conf = try scratch.write("my.conf", "channel_max = 64\nheartbeat = soon\n")
    let run = try await compare(["--rabbitmq-conf", conf])
    #expect(run.ending == .exited(65), "\(run.output)\(run.errors)")
    for part in ["my.conf:2", "cannot be converted"] {
      #expect(run.errors.contains(part), "\(run.errors)")
    }
    #expect(!(run.output + run.errors).contains("restarting"))
    // Every process of a run writes its output into the run directory.
    let left = host.directoryEntries("/proc").filter { name in
      host.resolvedPath("/proc/\(name)/fd/1")?.hasPrefix(scratch.path + "/") == true
    }
    #expect(left.isEmpty)
  }

  @Test(arguments: [
    ("--plugin", "rabbitmq_top", "--plugin"), ("--policy", "queue-mode=lazy", "queue-mode"),
    ("--queue-arg", "x-queue-mode=lazy", "x-queue-mode"),
  ])
  func theEmbeddedBrokerRefusesWhatItLacks(option: String, value: String, part: String) async throws
  {
    let run = try await compare(["--system", "embedded", option, value])
    #expect(run.ending == .exited(64), "\(run.output)\(run.errors)")
    #expect(run.errors.contains(part), "\(run.errors)")
  }
}
