import Mirroring
import Broker
import DequeModule
import Raft

/// Checks the steps of all Raft members and queues of a cluster as they happen.
struct StepChecker {
  /// A group on one node.
  private struct Site: Hashable {
    var node: UInt32
    var group: UInt32
  }

  private struct SnapshotKey: Hashable {
    var group: UInt32
    var index: LogIndex
  }

  /// A replica of a quorum queue.
  private struct Replica {
    var model: QuorumQueueModel
    /// The index of the last command that it has applied.
    var applied = LogIndex.zero
    /// The indexes of the committed commands that it has yet to apply.
    var pending: Deque<LogIndex> = []
  }

  private var members: [Site: MemberChecker] = [:]
  /// How many disks each member had lost when it started.
  private var lostDisks: [Site: Int] = [:]
  private var replicas: [Site: Replica] = [:]
  private var classicQueues: [Site: ClassicQueueModel] = [:]
  private var successions: [UInt32: SuccessionModel] = [:]
  private var deadLetters = DeadLetterLedger()
  /// The model's state wherever some replica has taken a snapshot.
  private var snapshots: [SnapshotKey: QuorumQueueModel] = [:]

  /// `disk` gives the node's durable state in a group, and `losses` counts a member's lost or
  /// rolled-back disks.
  mutating func check(
    _ step: ObservedStep, on node: UInt32, disk: (UInt32) -> DurableMemberState,
    losses: (MemberID) -> Int
  ) throws(Breach) {
    let site = Site(node: node, group: step.group)
    switch step {
    case .memberStarted(_, let id, let state):
      try start(id, at: site, from: state, losses: losses(id))
    case .member(let group, let step):
      try members[site]?.check(step, disk: { disk(group) })
      notePending(step.actions, at: site)
    case .replicaStarted(_, let settings, let limits):
      replicas[site] = Replica(model: QuorumQueueModel(settings: settings, limits: limits))
    case .quorumCommand(_, let index, let command, let outcome):
      let next: LogIndex? = replicas[site]?.pending.popFirst()
      try Invariant.applyOrder.require(
        next == index, else: "applied entry \(index.number), not the next committed command")
      replicas[site]?.applied = index
      try replicas[site]?.model.check(command, outcome)
      try deadLetters.check(command, effects: outcome.effects, in: site.group)
    case .snapshotTaken(_, let index, let contents):
      try checkSnapshot(contents, index: index, at: site)
    case .restored(let group, let index, let contents):
      guard let model = snapshots[SnapshotKey(group: group, index: index)] else {
        throw Breach(.restoredState, "restored entry \(index.number), of which no snapshot exists")
      }
      try contents.compare(withModel: model.contents, as: .restoredState)
      replicas[site]?.model = model
      replicas[site]?.applied = index
    case .classicStarted(_, let settings, let contents):
      classicQueues[site] = try ClassicQueueModel(settings: settings, contents: contents)
      try successions[site.group, default: SuccessionModel()].start(with: contents.ready, on: node)
    case .classicCommand(let group, let command, let outcome):
      try classicQueues[site]?.check(command, outcome)
      guard case .publish(let session, let sequence, _, _, _) = command,
        let message = classicQueues[site]?.enqueued
      else { return }
      let id = PublishID(channel: session.number, node: session.node, number: sequence)
      try successions[group]?.enqueue(message, as: id, on: node)
      deadLetters.receive(message.payload, in: group)
    case .multicast(let group, let instructions): successions[group]?.apply(instructions, on: node)
    case .mirrorEvent(let group, let event):
      successions[group, default: SuccessionModel()].observe(event, on: node)
    // The cluster compares it with the node's disk.
    case .confirmed: break
    case .routed: break
    }
  }

  private mutating func start(
    _ id: MemberID, at site: Site, from state: RaftState<[UInt8]>, losses: Int
  ) throws(Breach) {
    var promises = MemberPromises()
    if let earlier = members[site], earlier.id == id, lostDisks[site] == losses {
      promises = earlier.promises
    }
    lostDisks[site] = losses
    members[site] = try MemberChecker(id, recovered: state, promises: promises)
  }

  private mutating func notePending(_ actions: [RaftAction<[UInt8]>], at site: Site) {
    for case .apply(let first, let entries) in actions {
      for offset in entries.indices {
        if case .command = entries[offset].content {
          replicas[site]?.pending.append(first + offset)
        }
      }
    }
  }

  private mutating func checkSnapshot(
    _ contents: QueueContents?, index: LogIndex, at site: Site
  ) throws(Breach) {
    guard let replica = replicas[site] else { return }
    let skipsCommand = replica.pending.first.map { $0 <= index } ?? false
    try Invariant.applyOrder.require(
      index >= replica.applied && !skipsCommand,
      else: "took a snapshot for entry \(index.number) after command \(replica.applied.number)")
    guard let contents else {
      throw Breach(.restoredState, "the snapshot of entry \(index.number) cannot be decoded")
    }
    try contents.compare(withModel: replica.model.contents, as: .restoredState)
    snapshots[SnapshotKey(group: site.group, index: index)] = replica.model
  }
}

extension ObservedStep {
  var group: UInt32 {
    switch self {
    case .memberStarted(let group, _, _), .member(let group, _), .replicaStarted(let group, _, _),
      .quorumCommand(let group, _, _, _), .snapshotTaken(let group, _, _),
      .restored(let group, _, _), .classicStarted(let group, _, _),
      .classicCommand(let group, _, _), .confirmed(let group, _, _), .multicast(let group, _),
      .mirrorEvent(let group, _), .routed(let group, _, _):
      group
    }
  }

  /// What the step was, for a report.
  var summary: String {
    switch self {
    case .memberStarted, .replicaStarted, .classicStarted: "start"
    case .confirmed: "confirm"
    case .routed: "routing"
    case .multicast, .mirrorEvent: "mirroring"
    case .member(_, let step): "term \(step.term.number)"
    case .quorumCommand(_, let index, let command, _):
      "entry \(index.number) (\(String(describing: command).prefix(while: { $0 != "(" })))"
    case .snapshotTaken(_, let index, _): "snapshot of entry \(index.number)"
    case .restored(_, let index, _): "restore of entry \(index.number)"
    case .classicCommand(_, let command, _):
      String(String(describing: command).prefix(while: { $0 != "(" }))
    }
  }
}
