import Diagnosis
import Environment
import Execution
import Glibc
import CanonicalJSON
import Harness
import Judging
import Operations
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
    let timeline = LogFile.lines(of: run.directory + "/timeline.txt") ?? []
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
    let relevant = run.logFiles(of: node).flatMap {
      Self.relevant(in: run.lines(ofLog: $0) ?? [], queues: queues)
    }
    return
      (crashes.filter { seen.insert(CrashReport($0, queues: [])?.identity).inserted }.map(\.detail)
      + relevant)
      .prefix(Self.linesPerNode).map { Readable.shortened($0, to: 1_000) }
  }

  /// Lines that differ only in their numbers appear once. Clients' connections, the indented
  /// terms of crash reports and the final shutdown are left out.
  static func relevant(in log: [String], queues: [String]) -> [String] {
    // A log can have a million lines, for which String.contains is too slow.
    func has(_ line: String, _ text: String) -> Bool { strstr(line, text) != nil }
    let lastBoot = log.lastIndex { has($0, "Server startup complete") } ?? 0
    let end = log[lastBoot...].firstIndex { has($0, "SIGTERM received") } ?? log.endIndex
    let topics =
      queues + ["net_tick_timeout", "not responding", "inconsistent_database", "minority"]
    var seen: Set<String> = []
    return log[..<end].filter { line in
      ![">   ", "policy", "onnection <"].contains { has(line, $0) }
        && topics.contains { has(line, $0) } && seen.insert(line.filter { !$0.isNumber }).inserted
    }
  }
}
