import Glibc
import CanonicalJSON
import EmbeddedCluster
import Environment
import Harness
import Hosts
import Liar
import Operations
import Scenarios
import Store
import SystemControl
import Systems
import TestClusters
import TestSupport
import Workloads

@testable import Execution
@testable import Planning
@testable import Judging

/// One run against a liar, and what came out.
struct LieTrial {
  /// How often the broker lied.
  var lies: Int
  /// What was violated, by guarantee, of whatever queue.
  var violated: Set<String>
  /// Whether a queue violated what the plan requires of it or says that it claims.
  var isDecisive = false
  /// `dropped-by-policy` of each queue that has this measure; only of attached runs.
  var dropped: [Int] = []
  /// The IDs of the messages that the accounts call lost and unaccounted; not of attached runs.
  var lost: Set<String> = []
  var unaccounted: Set<String> = []
  /// The messages that the liar confirmed and swallowed; only on one node of our own.
  var trueLosses: Set<String> = []
  var lateConfirms = 0
  /// The publishes of the load.
  var attempts = 0
  /// How the program ended; nil where it was not run as one.
  var ending: CommandResult.Ending?
  /// What it said, for the messages of tests.
  var words: String

  /// Runs `stoat compare --attach` against a broker that runs already.
  static func attached(
    _ broker: LyingBroker, settings: LieSettings, to real: TestCluster, in scratch: ScratchDirectory
  ) async throws -> LieTrial {
    try await LyingProxy.run(broker, before: real.endpoint.host, port: real.endpoint.port) {
      proxy in
      let runs = scratch.file("attached-\(proxy.port)")
      let result = try await StoatProgram.run(
        [
          "compare", "--attach", "amqp://\(real.login)@127.0.0.1:\(proxy.port)", "--no-control",
          "--verbose", "--runs-directory", runs,
        ] + settings.arguments, timeout: .seconds(300))
      let found = try violations(of: runs)
      return LieTrial(
        lies: proxy.lies, violated: found.violated, isDecisive: found.isDecisive,
        dropped: found.dropped, ending: result.ending,
        // Lines end where the terminal wants them to.
        words: (result.output + result.errors).split(whereSeparator: \.isWhitespace)
          .joined(separator: " "))
    }
  }

  /// Runs a comparison on a cluster of its own, of one node, whose endpoint is the liar's. The node
  /// is the embedded broker, which boots at once, and RabbitMQ in `make soak`.
  static func own(
    _ broker: LyingBroker, settings: LieSettings, in scratch: ScratchDirectory
  ) async throws -> LieTrial {
    defer { withExtendedLifetime(scratch) {} }
    let (directory, plan) = (scratch.file("own"), settings.plan)
    if LyingBrokerTests.areAll {
      let real = try await TestCluster(TestCluster.plan(nodes: 1), in: scratch).system
      return try await proxied(broker, before: real, .rabbitmq, plan: plan, directory: directory)
    }
    let (host, cluster) = (LocalHost(), scratch.file("cluster"))
    let options = ClusterOptions(nodeExecutable: StoatProgram.path("stoat-node"))
    let place = NodeHost(
      host: host, address: NodeLayout.ownAddress, directory: cluster,
      nodeExecutable: options.nodeExecutable)
    let real = try await EmbeddedSystem(
      on: [place], from: host, plan: plan.cluster, directory: cluster, journal: RecordingJournal(),
      token: "liar-\(UInt64.random(in: 0 ... .max))", options: EmbeddedSystem.Options(options))
    return try await proxied(broker, before: real, .embedded, plan: plan, directory: directory)
  }

  /// The same on the RabbitMQ node that the suite shares, with queues of its own.
  static func shared(
    _ broker: LyingBroker, settings: LieSettings, in scratch: ScratchDirectory
  ) async throws -> LieTrial {
    defer { withExtendedLifetime(scratch) {} }
    var plan = settings.plan
    let suffix = "-\(UInt32.random(in: 0 ... .max))"
    for index in plan.queues.indices { plan.queues[index].name += suffix }
    return try await proxied(
      broker, before: TestClusters.SharedCluster.current.system, .rabbitmq, plan: plan,
      directory: scratch.file("own"), isShared: true)
  }

