import Harness
package import Operations

/// The situations with fixed names, and where each can be observed.
///
/// The families `fault:`, `overlap:` and `log:` are open-ended and not listed.
package enum SituationCatalogue {
  /// A kind of system under test.
  package enum Target: Hashable, Sendable, CaseIterable {
    case rabbitMQ, embedded, simulated, attached
  }

  /// One situation.
  package struct Entry: Hashable, Sendable {
    package var situation: SituationName
    package var summary: String
    package var targets: [Target]
    /// A run needs a queue of one of these types to reach it.
    package var kinds: [QueueKind]
  }

  package static let entries: [Entry] = queueEntries + clusterEntries + simulatorEntries

  /// What runs with queues of the types `kinds` can reach on a system.
  package static func entries(
    on target: Target, kinds: [QueueKind] = QueueKind.defaults
  ) -> [Entry] {
    entries.filter { entry in
      entry.targets.contains(target) && entry.kinds.contains { kinds.contains($0) }
    }
  }

  package static func unreached(
    by situations: Situations, on target: Target, kinds: [QueueKind] = QueueKind.defaults
  ) -> [Entry] {
    entries(on: target, kinds: kinds).filter { situations[$0.situation] == 0 }
  }

  /// The systems whose nodes Stoat starts and polls.
  private static let managed: [Target] = [.rabbitMQ, .embedded, .simulated]

  private static var queueEntries: [Entry] {
    var found: [Entry] = []
    for kind in QueueKind.allCases {
      for situation in QueueSituation.allCases where situation != .leaderChange || kind.isReplicated
      {
        let needsPolls = situation == .leaderChange || situation == .drop
        found.append(
          Entry(
            situation: situation.name(for: kind),
            summary: "\(situation.summary) (\(kind.displayName))",
            targets: kind.traits.contains(.needsRabbitMQ)
              ? [.rabbitMQ] : needsPolls ? managed : Target.allCases,
            kinds: [kind]))
      }
    }
    return found
  }

  private static var clusterEntries: [Entry] {
    let logged: [Target] = [.rabbitMQ, .simulated]
    let all = QueueKind.allCases
    let rows: [(SituationName, String, [Target], [QueueKind])] = [
      (.nodeDown, "a node stopped serving clients", managed, all),
      (.partitionReported, "a node reported a partition", managed, all),
      (.unsynchronisedMirror, "a mirror lacked messages", managed, [.mirrored]),
      (.memoryAlarm, "a node raised its memory alarm", logged, all),
      (.election, "a replica asked for votes", managed, [.quorum]),
      (.electionWon, "a replica won an election", managed, [.quorum]),
      (.leaderStepDown, "a leader became a follower", logged, [.quorum]),
      (.logMismatch, "a follower rejected entries that did not fit its log", logged, [.quorum]),
      (.logTruncation, "a replica discarded uncommitted entries", logged, [.quorum]),
      (.snapshotTaken, "a replica took a snapshot", managed, [.quorum]),
      (.snapshotInstalled, "a follower installed a snapshot", managed, [.quorum]),
    ]
    return rows.map { Entry(situation: $0.0, summary: $0.1, targets: $0.2, kinds: $0.3) }
  }

  private static var simulatorEntries: [Entry] {
    let ofQuorumQueues: [(String, String)] = [
      ("vote-refused", "a Raft member refused its vote"),
      ("leadership-transfer", "a leader handed over to another member"),
      ("multi-part-snapshot", "a snapshot was sent in several parts"),
      ("snapshot-with-unacked", "a snapshot included unacked messages"),
      ("snapshot-recovered", "a replica restarted from its snapshot"),
      ("membership-change", "a queue's Raft group changed its members"),
      ("proposal-overload", "a leader rejected a command because too much was uncommitted"),
      ("resend", "a channel resent commands that were in flight"),
      ("duplicate-publish", "a queue recognised a publish that it already had"),
      ("delivery-recall", "a leader resent deliveries that a channel had missed"),
      ("consumer-cancel", "a queue applied the cancellation of a consumer"),
      ("active-consumer-chosen", "a queue chose its single active consumer"),
      ("delivery-limit", "a message exceeded the delivery limit"),
      ("at-least-once-dead-letter", "a queue kept a dead letter until its target confirmed it"),
    ]
    let ofAnyQueue: [(String, String)] = [
      ("purge", "a queue was purged"),
      ("message-expiry", "a message expired"),
      ("length-limit-drop", "a full queue dropped its oldest message"),
      ("length-limit-reject", "a full queue rejected publishes"),
      ("transaction", "a channel committed a transaction"),
      ("multi-queue-routing", "a publish was routed to several queues"),
      ("queue-deletion", "a queue was deleted"),
      ("catalogue-snapshot", "a node took a snapshot of the cluster metadata"),
      ("torn-tail", "a node restarted with an incomplete write at the end of its journal"),
      ("disk-full", "a journal write failed for lack of space"),
      (SituationName.rolledBackDisk.name, "a node learnt that its disk had lost synced writes"),
      (SituationName.duplicatePeerMessage.name, "a node received a peer's message twice"),
      (SituationName.delayedPeerMessage.name, "a peer's message was held back"),
      (SituationName.clockReset.name, "a node restarted with a reset clock"),
    ]
    func simulated(_ rows: [(String, String)], _ kinds: [QueueKind]) -> [Entry] {
      rows.map {
        Entry(situation: SituationName($0.0), summary: $0.1, targets: [.simulated], kinds: kinds)
      }
    }
    return simulated(ofQuorumQueues, [.quorum]) + simulated(ofAnyQueue, QueueKind.allCases)
  }
}

extension SituationName {
  package static let nodeDown = SituationName("node-down")
  package static let partitionReported = SituationName("partition-reported")
  package static let unsynchronisedMirror = SituationName("unsynchronised-mirror")
  package static let memoryAlarm = SituationName("memory-alarm")
  package static let election = SituationName("election")
  package static let electionWon = SituationName("election-won")
  package static let leaderStepDown = SituationName("leader-step-down")
  package static let logMismatch = SituationName("log-mismatch")
  package static let logTruncation = SituationName("log-truncation")
  package static let snapshotTaken = SituationName("snapshot-taken")
  package static let snapshotInstalled = SituationName("snapshot-installed")
  package static let rolledBackDisk = SituationName("rolled-back-disk")
  package static let duplicatePeerMessage = SituationName("duplicate-peer-message")
  package static let delayedPeerMessage = SituationName("delayed-peer-message")
  package static let clockReset = SituationName("clock-reset")
}
