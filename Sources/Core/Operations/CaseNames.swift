/// A value that JSONL histories, results.json and reports write as a word; the same in all of them
/// and in every version.
package protocol NamedCase: CaseIterable {
  /// The word.
  var name: String { get }
}

extension QueueKind: NamedCase {
  /// The word in files and reports.
  package var name: String { rawValue }
}

extension ClientRole: NamedCase {
  /// The word in files and reports.
  package var name: String { rawValue }
}

extension Failure: NamedCase {
  /// The word in files and reports.
  package var name: String {
    switch self {
    case .notWritten: "not-written"
    case .returned: "returned"
    }
  }
}

extension SettlementKind: NamedCase {
  /// The word in files and reports.
  @inlinable package var name: String {
    switch self {
    case .ack: "ack"
    case .requeue: "requeue"
    case .discard: "discard"
    case .reject: "reject"
    }
  }
}

extension FaultStage: NamedCase {
  /// The word in files and reports.
  package var name: String {
    switch self {
    case .began: "began"
    case .proved: "proved"
    case .unproved: "unproved"
    case .failed: "failed"
    case .skipped: "skipped"
    case .superseded: "superseded"
    }
  }
}

extension BrokerEventKind: NamedCase {
  /// The word in files and reports.
  package var name: String {
    switch self {
    case .leader: "leader"
    case .drained: "drained"
    case .undrained: "undrained"
    case .nodeUp: "node-up"
    case .nodeDown: "node-down"
    case .bootRetried: "boot-retried"
    case .healed: "healed"
    case .partitioned: "partitioned"
    case .unsynchronised: "unsynchronised"
    case .synchronised: "synchronised"
    case .logged: "logged"
    case .nodeState: "node-state"
    case .emptied: "emptied"
    case .replicas: "replicas"
    case .queueOperation: "queue-operation"
    case .electionStarted: "election-started"
    case .electionWon: "election-won"
    case .snapshotTaken: "snapshot-taken"
    case .snapshotInstalled: "snapshot-installed"
    case .booting: "booting"
    }
  }
}

extension Phase: NamedCase {
  /// The word in files and reports.
  package var name: String {
    switch self {
    case .setup: "setup"
    case .load: "load"
    case .recovery: "recovery"
    case .drain: "drain"
    case .done: "done"
    }
  }
}

extension FaultFigure.Name: NamedCase {
  /// The word in files.
  package var name: String {
    switch self {
    case .ways: "ways"
    case .stalled: "stalled"
    case .stalledBefore: "stalled-before"
    case .connections: "connections"
    case .heldBytes: "held-bytes"
    case .passedBytes: "passed-bytes"
    case .shaped: "shaped"
    case .shapedBefore: "shaped-before"
    case .delayedPieces: "delayed-pieces"
    case .leastDelay: "least-delay-ns"
    case .stalls: "stalls"
    case .highestRate: "highest-rate"
    case .resetConnections: "reset-connections"
    case .portOpen: "port-open"
    case .silent: "silent"
    case .suspended: "suspended"
    case .suspendedBefore: "suspended-before"
    case .policies: "policies"
    case .changedPolicies: "changed-policies"
    case .lacking: "lacking"
    case .lackingBefore: "lacking-before"
    case .leader: "leader"
    case .leaderBefore: "leader-before"
    case .silentWays: "silent-ways"
    case .unstalledWays: "unstalled-ways"
    case .greatestDelay: "greatest-delay-ns"
    case .waitedPieces: "waited-pieces"
    case .vanished: "vanished"
    case .queues: "queues"
    case .changedQueues: "changed-queues"
    case .before: "before"
    case .after: "after"
    case .expected: "expected"
    case .affected: "affected"
    }
  }
}

extension Phase {
  /// What happens in it, for people.
  package var meaning: String {
    switch self {
    case .setup: "queues are declared, clients connect"
    case .load: "clients publish and consume; faults are injected"
    case .recovery: "publishers have stopped; the cluster recovers"
    case .drain: "consumers drain the queues"
    case .done: "the run has finished"
    }
  }
}
