import ArgumentParser
import Benchmarks
import Program
import Environment
import Judging
import Report

/// `stoat bench check`: how fast histories are judged, beside a plain pass over the same events.
struct BenchCheck: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "check",
    abstract: "Measure how fast histories are parsed and checked.",
    discussion: """
      Uses the history of a correct queue with ten clients. The baseline is an in-memory pass over \
      the same events that sums their times.

      Example:
        stoat bench check --operations 1000000 --crashed 20
      """)

  @Option(help: "The history length in operations; may be repeated.")
  var operations = [10_000, 100_000, 1_000_000, 10_000_000]

  @Option(help: "One in this many operations never returns; 0 for none.")
  var crashed: UInt64 = 100

  @Option(help: "The number of rounds; medians are reported.")
  var rounds = 5

  @Option(help: "Also measure JSONL, EDN and each checker, up to this history length.")
  var textOperations = 1_000_000

  @Option(help: "The directory for temporary files.")
  var directory = "."

  func run() throws {
    QuickBuild.warn(about: "bench")
    guard operations.allSatisfy({ (100...50_000_000).contains($0) }), (1...99).contains(rounds)
    else {
      throw CommandFailure.usage("--operations takes 100 to 50000000 and --rounds 1 to 99")
    }
    for count in operations {
      let bench = CheckBench(
        operations: count, crashed: crashed, rounds: rounds, directory: directory,
        hasText: count <= textOperations)
      let result = try bench.run()
      Terminal.say("\(Readable.count(count)) operations, one in \(crashed) never returns")
      say("baseline pass", result.reference, result)
      for file in result.parse { say("parse \(file.name)", file.time, result) }
      for file in result.whole { say("\(file.name) to verdict", file.time, result) }
      for checker in result.checkers { say("checker \(checker.name)", checker.time, result) }
    }
  }

  private func say(_ what: String, _ time: Duration, _ result: CheckBenchResult) {
    let ratio = (time / result.reference * 10).rounded() / 10
    let name = what + String(repeating: " ", count: max(1, 27 - what.count))
    Terminal.say("  \(name)\(Readable.duration(time)), \(ratio) times the baseline")
  }
}