  private static func proxied(
    _ broker: LyingBroker, before real: some QueueInspection, _ kind: SystemSpec.Broker,
    plan: TestPlan, directory: String, isShared: Bool = false
  ) async throws -> LieTrial {
    let endpoint = real.endpoint(of: NodeID(1))
    return try await LyingProxy.run(broker, before: endpoint.host, port: endpoint.port) { proxy in
      let system = LyingSystem(real, behind: [proxy], isShared: isShared)
      var trial = try await judge(plan, on: system, kind, directory) { proxy.lies }
      trial.trueLosses = Set(proxy.falselyConfirmed)
      return trial
    }
  }

  /// Runs a scenario for quorum queues on a cluster of RabbitMQ 4, each node of which is behind a
  /// liar.
  static func cluster(
    _ lie: Lie?, period: Int, under scenario: Scenario, in scratch: ScratchDirectory
  ) async throws -> LieTrial {
    var options = try PlanOptions(scenario.aimed(atOneOf: [.quorum]))
    options.kinds = [.quorum]
    let (directory, plan) = (scratch.file("own"), options.plan())
    let home = TestedRabbitMQ.home(of: "4.0.5")
    let cluster = try await TestCluster(plan.cluster, home: home, in: scratch) {
      $0.usesKhepri = true
    }
    let real = cluster.system
    let places = real.nodes.map { real.endpoint(of: $0) }
    return try await LyingProxy.run(lie, period: period, before: places) { proxies in
      try await judge(plan, on: LyingSystem(real, behind: proxies), .rabbitmq, directory) {
        proxies.reduce(0) { $0 + $1.lies }
      }
    }
  }

  /// `stoat` ignores SIGPIPE: a node that is killed leaves pipes and sockets that nobody reads.
  private static let ignoresPipes: Void = { signal(SIGPIPE, SIG_IGN) }()

  private static func judge(
    _ plan: TestPlan, on system: some QueueInspection, _ kind: SystemSpec.Broker,
    _ directory: String, lies: () -> Int
  ) async throws -> LieTrial {
    _ = ignoresPipes
    let comparison = ClusterRun(
      RunSpec(plan: plan, system: SystemSpec(kind)), base: directory, reproduce: "",
      makeSystem: { _ in system })
    let run = try await Recount.comparingRuns(in: directory) {
      let result = try await RunCheck.result(of: comparison.record { _ in })
      let stored = RunDirectory(existing: result.run.identity.directory)
      try stored.write(Array(ResultsFile.text(result).utf8), to: stored.results)
      return result.run
    }
    let violated = run.queues.flatMap(\.findings).filter { $0.judgement == .violated }
    let missing = run.queues.compactMap(\.account).flatMap(\.missing)
    let open = missing.filter { if case .unaccounted = $0.placement { true } else { false } }
    return LieTrial(
      lies: lies(), violated: Set(violated.map { $0.guarantee.rawValue }),
      lost: Set(missing.filter { $0.placement == .lost }.map(\.message.description)),
      unaccounted: Set(open.map(\.message.description)),
      lateConfirms: run.queues.reduce(0) { $0 + ($1.totals?.lateConfirms ?? 0) },
      attempts: run.queues.reduce(0) { $0 + ($1.totals?.attempts ?? 0) }, ending: nil,
      words: "\(run.verdict) \(run.judgement.doubts)")
  }

