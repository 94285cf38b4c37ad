import Mirroring
import Environment
import Raft

/// Records steps for the simulator. Nothing here affects what the node does.
extension BrokerNode {
  /// The contents of a queue are sampled at every so many commands, unless it is longer than this.
  private static let samplingInterval = 32
  private static let longestSampled = 256

  /// The steps since the last call, in order.
  package mutating func takeObservedSteps() -> [ObservedStep] {
    defer { observedSteps = [] }
    return observedSteps
  }

  mutating func observeStart(of group: UInt32, from state: RaftState<[UInt8]>) {
    guard configuration.recordsSteps else { return }
    observedSteps.append(.memberStarted(group: group, MemberID(own.replica), state))
  }

  /// `empty` is the queue before its first command.
  mutating func observeStart(
    of replica: QueueReplica, empty: QuorumQueue, from state: RaftState<[UInt8]>
  ) {
    guard configuration.recordsSteps else { return }
    observeStart(of: replica.id, from: state)
    observedSteps.append(.replicaStarted(group: replica.id, empty.settings, empty.limits))
    if state.snapshot.last.index > .zero { observeRestore(of: replica) }
  }

  mutating func observeRestore(of replica: QueueReplica) {
    guard configuration.recordsSteps else { return }
    observedSteps.append(
      .restored(group: replica.id, replica.applied, QueueContents(of: replica.queue)))
  }

  mutating func observe(
    _ actions: [RaftAction<[UInt8]>], of group: UInt32, after input: RaftInput<[UInt8]>? = nil
  ) {
    guard configuration.recordsSteps, input != nil || !actions.isEmpty else { return }
    guard let member = withMember(of: group, { $0 }) else { return }
    var received: RaftMessage<[UInt8]>?
    if case .message(let message)? = input { received = message }
    let step = MemberStep(
      message: received, actions: actions, term: member.term, role: member.role,
      committed: member.committed, last: member.last,
      membership: actions.contains { if case .write = $0 { true } else { false } }
        ? member.membership : nil)
    observedSteps.append(.member(group: group, step))
  }

  mutating func observe(_ order: QueueOrder, effects: [QueueEffect], atReplica place: Int) {
    guard configuration.recordsSteps else { return }
    let (group, index) = (hosted.replicas[place].id, hosted.replicas[place].applied)
    var outcome = QueueOutcome(of: hosted.replicas[place].queue, at: order.time, effects: effects)
    if Self.isSampled(outcome, count: index.number) {
      outcome.contents = QueueContents(of: hosted.replicas[place].queue)
    }
    observedSteps.append(.quorumCommand(group: group, index, order.command, outcome))
  }

  mutating func observeSnapshot(atReplica place: Int) {
    guard configuration.recordsSteps else { return }
    let snapshot = hosted.replicas[place].raft.snapshot
    let contents = QuorumQueue(snapshot: snapshot.state).map { QueueContents(of: $0) }
    observedSteps.append(
      .snapshotTaken(group: hosted.replicas[place].id, snapshot.last.index, contents))
  }

  /// Records the initial state of a classic queue that has not run a command yet.
  mutating func observeStart(ofHome place: Int) {
    guard configuration.recordsSteps, hosted.homes[place].queue.now.nanoseconds == .min else {
      return
    }
    let home = hosted.homes[place]
    observedSteps.append(
      .classicStarted(group: home.id, home.queue.settings, QueueContents(of: home.queue)))
  }

  mutating func observe(_ command: PlainCommand, output: PlainOutput, atHome place: Int) {
    guard configuration.recordsSteps else { return }
    var outcome = QueueOutcome(of: hosted.homes[place].queue, at: now, output: output)
    let published = Int(truncatingIfNeeded: hosted.homes[place].queue.nextNumber)
    if Self.isSampled(outcome, count: published) {
      outcome.contents = QueueContents(of: hosted.homes[place].queue)
    }
    observedSteps.append(.classicCommand(group: hosted.homes[place].id, command, outcome))
  }

  mutating func observeRoute(of body: [UInt8], to queue: UInt32) {
    guard configuration.recordsSteps else { return }
    observedSteps.append(.routed(group: queue, name: name(of: queue), body: body))
  }

  mutating func observeConfirms(_ run: AppliedRun) {
    guard configuration.recordsSteps, hosted.replicas.place(of: run.queue) == nil else { return }
    let mirror = mirrored.place(of: run.queue)
    let depth = mirror.map { mirrored[$0].group.depth } ?? hosted.queue(run.queue)?.readyCount ?? 0
    // Finding the messages takes linear time.
    guard depth <= Self.samplingInterval else { return }
    let numbers = persistentMessages(of: run.queue).filter { message in
      QueueOrder.session(of: message.payload) == run.session
        && (try? QueueOrder(message.payload)).map { run.numbers.contains($0.correlation) } == true
    }.map(\.number)
    if !numbers.isEmpty {
      observedSteps.append(.confirmed(group: run.queue, numbers, isMirrored: mirror != nil))
    }
  }

  private static func isSampled(_ outcome: QueueOutcome, count: Int) -> Bool {
    count.isMultiple(of: samplingInterval)
      && outcome.ready + outcome.unacked + outcome.deadLetters <= longestSampled
  }
}
