import ArgumentParser
import Program
import Store

/// `stoat bench`: the benchmarks, ratios measured side by side in one process.
struct Bench: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "bench",
    abstract: "Run benchmarks of Stoat itself.",
    discussion: """
      Each benchmark measures a component and a baseline in the same process and reports their \
      ratio.

      Example:
        stoat bench history
      """,
    subcommands: [BenchHistory.self, BenchCheck.self, BenchClient.self, BenchNightly.self])
}

/// `stoat bench history`: one recording thread into the store, beside a plain buffered write.
struct BenchHistory: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "history",
    abstract: "Measure how fast events are recorded.",
    discussion: """
      One thread records events to a history file. The baseline is a buffered write.

      Example:
        stoat bench history --events 1000000 --rounds 3
      """)

  @Option(help: "The number of events per round.")
  var events = 3_000_000

  @Option(help: "The number of rounds; medians are reported.")
  var rounds = 5

  @Option(help: "The directory for temporary files.")
  var directory = "."

  func run() throws {
    QuickBuild.warn(about: "bench")
    guard (1_000...100_000_000).contains(events), (1...99).contains(rounds) else {
      throw CommandFailure.usage("--events takes 1000 to 100000000 and --rounds 1 to 99")
    }
    let result = try HistoryBench.run(events: events, directory: directory, rounds: rounds)
    let millions = (result.eventsPerSecond / 10_000).rounded() / 100
    let bytes = (result.bytesPerEvent * 10).rounded() / 10
    let ratio = (result.ratio * 100).rounded() / 100
    Terminal.say("events per round      \(result.events), median of \(rounds)")
    Terminal.say("recorded              \(millions) million events/s")
    Terminal.say("on disk               \(bytes) bytes per event")
    Terminal.say("buffered write        \(ratio) times the recording time")
  }
}
