import Environment
package import Harness
package import Operations

/// Says what the replicas of a quorum queue did with a message that no client received.
package struct LossLocator {
  /// Where a message went, by the traces.
  package enum Location: Hashable, Sendable {
    case neverApplied
    /// Every replica took it for a duplicate, or missed an earlier message of its publisher.
    case ignored(index: Int)
    /// The other replicas applied something else at that index.
    case partlyApplied(index: Int, by: [NodeID], others: [NodeID], command: String)
    case removed(index: Int, by: [NodeID], command: String)
    /// No command removed it.
    case enqueued(index: Int)
  }

  struct Dated: Equatable {
    let location: Location
    /// When the leader appended the command that removed the message, by the leader's clock.
    var unixMilliseconds: Int?
    /// Whether an ack removed it, or a `basic.get` that needs none.
    var isConsumed = false
    /// Whether that ack removed more delivered messages than it names, so that some have expired.
    var mayHaveExpired = false
  }

  private let applied: AppliedEntries

  package init(_ traces: ReplicaTraces) { applied = AppliedEntries(traces) }

  init(_ applied: AppliedEntries) { self.applied = applied }

  /// In the order of `messages`; nil where a gap in the traces leaves it open.
  package func locate(_ messages: [MessageID], in queue: String) -> [Location?] {
    locateWithTimes(messages, in: queue).map { $0?.location }
  }

  /// Whether the traces have every entry that a queue has applied. The last entries of a node that
  /// was killed may be missing.
  func hasEveryEntry(of queue: String) -> Bool {
    applied.gap == nil
      && applied.logs(of: queue).allSatisfy { log in
        let ordered = FirstApplications(log).ordered
        return ordered.last.map { log[Int($0)].index } == ordered.count
      }
  }

  /// A queue that was declared again has several logs, of which the one with the message counts.
  func locateWithTimes(_ messages: [MessageID], in queue: String) -> [Dated?] {
    let byLog = applied.logs(of: queue).filter { !$0.isEmpty }.map { locate(messages, in: $0) }
    return messages.indices.map { number in
      let found = byLog.map { $0[number] }
      let possible = found.filter { $0?.location != .neverApplied }
      return possible.isEmpty ? found.last ?? nil : possible.compactMap(\.self).last
    }
  }

  private func locate(_ messages: [MessageID], in entries: [AppliedEntry]) -> [Dated?] {
    let wanted = Set(messages)
    let isSampled = entries.contains(where: \.isSampled)
    let enqueues = Dictionary(grouping: entries.filter { $0.message.map(wanted.contains) == true })
    {
      $0.message
    }
    let byIndex = Dictionary(grouping: entries.indices) { entries[$0].index }
    var removals: [Int: [AppliedEntry]] = [:]
    for entry in entries {
      for index in entry.removed { removals[index, default: []].append(entry) }
    }
    func applications(of index: Int) -> [AppliedEntry] {
      (byIndex[index] ?? []).map { entries[$0] }
    }
    let drops = Self.drops(in: entries, besides: removals)
    let dropped = Set(drops.map(\.index))
    for (index, entry) in drops {
      removals[index] = applications(of: entry.index).filter { $0.droppedCount > 0 }
    }
    return messages.map { message in
      let attempts = enqueues[message] ?? []
      let accepted = attempts.filter { $0.action != .ignored }
      guard let last = accepted.max(by: { $0.index < $1.index }) else {
        if applied.gap != nil { return nil }
        return Dated(location: attempts.first.map { .ignored(index: $0.index) } ?? .neverApplied)
      }
      let all = applications(of: last.index)
      let others = all.filter { !$0.hasSameCommand(as: last) || $0.action == .ignored }
      if let other = others.first {
        return Dated(
          location: .partlyApplied(
            index: last.index, by: accepted.filter { $0.index == last.index }.nodes,
            others: others.nodes,
            command: other.hasSameCommand(as: last) ? "it as a duplicate" : other.command))
      }
      guard let index = removals[last.index]?.map(\.index).min() else {
        return applied.gap == nil && !isSampled
          ? Dated(location: .enqueued(index: last.index)) : nil
      }
      let nodes = (removals[last.index] ?? []).filter { $0.index == index }.nodes
      let cause = applications(of: index - 1).first { $0.node == nodes[0] }
      let command = cause?.command ?? ""
      // Any command may also expire messages in the backlog.
      let isAcked = command.hasPrefix("{settle") && !dropped.contains(last.index)
      let named = command.split(separator: "[").last?.split(separator: ",").count ?? 0
      let removed = removals[last.index]?.first { $0.index == index }?.removed.count ?? 0
      return Dated(
        location: .removed(index: index - 1, by: nodes, command: command),
        unixMilliseconds: cause?.unixMilliseconds,
        isConsumed: isAcked || command.hasSuffix("{dequeue,settled}}"),
        mayHaveExpired: isAcked && removed > named)
    }
  }

  /// Pairs the messages that a purge, a limit or an expiry removed with the entries that report
  /// that. The backlog is in order, so these are the oldest messages that no consumer had.
  private static func drops(in entries: [AppliedEntry], besides removals: [Int: [AppliedEntry]])
    -> [(index: Int, entry: AppliedEntry)]
  {
    let log = FirstApplications(entries).ordered.map { entries[Int($0)] }
    guard log.last?.index == log.count, !log.contains(where: \.isSampled) else { return [] }
    var backlog: [Int] = []
    var drops: [(index: Int, entry: AppliedEntry)] = []
    for entry in log {
      drops += backlog.dropFirst(drops.count).prefix(entry.droppedCount).map { ($0, entry) }
      let isEnqueued = entry.action == .enqueue || entry.action == .requeue
      if isEnqueued, removals[entry.index] == nil { backlog.append(entry.index) }
    }
    return drops
  }

  /// Adds the location of each lost message of a quorum queue to its witness.
  package func explain(_ report: inout CheckerReport, of queues: [QueueDescription]) {
    for (place, finding) in report.findings.enumerated()
    where finding.guarantee == .atLeastOnce && !finding.witnesses.isEmpty {
      guard let queue = queues.first(where: { $0.id == finding.queue }),
        Guarantee.stateMachineSafety.applies(to: queue)
      else { continue }
      let named = finding.witnesses.indices.filter { finding.witnesses[$0].message != nil }
      let locations = locate(finding.witnesses.compactMap(\.message), in: queue.name)
      for case (let witness, let location?) in zip(named, locations) {
        report.findings[place].witnesses[witness].statement += WitnessText("; " + location.clause)
      }
    }
  }
}

extension LossLocator.Location {
  fileprivate var clause: String {
    switch self {
    case .neverApplied: "no replica applied it"
    case .ignored(let index):
      "the replicas ignored it at Raft index \(index), as a duplicate or out of sequence"
    case .partlyApplied(let index, let nodes, let others, let command):
      "only \(nodes.list) enqueued it, at Raft index \(index), where \(others.list) applied "
        + command
    case .removed(let index, let nodes, let command):
      "\(nodes.list) removed it at Raft index \(index) with \(command)"
    case .enqueued(let index):
      "the replicas enqueued it at Raft index \(index), and no command removed it"
    }
  }
}

extension [AppliedEntry] {
  fileprivate var nodes: [NodeID] { Set(map(\.node)).sorted() }
}

extension [NodeID] {
  fileprivate var list: String { map(\.description).joined(separator: ", ") }
}