  private static func violations(
    of runs: String
  ) throws -> (violated: Set<String>, isDecisive: Bool, dropped: [Int]) {
    var violated: Set<String> = []
    var isDecisive = false
    var dropped: [Int] = []
    for name in LocalHost().directoryEntries(runs) where name != LatestLink.name {
      let file = RunDirectory(existing: "\(runs)/\(name)").results
      let results = JSONReader(try JSONValue(parsing: SmallFile.read(file)), path: "results")
      for queue in try results.member("run").array("queues") {
        for measure in try queue.array("measures")
        where try measure.string("name") == "dropped-by-policy" {
          dropped.append(try measure.integer("count", in: 0...Int.max))
        }
        let promised = try (queue.array("required") + queue.array("claimed")).map {
          try $0.string()
        }
        for finding in try queue.array("findings")
        where try finding.string("judgement") == "violated" {
          let guarantee = try finding.string("guarantee")
          violated.insert(guarantee)
          isDecisive = isDecisive || promised.contains(guarantee)
        }
      }
    }
    return (violated, isDecisive, dropped)
  }
}

/// What has to be run for a lie to be told: who gives nothing back has nothing forgotten.
struct LieSettings {
  var workload: any Workload.Type = QueueWorkload.self
  var parameters: [(name: String, value: Int64)] = []
  var seed: UInt64 = 1
  /// The drain deadline on a cluster of our own.
  var drain = Duration.seconds(30)
  /// The confirm deadline there; nil for the default.
  var confirm: Duration?
  /// Further options of an attached run.
  var options: [String] = []
  var kinds: [QueueKind] = [.plain, .quorum]
  var queueArguments: QueueSettings = [:]
  /// How long the load is, in seconds.
  static let load = 5

  var arguments: [String] {
    let sets: [String] = parameters.flatMap { ["--set", "\($0.name)=\($0.value)"] }
    let run = ["--load", "\(Self.load)s", "--workload", workload.name, "--seed", String(seed)]
    return run + sets + options
  }

  var plan: TestPlan {
    var options = PlanOptions()
    options.seed = seed
    options.kinds = kinds
    options.cluster.nodes = 1
    options.load = .seconds(Self.load)
    // What is not empty by then never is.
    options.deadlines.drain = drain
    if let confirm { options.deadlines.confirm = confirm }
    options.use(workload)
    for (name, value) in parameters { options.set(WorkloadSettings.Entry(name, value)) }
    var plan = options.plan()
    for index in plan.queues.indices { plan.queues[index].options.arguments = queueArguments }
    return plan
  }

  /// Consumers that have several messages in hand.
  static let usual = LieSettings(parameters: [("prefetch", 5), ("hold-ns", 20_000_000)])
  /// Consumers that ask for each message.
  static let getting = LieSettings(parameters: [
    ("consumers-per-node", 0), ("getters-per-node", 1), ("get-pause-ns", 5_000_000), ("hold-ns", 0),
  ])
  /// The same, slower than the publisher, so that messages wait; each was confirmed before the next
  /// was published, so that there is one order.
  static let gettingSlowly = LieSettings(parameters: [
    ("consumers-per-node", 0), ("getters-per-node", 1), ("get-pause-ns", 5_000_000),
    ("hold-ns", 60_000_000), ("window", 1),
  ])
  /// A consumer that is slower than the publisher and takes one message at a time.
  static let slow = LieSettings(parameters: [("prefetch", 1), ("hold-ns", 80_000_000)])
  /// Consumers that give messages back.
  static let requeuing = LieSettings(workload: RequeueWorkload.self)
}

extension Lie {
  var settings: LieSettings {
    switch self {
    case .emptyWhileReady: .getting
    case .swapsGets: .gettingSlowly
    case .exceedsPrefetch: .slow
    case .forgetsRequeued, .unflagsReturned: .requeuing
    case .forgetsDeadLetter: LieSettings(workload: DeadLetterWorkload.self)
    case .sharesHeld:
      LieSettings(parameters: LieSettings.usual.parameters + [("consumers-per-node", 2)])
    // The drain always times out; `no-orphans` needs five seconds without activity.
    case .ignoresAcks: LieSettings(parameters: LieSettings.usual.parameters, drain: .seconds(10))
    default: .usual
    }
  }

  /// At which of its opportunities it is told: a consumer's prefetch is said once, and who flags
  /// everything flags everything.
  var period: Int { self == .exceedsPrefetch || self == .flagsEverything ? 1 : 10 }
}
