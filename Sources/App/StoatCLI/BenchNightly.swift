import ArgumentParser
import Benchmarks
import Program
import Judging

/// `stoat bench nightly`: how a nightly store scales with the number of stored runs.
struct BenchNightly: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "nightly",
    abstract: "Measure how a nightly store scales.",
    discussion: """
      Generates stores with 50 runs per night, rebuilds each and adds a night to it. The baseline \
      is the smallest store.

      Example:
        stoat bench nightly --runs 1000,10000
      """)

  @Option(help: "The numbers of stored runs, separated by commas.")
  var runs = "1000,10000"

  @Option(help: "The directory for temporary files.")
  var directory = "."

  func run() throws {
    QuickBuild.warn(about: "bench")
    let bench = NightlyBench(directory: directory)
    var baseline: NightlyBench.Measurement?
    for size in try sizes() {
      let result = try bench.run(runs: size)
      var title = "\(Readable.count(result.runs)) stored runs"
      if let baseline { title += times(Double(result.runs) / Double(baseline.runs)) }
      Terminal.say(title)
      say("rebuild the index   ", result.index, baseline?.index)
      say("rebuild all outputs ", result.rebuild, baseline?.rebuild)
      say("add a night         ", result.addition, baseline?.addition)
      if let bytes = result.peakBytes {
        Terminal.say("  peak memory          \(bytes / 1_000_000) MB")
      }
      if baseline == nil { baseline = result }
    }
  }

  /// In ascending order, because the peak memory of a process only grows.
  private func sizes() throws -> [Int] {
    let words = runs.filter { $0 != " " }.split(separator: ",")
    let sizes: [Int] = words.compactMap { Int($0) }.filter { $0 >= 50 && $0 <= 100_000 }
    guard !sizes.isEmpty, sizes.count == words.count else {
      throw CommandFailure.usage("--runs takes numbers from 50 to 100000, such as 1000,10000")
    }
    return Set(sizes).sorted()
  }

  private func say(_ name: String, _ time: Duration, _ baseline: Duration?) {
    var line = "  \(name) \(Readable.duration(time))"
    if let baseline { line += times(time / baseline) }
    Terminal.say(line)
  }

  private func times(_ ratio: Double) -> String {
    ", \((ratio * 10).rounded() / 10) times the baseline"
  }
}
