package import Mirroring
package import Environment
package import Raft

/// A step of a Raft member or a queue, recorded if `NodeConfiguration.recordsSteps` is set.
/// `group` is the id of a queue or of the metadata group.
package enum ObservedStep: Sendable {
  /// A member starts from the state that it has recovered.
  case memberStarted(group: UInt32, MemberID, RaftState<[UInt8]>)
  /// A member has handled an input. The node has not carried out its actions yet.
  case member(group: UInt32, MemberStep)
  /// A replica of a quorum queue starts empty. `restored` follows if it has a snapshot.
  case replicaStarted(group: UInt32, QuorumSettings, QueueLimits)
  case quorumCommand(group: UInt32, LogIndex, QuorumCommand, QueueOutcome)
  /// A replica has taken a snapshot, which decodes to these contents (nil if it does not).
  case snapshotTaken(group: UInt32, LogIndex, QueueContents?)
  /// A replica has loaded its own or the leader's snapshot.
  case restored(group: UInt32, LogIndex, QueueContents)
  /// A new, recovered or promoted classic queue is about to run its first command.
  case classicStarted(group: UInt32, PlainSettings, QueueContents)
  case classicCommand(group: UInt32, PlainCommand, QueueOutcome)
  /// A classic queue, a master or a mirror confirms the persistent messages with these numbers.
  case confirmed(group: UInt32, [UInt64], isMirrored: Bool)
  /// A mirror receives instructions from its master.
  case multicast(group: UInt32, [MirrorInstruction])
  case mirrorEvent(group: UInt32, MirrorEvent)
  /// A channel, or the node for a dead letter, routes a message to a queue.
  case routed(group: UInt32, name: String, body: [UInt8])
}

/// One input of a Raft member, its actions, and its state afterwards.
package struct MemberStep: Sendable {
  /// Nil unless the input was a message.
  package var message: RaftMessage<[UInt8]>?
  package var actions: [RaftAction<[UInt8]>]
  package var term: Term
  package var role: RaftRole
  package var committed: LogIndex
  package var last: EntryID
  /// Nil leaves it unchecked.
  package var membership: Membership?
}

/// What one command did to a queue.
package struct QueueOutcome: Sendable {
  /// The time of the command.
  package var time: Instant
  package var effects: [QueueEffect]
  package var ready: Int
  package var unacked: Int
  package var deadLetters = 0
  /// The number that the next enqueued message gets.
  package var nextNumber: UInt64
  package var active: ConsumerID?
  package var isRefusing = false
  /// Classic queues: the effects that wait for the journal.
  package var deferred: [QueueEffect] = []
  /// Classic queues: the messages that were written to the journal, and erased from it.
  package var stored: [UInt64] = []
  package var erased: [UInt64] = []
  /// Classic queues: whether the command was a publish that a promoted mirror had buffered.
  package var wasBuffered = false
  /// The whole state. It is only sampled, because it takes linear time.
  package var contents: QueueContents?

  package init(of queue: QuorumQueue, at time: Instant, effects: [QueueEffect]) {
    self.time = time
    self.effects = effects
    ready = queue.readyCount
    unacked = queue.heldCount
    nextNumber = queue.nextNumber
    deadLetters = queue.deadLetterCount
    active = queue.active
    isRefusing = queue.isRefusing
  }

  package init(of queue: PlainQueue, at time: Instant, output: PlainOutput) {
    self.time = time
    effects = output.effects
    ready = queue.readyCount
    unacked = queue.heldCount
    nextNumber = queue.nextNumber
    active = queue.active
    deferred = output.held
    wasBuffered = queue.marksRedelivered
    for record in output.records {
      if case .message(let number) = record.kind { stored.append(number) }
      if case .dropped(let numbers) = record.kind { erased.append(contentsOf: numbers) }
    }
  }
}
