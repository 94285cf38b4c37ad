package import Environment
package import Operations

/// Crashes of the same process for the same reason.
package struct CrashGroup: Hashable {
  package var crash: BrokerCrash
  package var count = 0
  package var nodes: [NodeID] = []
  package var first: Instant

  package static let headings = ["process", "reason", "crashes", "nodes", "first at"]

  /// One text per heading.
  package var cells: [String] {
    [crash.process, crash.reason, Readable.count(count), nodeNames, Readable.offset(first - .zero)]
  }

  /// The group in one line.
  package var line: String {
    let place = nodes.isEmpty ? "" : " on \(nodeNames)"
    return "\(Readable.counted(count, "crash", "crashes"))\(place): \(crash.text)"
  }

  private var nodeNames: String { nodes.map(\.description).joined(separator: ", ") }
}

extension RunResult {
  /// The crashes in the brokers' logs by process and reason, in the order of their first time.
  package var crashGroups: [CrashGroup] {
    var groups: [CrashGroup] = []
    for record in timeline.brokerEvents {
      guard let crash = record.crash?.outlined else { continue }
      let place = groups.firstIndex { $0.crash == crash } ?? groups.count
      if place == groups.count { groups.append(CrashGroup(crash: crash, first: record.at)) }
      groups[place].count += 1
      if let node = record.event.node, !groups[place].nodes.contains(node) {
        groups[place].nodes.append(node)
      }
    }
    return groups
  }

  /// A caveat for the crash counts; empty if all broker events were kept.
  package var crashCaveat: String {
    let omitted = timeline.omittedBrokerEvents
    if omitted == 0 { return "" }
    return "Not counted: \(Readable.counted(omitted, "later broker event")) in the history."
  }
}
