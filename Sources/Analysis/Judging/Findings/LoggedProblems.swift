import Environment
import Harness
package import Operations

/// A crash in a broker's log that no fault explains.
package struct UnexplainedCrash: Hashable, Sendable {
  /// Nil for a process that belongs to no queue type, such as a channel.
  package let kind: QueueKind?
  /// Such as `a process of mirrored queues crashed on n2 in gm:flush/1`.
  package let clause: String
  /// The reference of a known bug with the same site.
  package let resembledBug: String?

  package var sentence: String {
    Readable.sentence(clause) + ", which no fault explains."
      + (resembledBug.map { " The site is that of \($0)." } ?? "")
  }
}

extension RunResult {
  /// One for each site at which a channel or a process of a queue crashed.
  package var unexplainedCrashes: [UnexplainedCrash] {
    let crashes = timeline.unexplainedCrashEvents.compactMap { event in
      BrokerCrash(event).map { (crash: $0, node: event.node) }
    }
    return crashes.grouped(by: \.crash.raisingFunction).compactMap { same in
      let crash = same[0].crash
      let types = kinds.filter { crash.site(in: $0) != nil }
      guard let site = crash.raisingFunction, !types.isEmpty || crash.signature != nil else {
        return nil
      }
      let owner = types.map(\.displayName).joined(separator: " or ")
      let subject = types.isEmpty ? "a broker process" : "a process of \(owner) queues"
      let nodes = same.compactMap(\.node).uniqued().map(place)
      let clause =
        "\(subject) crashed in \(site)" + (nodes.isEmpty ? "" : " on \(Readable.list(nodes))")
      return UnexplainedCrash(
        kind: types.count == 1 ? types[0] : nil, clause: Readable.printable(clause),
        resembledBug: bug(crashingAt: site)?.reference)
    }
  }

  /// Whether the faults explain all that the logs matched: their crashes, and Mnesia's notices of
  /// a partition.
  package var logsOnlyNotices: Bool {
    let lines = timeline.brokerEvents.map(\.event).filter { $0.kind == .logged }
    let notices = ["inconsistent-database: ", "partition: "]
    return !faultSpans.isEmpty && unplannedFailure == nil && timeline.unexplainedCrashEvents.isEmpty
      && lines.allSatisfy { BrokerCrash($0) != nil || notices.contains(where: $0.detail.hasPrefix) }
  }

  /// A node, with its host if that is another machine: `n2 (host mq2)`.
  func place(of node: NodeID) -> String {
    let host = setting(EnvironmentSetting.hostOfNode + node.description)?.prefix { $0 != "," }
    return node.description + (host.map { " (host \($0))" } ?? "")
  }
}
