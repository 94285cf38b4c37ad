import Program
import Harness
import Hosts
import TestNeeds
import TestSupport
import Testing

/// The user's configuration, as options and as scenario keys, through `stoat plan`.
@Suite(.needs(.processes)) struct ConfigurationOptionTests {
  private let scratch: ScratchDirectory

  private static let definitions = """
    {"users": [{"name": "app", "password_hash": "hunter2"}],
     "queues": [{"name": "orders", "vhost": "/", "arguments": {"x-max-length": 700}}],
     "policies": [{"vhost": "/", "name": "pairs", "pattern": "^(orders|stoat.mine)",
       "definition": {"ha-mode": "exactly", "ha-params": 2, "message-ttl": 70000}}]}
    """

  init() throws {
    scratch = try ScratchDirectory()
    try Paths.makeDirectory(scratch.file("conf.d"))
    let files = [
      ("conf.d/10-base.conf", "heartbeat = 20\ncluster_partition_handling = autoheal\n"),
      ("conf.d/20-site.conf", "\u{FEFF}heartbeat = 30\r\ndefault_pass = hunter2\r\n"),
      ("conf.d/README", "not a configuration"), ("definitions.json", Self.definitions),
      ("slow.conf", "net_ticktime = 20\ncluster_partition_handling = pause_minority\n"),
      ("broken.conf", "heartbeat = 20\nheartbeat\n"),
      ("enabled_plugins", "[rabbitmq_management,rabbitmq_shovel].\n"),
    ]
    for (name, text) in files { try scratch.write(name, text) }
  }

  /// A scenario whose third line begins with `keys`.
  private func scenario(_ keys: String) throws -> [String] {
    let steps = "steps: [{at: 2s, fault: restart, target: n2}]"
    let text = "name: mine\nsummary: A test.\n\(keys)\n\(steps)\n"
    return ["--scenario", try scratch.write("mine.yaml", text)]
  }

  private func run(_ arguments: [String]) async throws -> CommandResult {
    let kinds = arguments.first == "plan" ? ["--kinds", "mirrored,quorum"] : []
    return try await StoatProgram.run(arguments + kinds, in: scratch.path)
  }

  private func plan(_ arguments: [String]) async throws -> TestPlan {
    let result = try await run(["plan"] + arguments)
    try #require(result.succeeded, "\(result.errors)")
    #expect(!(result.output + result.errors).contains("hunter2"))
    return try TestPlan(parsing: result.output)
  }

  @Test func scenarioKeysMakeThePlanOfTheOptions() async throws {
    let options = [
      "--rabbitmq-conf", "conf.d", "--definitions", "definitions.json", "--like", "orders",
      "--policy", "max-length-bytes=9000000", "--queue-arg", "x-overflow=reject-publish",
      "--plugin", "enabled_plugins", "--producers", "2", "--promote-on-shutdown", "always",
    ]
    let given = try await plan(scenario("") + options)
    #expect(given.cluster.partitionHandling == .autoheal)
    #expect(given.cluster.configuration.settings == [ConfSetting("heartbeat", "30")])
    #expect(given.cluster.configuration.plugins == ["rabbitmq_management"])
    #expect(given.queues[0].mirroring.replicas == 2)
    #expect(given.queues[0].mirroring.promoteOnShutdown == .always)
    #expect(given.queues[0].options.arguments["x-max-length"] == .integer(700))
    let keys = """
      rabbitmq-conf: conf.d
      definitions: definitions.json
      like: orders
      policy: {max-length-bytes: 9000000}
      queue-args: {x-overflow: reject-publish}
      plugins: [rabbitmq_management, rabbitmq_shovel]
      traffic: {producers: 2}
      mirroring: {promote-on-shutdown: always}
      """
    // From another directory: the paths are relative to the scenario.
    let arguments = try ["plan", "--kinds", "mirrored,quorum"] + scenario(keys)
    let written = try await StoatProgram.run(arguments)
    #expect(written.output.contains(given.canonicalText), "\(written.errors)")
  }

  @Test func flagsOverrideFilesWhichOverrideTheScenario() async throws {
    let own = try scenario(
      """
      rabbitmq-conf: [conf.d, {raft: {wal_max_size_bytes: 8000000}, default_pass: hunter2}]
      partition-handling: ignore
      mirroring: {replicas: 1}
      policy: {message-ttl: 5000, max-length: 9}
      """)
    let files = ["--rabbitmq-conf", "slow.conf", "--definitions", "definitions.json"]
    let flags = ["--partition-handling", "autoheal", "--net-tick", "6s", "--mirrors", "3"]
    var plans: [TestPlan] = []
    for arguments in [own, own + files, own + files + flags] {
      plans.append(try await plan(arguments))
    }
    #expect(plans.map(\.cluster.partitionHandling) == [.ignore, .pauseMinority, .autoheal])
    #expect(plans.map(\.cluster.netTick) == [.seconds(5), .seconds(20), .seconds(6)])
    #expect(plans.map { $0.queues[0].mirroring.replicas } == [1, 2, 3])
    let policy = plans[1].queues[0].policy
    #expect(policy == ["max-length": .integer(9), "message-ttl": .integer(70_000)])
    let keys = plans[1].cluster.configuration.settings.map(\.key)
    #expect(keys == ["heartbeat", "raft.wal_max_size_bytes"])
    // The pattern of the policy matches the scenario's queues, and not the control's.
    let control = try await plan(own + files + ["--control"])
    #expect(control.cluster == plans[1].cluster)
    #expect(control.queues[0].policy == policy)
  }

  @Test func limitsAmongTheParametersAreQueueArguments() async throws {
    let own = try scenario("workload: {name: queue, set: {max-length: 40, overflow: drop-head}}")
    let queue = try await plan(own + ["--set", "max-length=60,message-ttl=2m"]).queues[0]
    let expected: QueueSettings = [
      "x-max-length": .integer(60), "x-message-ttl": .integer(120_000),
      "x-overflow": .string("drop-head"),
    ]
    #expect(queue.options.arguments == expected)
    let dead = try await plan(["--workload", "dead-letter", "--set", "message-ttl=2s"]).queues[0]
    #expect(dead.options.messageTTL == .seconds(2) && dead.options.arguments.isEmpty)
  }

  @Test func noticesNameOmissionsAndTheNetTick() async throws {
    let arguments = ["plan", "--rabbitmq-conf", "conf.d", "--rabbitmq-conf", "slow.conf"]
    let errors = try await run(arguments).errors
    #expect(errors.contains("default_pass") && errors.contains("--net-tick 5s"), "\(errors)")
    #expect(try await !run(arguments + ["--net-tick", "20s"]).errors.contains("net_ticktime"))
  }

  private static let badOptions: [(arguments: [String], status: Int32, text: String)] = [
    (["plan", "--rabbitmq-conf", "absent.conf"], 64, "absent.conf"),
    (["plan", "--rabbitmq-conf", "broken.conf"], 65, "broken.conf:2"),
    (["plan", "--rabbitmq-conf", "-", "--definitions", "-"], 64, "standard input"),
    (["plan", "--policy", "max-length=many"], 64, "--policy"),
    (["plan", "--definitions", "definitions.json", "--like", "order"], 64, "orders"),
    (["plan", "--set", "overflow=spill"], 64, "drop-head"),
    (["plan", "--partition-handling", "pause_if_all_down"], 64, "--rabbitmq-conf"),
    (["simulate", "--policy", "max-length=5"], 64, "--queue-arg"),
  ]

  @Test func badOptionsAreRefused() async throws {
    for (arguments, status, text) in Self.badOptions {
      let result = try await run(arguments)
      #expect(result.ending == .exited(status), "\(arguments)")
      #expect(result.errors.contains(text), "\(result.errors)")
    }
  }

  @Test(arguments: [
    ("partition-handling: pause_if_all_down", "mine.yaml:3"),
    ("policy:\n  max-length: 5\n  max-length-bytes: many", "mine.yaml:5"),
    ("rabbitmq-conf:\n  heartbeat: 5\n  net_ticktime: soon", "mine.yaml:5"),
    ("rabbitmq-conf: |\n  heartbeat = 5\n  net_ticktime = soon", "mine.yaml:5"),
    ("rabbitmq-conf: broken.conf", "broken.conf:2"), ("like: orders", "mine.yaml:3"),
  ])
  func badKeysAreRefusedWithTheirLine(keys: String, place: String) async throws {
    let result = try await run(["scenarios", scenario(keys)[1]])
    #expect(result.ending == .exited(65))
    #expect(result.errors.contains(place), "\(result.errors)")
  }
}
