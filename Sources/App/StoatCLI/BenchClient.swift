import Planning
import ArgumentParser
import Benchmarks
import Execution
import Healing
import Program
import Clients
import Harness
import Hosts
import Requests
import Running
import Store
import SystemControl

/// `stoat bench client`: our client beside rabbitmq-c, against one node.
struct BenchClient: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "client",
    abstract: "Compare the throughput of Stoat's client and rabbitmq-c.",
    discussion: """
      Starts one RabbitMQ node. Each client publishes and gets persistent messages over one \
      connection. Reports the median rates and the median of their ratios.

      Example:
        stoat bench client --messages 10000 --bytes 4KiB
      """)

  @Option(help: "The number of messages per round and client.")
  var messages = 20_000

  @Option(help: "The message size, in bytes or with a unit such as 4KiB.")
  var bytes = BodySize(bytes: 1_000)

  @Option(help: "The maximum number of outstanding confirms, and of outstanding gets.")
  var window = 100

  @Option(help: "The number of rounds; medians are reported.")
  var rounds = 5

  @Option(help: "The directory for the node's files.")
  var runsDirectory = "runs"

  @OptionGroup(title: "System") var system: SystemArguments

  func run() async throws {
    QuickBuild.warn(about: "bench")
    guard (100...10_000_000).contains(messages), (24...1_048_576).contains(bytes.bytes),
      (1...10_000).contains(window), (1...99).contains(rounds)
    else {
      throw CommandFailure.usage(
        "--messages takes 100 to 10000000, --bytes 24 to 1048576, --window 1 to 10000, --rounds 1 "
          + "to 99")
    }
    var bench = ClientBench()
    (bench.messages, bench.bytes, bench.rounds) = (messages, bytes.bytes, rounds)
    (bench.window, bench.gets) = (window, window)
    let (chosen, system) = (bench, try await makeSystem())
    let result = try await InterruptWatch.run {
      try await ClientTrial.run(chosen, on: system) { kind, figures in
        Terminal.tell("\(kind.rawValue): \(Self.text(figures))\n")
      }
    } end: {
      for left in await system.stop() { Terminal.complain("not cleaned up: \(left)") }
    }
    for (index, kind) in bench.kinds.enumerated() {
      Terminal.say("\(kind.rawValue): \(Self.text(result.median(of: index)))")
    }
    let ratio = result.ratio(of: 0, to: 1)
    Terminal.say(
      "\(bench.kinds[0].rawValue) / \(bench.kinds[1].rawValue): "
        + "publishes \(Self.two(ratio.publishes)), gets \(Self.two(ratio.gets)), "
        + "CPU time \(Self.two(ratio.processor))")
  }

  private func makeSystem() async throws -> any SystemControl.System {
    let system = try await system.input.spec(notices: Terminal.notices)
    guard system.hosts == nil else {
      throw CommandFailure.usage(
        "this benchmark runs only on this machine: remove --hosts and --host")
    }
    let directory = try RunDirectory.create(
      under: Paths.absolute(runsDirectory), name: "bench-client", seed: 0,
      unixSeconds: Int(WallClock.unixNanoseconds() / 1_000_000_000))
    let cluster = ClusterPlan(
      nodes: 1, partitionHandling: .ignore, netTick: .seconds(60), bootDeadline: .seconds(120))
    return try await system.resolved().factory()(
      SystemRequest(
        cluster: cluster, directory: directory.path,
        journal: UndoLog(try JournalFile(directory.undo)),
        token: "stoat-bench-\(WallClock.unixNanoseconds())", relayLifetime: longest))
  }

  /// How long the relay has to live: both clients publish and get each message in far less than ten
  /// milliseconds.
  private var longest: Duration {
    .seconds(6 * 3600) + Duration.milliseconds(10) * (messages * rounds)
  }

  private static func text(_ figures: ClientBench.Figures) -> String {
    "\(Int(figures.publishes)) confirmed publishes/s, \(Int(figures.gets)) gets/s, "
      + "\(two(figures.processor)) µs of CPU time per message"
  }

  private static func two(_ value: Double) -> Double { (value * 100).rounded() / 100 }
}
