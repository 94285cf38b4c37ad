import RunFiles
import Checkers
import Environment
import Glibc
import Harness
import Judging
import Operations
import Store

/// What `CheckBench` measured of one length of history; times are medians over the rounds.
package struct CheckBenchResult: Hashable, Sendable {
  /// A plain pass in memory that sums the times of the events.
  package var reference: Duration
  /// Reading the files alone, by format.
  package var parse: [NamedTime] = []
  /// From the file to the verdict of linearizable-fifo, by format.
  package var whole: [NamedTime] = []
  /// Every checker over events in memory.
  package var checkers: [NamedTime] = []

  /// The time of a file format or of a checker.
  package struct NamedTime: Hashable, Sendable {
    /// The format's or the checker's name.
    package var name: String
    /// The median.
    package var time: Duration
  }
}

/// Measures how fast histories are read and checked, beside a plain pass over them.
package struct CheckBench {
  /// How many clients, half of them publishers.
  package static let clients = 10

  private let operations: Int
  private let crashed: UInt64
  private let rounds: Int
  private let directory: String
  private let hasText: Bool

  /// A bench of one length; `hasText` says whether to measure JSONL, EDN and each checker, too.
  package init(
    operations: Int, crashed: UInt64, rounds: Int, directory: String, hasText: Bool
  ) {
    self.operations = operations
    self.crashed = crashed
    self.rounds = rounds
    self.directory = directory
    self.hasText = hasText
  }

  /// Makes a correct history, measures, and removes its files.
  package func run() throws -> CheckBenchResult {
    var result = CheckBenchResult(reference: timePlainPass())
    let stem = "\(directory)/bench-check-\(getpid())-\(operations)"
    var files = [("binary", stem + ".stoat")]
    defer { for (_, path) in files { unlink(path) } }
    try write(to: files[0].1)
    if hasText {
      files += [("JSONL", stem + ".jsonl"), ("EDN", stem + ".edn")]
      let reader = try HistoryFile.open(files[0].1)
      _ = try HistoryFile.export(reader, toLines: files[1].1)
      _ = try HistoryFile.export(reader, of: QueueID(0), toJepsen: files[2].1)
    }
    let choices = try CheckerSuite.choices(named: [Guarantee.linearizableFIFO.rawValue])
    for (format, path) in files {
      let parse = try median {
        var count = 0
        _ = try HistoryFile.open(path).forEach { _ in count += 1 }
        precondition(count > operations, "a history has more events than operations")
      }
      let whole = try median {
        let judged = try HistoryCheck(ofHistory: path).judged(for: choices)
        let lines = choices.map { judged.line(about: path, of: $0) }
        precondition(lines.allSatisfy { $0.verdict == .valid }, "the history is correct")
      }
      result.parse.append(.init(name: format, time: parse))
      result.whole.append(.init(name: format, time: whole))
    }
    if hasText { result.checkers = try checkers(files[0].1) }
    return result
  }

  private var synthetic: SyntheticQueue {
    SyntheticQueue(clients: Self.clients, crashed: crashed, seed: 1)
  }

  private func write(to path: String) throws {
    var queue = synthetic
    let writer = try HistoryWriter(path: path, header: queue.header)
    queue.run(operations: operations) { writer.record($0) }
    try writer.close()
  }

  private func timePlainPass() -> Duration {
    var queue = synthetic
    var times: [Int64] = []
    queue.run(operations: operations) { times.append($0.at.nanoseconds) }
    var sum: Int64 = 0
    let time = median { for time in times { sum &+= time } }
    precondition(sum != 1, "the sum is used")
    return time
  }

  private func checkers(_ path: String) throws -> [CheckBenchResult.NamedTime] {
    let (history, _) = try HistoryFile.open(path).readAll()
    let criteria = Criteria(minimumConfirmed: 1, unavailabilityBound: .seconds(60))
    return CheckerSuite.all.map { checker in
      let history = checker == StreamChecker.self ? history.asStream : history
      let time = median {
        let report = CheckerSuite.check(history, criteria: criteria, checkers: [checker])
        precondition(report.failures.isEmpty, "the history is well formed")
      }
      return .init(name: checker.name, time: time)
    }
  }

  private func median(_ body: () throws -> Void) rethrows -> Duration {
    var times: [Duration] = []
    for _ in 0..<rounds {
      let clock = MonotonicClock()
      try body()
      times.append(clock.now() - .zero)
    }
    return Quantile.of(times, 0.5) ?? .zero
  }
}
