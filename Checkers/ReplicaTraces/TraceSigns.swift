package import Environment
package import Harness
package import Operations

/// What the traces of one queue show of the known bugs.
package struct TraceSigns {
  /// The ways in which a queue may correctly remove a message that no client has acked.
  package struct Removals: OptionSet, Sendable {
    package let rawValue: UInt8

    package init(rawValue: UInt8) { self.rawValue = rawValue }

    /// By a limit, a discard or a purge.
    package static let drops = Removals(rawValue: 1)
    /// By an automatic ack.
    package static let acks = Removals(rawValue: 2)
    /// A publish may miss the queue while an operator deletes it.
    package static let deletes = Removals(rawValue: 4)
  }

  package let steps: StepSigns
  /// When a replica restarted or installed a snapshot, after which it repeats deliveries.
  package let replays: [(node: NodeID, at: Instant)]
  private let entries: [AppliedEntry]
  private let events: [RaftEvent]
  private let origin: Int64
  private let queue: String
  private let locator: LossLocator
  private let divergence: LogComparison.Divergence?
  /// The applications of each index.
  private let byIndex: [Int: [AppliedEntry]]
  private let byMessage: [MessageID?: [AppliedEntry]]
  /// By the index of a message: the entries that report its removal by the entry before them.
  private var removals: [Int: [AppliedEntry]] = [:]

  /// By the name of a queue. `origin` is the start of the history in Unix nanoseconds.
  package static func all(in traces: ReplicaTraces, of queues: [String], origin: Int64 = 0)
    -> [String: TraceSigns]
  {
    let applied = AppliedEntries(traces)
    return queues.reduce(into: [:]) { $0[$1] = TraceSigns(of: $1, in: applied, origin: origin) }
  }

  private init(of queue: String, in applied: AppliedEntries, origin: Int64) {
    self.queue = queue
    steps = StepSigns(applied.steps(of: queue), origin: origin)
    self.origin = origin
    events = applied.events(of: queue)
    let installs = RaftTrace(entries: [], events: events).installs
    replays = (installs + events.filter { $0.kind == .recovered }).map {
      ($0.node, Instant(unixMilliseconds: $0.unixMilliseconds, origin: origin))
    }
    locator = LossLocator(applied)
    entries = applied.logs(of: queue).last ?? []
    divergence = LogComparison(entries).divergence
    byIndex = Dictionary(grouping: entries, by: \.index)
    byMessage = Dictionary(grouping: entries, by: \.message)
    for entry in entries {
      for index in entry.removed { removals[index, default: []].append(entry) }
    }
  }

  /// Whether the traces have every entry of the queue.
  package var isComplete: Bool { locator.hasEveryEntry(of: queue) }

  package var hasDivergentCommands: Bool { divergence?.isOfCommands == true }

  /// Whether the same command left different states, and that command reported a failure or its
  /// end.
  package var divergesAtFailure: Bool {
    guard let divergence, !divergence.isOfCommands, let cause = byIndex[divergence.index]?.first
    else { return false }
    return cause.nodes(of: "down") != nil || cause.nodes(of: "nodeup") != nil
  }

  /// The replica that applied the entry at which the replicas diverge, and after a restart applied
  /// one of an earlier term in its place.
  package var revertedReplica: NodeID? {
    guard let divergence, divergence.isOfCommands else { return nil }
    return byIndex[divergence.index, default: []].grouped(by: \.node).first { own in
      own.contains { $0.term < own[0].term }
    }?.first?.node
  }

  /// Whether a replica applied an outdated entry where the replicas diverge, after it had failed to
  /// write the right one.
  package var divergesAtFailedWrite: Bool {
    eachOutdatedEntry { steps.hasFailedWrite(on: $0.node, at: $0.index, after: $0.term) }
  }

  /// Likewise, after a restart had undone its removal for a snapshot. Or the states first differ
  /// after the gap before the live entries of such a snapshot.
  package var divergesAtPartialSnapshot: Bool {
    eachOutdatedEntry { steps.hasRestoredTail(on: $0.node, at: $0.index) }
      || statesDiffer(after: steps.keptSnapshotGaps)
  }

  private func eachOutdatedEntry(_ holds: (AppliedEntry) -> Bool) -> Bool {
    guard let divergence, divergence.isOfCommands, let applied = byIndex[divergence.index],
      let latest = applied.map(\.term).max()
    else { return false }
    let outdated = applied.filter { $0.term < latest }
    return !outdated.isEmpty && outdated.allSatisfy(holds)
  }

  /// The nodes whose last reconnection before an instant overtook the loss of their channels.
  package func nodesWithLateDowns(before end: Instant) -> [NodeID] {
    var (silent, overtaking, late) = (Set<String>(), Set<String>(), Set<String>())
    for index in byIndex.keys.sorted() {
      guard let entry = byIndex[index]?.first,
        Instant(unixMilliseconds: entry.unixMilliseconds, origin: origin) <= end
      else { continue }
      if let nodes = entry.nodes(of: "nodedown") {
        (silent, overtaking) = (silent.union(nodes), [])
      } else if let nodes = entry.nodes(of: "nodeup") {
        overtaking.formUnion(silent.intersection(nodes))
        (silent, late) = (silent.subtracting(nodes), late.subtracting(nodes))
      } else if entry.isDisconnection {
        (silent, late) = ([], late.union(overtaking))
      }
    }
    return late.sorted().compactMap { UInt32($0.dropFirst()).map { NodeID($0) } }
  }

  /// Whether the states first differ after entries that a replica lacked since a restart of its
  /// log writer.
  package var divergesAfterGap: Bool { statesDiffer(after: steps.gapsAfterWriterRestarts) }

  private func statesDiffer(after gaps: [Int]) -> Bool {
    guard let divergence, !divergence.isOfCommands else { return false }
    return gaps.contains { $0 <= divergence.index }
  }

  /// Those of these messages that an ack removed, each with every node whose log had an entry of an
  /// earlier term at the message's index.
  package func acksAtOverwrittenIndexes(of messages: [MessageID])
    -> [(message: MessageID, node: NodeID, at: Instant)]
  {
    acks(of: messages).flatMap { message, at in
      guard let enqueue = byMessage[message]?.last(where: { $0.action == .enqueue })
      else { return [(message: MessageID, node: NodeID, at: Instant)]() }
      return events.filter { $0.last.index >= enqueue.index && $0.last.term < enqueue.term }
        .map(\.node).uniqued().map { (message, $0, at) }
    }
  }

  /// Those of these messages that the replicas removed as consumed, and when.
  package func acks(of messages: [MessageID]) -> [(message: MessageID, at: Instant)] {
    zip(messages, locator.locateWithTimes(messages, in: queue)).compactMap { message, found in
      guard let time = found?.unixMilliseconds, found?.isConsumed == true else { return nil }
      return (message, Instant(unixMilliseconds: time, origin: origin))
    }
  }

  package var hasDisconnection: Bool { entries.contains(where: \.isDisconnection) }

  package func hasReplica(on node: NodeID) -> Bool { entries.contains { $0.node == node } }

  package func hasIgnoredPublish(of client: ClientID) -> Bool {
    entries.contains { $0.action == .ignored && $0.message?.client == client }
  }

  /// Whether the replicas enqueued or removed a message differently.
  package func disputes(_ message: MessageID) -> Bool {
    (byMessage[message] ?? []).contains { enqueue in
      let isEnqueuedAlike = byIndex[enqueue.index, default: []].allSatisfy {
        $0.hasSameCommand(as: enqueue) && $0.action == enqueue.action
      }
      return !isEnqueuedAlike
        || removals[enqueue.index, default: []].contains { removal in
          removal.index > divergence?.index ?? .max
            && byIndex[removal.index, default: []].contains {
              !$0.isSampled && !$0.removed.contains(enqueue.index)
            }
        }
    }
  }

  /// Those of these messages that the replicas agree are not in the queue.
  package func gone(among messages: [MessageID], allowing allowed: Removals = []) -> [MessageID] {
    zip(messages, locator.locateWithTimes(messages, in: queue)).filter { message, found in
      switch found?.location {
      case nil, .enqueued?, .partlyApplied?: false
      case .neverApplied?, .ignored?: !allowed.contains(.deletes) && !disputes(message)
      case .removed? where found?.mayHaveExpired == true && allowed.contains(.drops): false
      case .removed?:
        !allowed.contains(found?.isConsumed == true ? .acks : .drops) && !disputes(message)
      }
    }.map(\.0)
  }

  /// Whether a message was still in the queue when the replicas diverged, or came later.
  package func outlastsAgreement(_ message: MessageID) -> Bool {
    guard let divergence, let enqueues = byMessage[message] else { return false }
    return enqueues.contains {
      removals[$0.index, default: []].allSatisfy { $0.index > divergence.index }
    }
  }

  /// Whether a replica removed a message for a consumer on its own node. Consumers get their
  /// messages from that replica, so this one had received it.
  package func isSettledLocally(_ message: MessageID) -> Bool {
    func command(at index: Int, on node: NodeID) -> String {
      byIndex[index]?.first { $0.node == node }?.command ?? ""
    }
    return (byMessage[message] ?? []).flatMap { removals[$0.index] ?? [] }.contains { removal in
      let settlement = command(at: removal.index - 1, on: removal.node)
      // What a replica applies again after a restart reaches no consumer.
      let first = byIndex[removal.index]?.first { $0.node == removal.node }
      guard settlement.hasPrefix("{settle,"), first?.removed == removal.removed else {
        return false
      }
      // From 4.0 on, a consumer is named by the index of its subscription.
      let key = Int(settlement.split(separator: ",")[1])
      let consumer = key.map { command(at: $0, on: removal.node) } ?? settlement
      return consumer.split(separator: ",").contains { $0.hasPrefix("<0.") }
    }
  }
}

extension AppliedEntry {
  /// Whether it reports that the leader has lost its connection to a channel.
  fileprivate var isDisconnection: Bool {
    nodes(of: "down") != nil && command.hasSuffix("noconnection}")
  }
}
