import Environment
import Harness
package import Operations

/// A crash in a broker's log that no fault explains.
package struct UnexplainedCrash: Hashable, Sendable {
  /// Nil for a process that belongs to no queue type, such as a channel.
  package let kind: QueueKind?
  /// Such as `a process of mirrored queues crashed on n2 in gm:flush/1`.
  package let clause: String
  /// The references of the known bugs that crash in the same way.
  package let resembledBugs: [String]

  package var sentence: String {
    Readable.sentence(clause) + ", which no fault explains."
      + (resembledBugs.isEmpty ? "" : " It resembles \(resembledBugs.joined(separator: "; or ")).")
  }
}

extension RunResult {
  /// One for each site at which a channel or a process of a queue crashed.
  package var unexplainedCrashes: [UnexplainedCrash] {
    let crashes = timeline.unexplainedCrashRecords.compactMap { record in
      record.crash.map { (crash: $0, node: record.event.node) }
    }
    return crashes.grouped(by: \.crash.raisingFunction).compactMap { same in
      let crash = same[0].crash
      let types = kinds.filter { crash.site(in: $0) != nil }
      guard let site = crash.raisingFunction, !types.isEmpty || crash.signature != nil else {
        return nil
      }
      let owner = types.map(\.displayName).joined(separator: " or ")
      let subject = types.isEmpty ? "a broker process" : "a process of \(owner) queues"
      let nodes = same.compactMap(\.node).uniqued().sorted().map(place)
      let clause =
        "\(subject) crashed in \(site)" + (nodes.isEmpty ? "" : " on \(Readable.list(nodes))")
      return UnexplainedCrash(
        kind: types.count == 1 ? types[0] : nil, clause: Readable.printable(clause),
        resembledBugs: bugs(crashingAt: site).grouped(by: \.scenario).map { $0[0].reference })
    }
  }

  /// The known bugs of this version that fit an unexplained crash in this function.
  func bugs(crashingAt site: String) -> [KnownBug] {
    if identity.isOwnBroker { return [] }
    let reports = timeline.unexplainedCrashRecords.filter { $0.crash?.raisingFunction == site }
      .map { $0.event.detail.filter { !$0.isWhitespace } }
    return KnownBug.labelled.filter {
      $0.affects(identity.systemVersion) && $0.fits(crashIn: site, reports: reports)
    }
  }

  /// Whether the faults explain all that the logs matched: their crashes, and Mnesia's notices of
  /// a partition.
  package var logsOnlyNotices: Bool {
    let others = timeline.brokerEvents.filter { $0.event.kind == .logged && $0.crash == nil }
    let notices = ["inconsistent-database: ", "partition: "]
    return !faultSpans.isEmpty && unplannedFailure == nil
      && timeline.unexplainedCrashRecords.isEmpty
      && others.allSatisfy { notices.contains(where: $0.event.detail.hasPrefix) }
  }

  /// A node, with its host if that is another machine: `n2 (host mq2)`.
  func place(of node: NodeID) -> String {
    let host = setting(EnvironmentSetting.hostOfNode + node.description)?.prefix { $0 != "," }
    return node.description + (host.map { " (host \($0))" } ?? "")
  }
}

extension KnownBug {
  /// Several bugs crash in one function, and a library function hides the broker's. A bug with a
  /// known reason therefore needs that reason, and may be anywhere on the stack. The reports have
  /// no white space.
  fileprivate func fits(crashIn function: String, reports: [String]) -> Bool {
    guard let crashSite else { return false }
    let reasons = conditions.compactMap { condition -> String? in
      if case .crashReason(let text) = condition { text.filter { !$0.isWhitespace } } else { nil }
    }
    if reasons.isEmpty { return function.contains(crashSite) }
    let frames = [crashSite, crashSite.replacing(":", with: ",")]
    return reports.contains { text in
      frames.contains { text.contains($0) } && reasons.allSatisfy { text.contains($0) }
    }
  }
}
