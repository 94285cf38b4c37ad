import Environment
import Execution
import Store
import CanonicalJSON
import Harness
import Judging
package import Operations
import Program
import Systems

/// The lines of a failing run's logs that bear on its finding.
struct LogExcerpt {
  private static let linesPerNode = 12
  private static let timelineLines = 30

  private let run: FailingRun
  private let queues: [String]
  /// Set if the finding is only a crash; other crashes are then left out.
  private let crash: CrashReport?

  init(of run: FailingRun, about finding: TrialFinding?) {
    self.run = run
    crash = finding?.isOnlyCrash == true ? finding?.crash : nil
    let named = crash?.quotedQueue.map { [$0] } ?? finding?.queues ?? []
    queues = named.isEmpty ? run.plan.queues.map(\.name) : named
  }

  var lines: [String] {
    // A simulated run ends at a broken invariant. What follows it is the shutdown.
    let timeline = Self.lines(of: run.directory + "/timeline.txt")
    let shown = timeline.filter { line in
      let source = line.split(separator: " ", maxSplits: 2).dropFirst().first ?? ""
      return ["FAULT", "VIOLATION"].contains(source)
        || run.plan.nodes.contains { $0.description == source }
    }
    if run.result.run.timeline.brokerEvents.contains(where: { SimulatorViolation($0.event) != nil })
    {
      return shown.suffix(Self.timelineLines)
    }
    return run.plan.nodes.flatMap { node in lines(of: node).map { "\(node): \($0)" } }
  }

  /// Crashes, then what the node logged about the failing queues and its peers.
  private func lines(of node: NodeID) -> [String] {
    let crashes = run.result.run.timeline.brokerEvents.map(\.event).filter {
      $0.node == node && BrokerCrash($0) != nil
        && (crash == nil || CrashReport($0, queues: [])?.identity == crash?.identity)
    }
    var seen: Set<String?> = []
    let relevant = run.logs(of: node).flatMap { Self.relevant(in: $0.lines, queues: queues) }
    return
      (crashes.filter { seen.insert(CrashReport($0, queues: [])?.identity).inserted }.map(\.detail)
      + relevant)
      .prefix(Self.linesPerNode).map { Readable.shortened($0, to: 1_000) }
  }

  /// Lines that differ only in their numbers appear once. Clients' connections, the indented
  /// terms of crash reports and the final shutdown are left out.
  static func relevant(in log: [String], queues: [String]) -> [String] {
    let lastBoot = log.lastIndex { $0.contains("Server startup complete") } ?? 0
    let end = log[lastBoot...].firstIndex { $0.contains("SIGTERM received") } ?? log.endIndex
    let topics =
      queues + ["net_tick_timeout", "not responding", "inconsistent_database", "minority"]
    var seen: Set<String> = []
    return log[..<end].filter { line in
      topics.contains { line.contains($0) } && !line.contains(">   ") && !line.contains("policy")
        && !line.contains("onnection <") && seen.insert(line.filter { !$0.isNumber }).inserted
    }
  }

  /// From the first line that was written at `start` or later. A log without times stays whole.
  static func lines(_ log: [String], since start: Int64?) -> [String] {
    func time(_ line: String) -> Int64? { RabbitMQLogTime.unixNanoseconds(of: line[...]) }
    guard let start, log.contains(where: { time($0) != nil }) else { return log }
    return Array(log.drop { time($0) ?? .min < start })
  }

  fileprivate static func lines(of path: String) -> [String] {
    let bytes = (try? SmallFile.read(path, limit: 64 << 20)) ?? []
    return String(decoding: bytes, as: UTF8.self).fields(separatedBy: "\n")
  }
}

extension FailingRun {
  /// The log files of a node. The log of a shared cluster may begin with earlier runs, whose lines
  /// are left out.
  package func logs(of node: NodeID) -> [(name: String, lines: [String])] {
    let folder = "\(directory)/nodes/\(node)/logs"
    let start = result.clusterDirectory.map { _ in result.run.identity.startedAtUnixNanoseconds }
    return (Paths.readableEntries(of: folder) ?? []).filter { $0.hasSuffix(".log") }.map { name in
      (name, LogExcerpt.lines(LogExcerpt.lines(of: "\(folder)/\(name)"), since: start))
    }
  }
}
