package import Broker
import Coverage
import Harness

extension SituationName {
  /// The situation that a run reaches when `transition` happens.
  package init(_ transition: Transition) {
    self.init(transition.situationName)
  }
}

extension Transition {
  /// The word in files and reports.
  fileprivate var situationName: String {
    switch self {
    case .election: "election"
    case .electionWon: "election-won"
    case .voteRefused: "vote-refused"
    case .leaderStepDown: "leader-step-down"
    case .leadershipTransfer: "leadership-transfer"
    case .logMismatch: "log-mismatch"
    case .logTruncation: "log-truncation"
    case .membershipChange: "membership-change"
    case .proposalOverload: "proposal-overload"
    case .snapshotTaken: "snapshot-taken"
    case .snapshotWithUnacked: "snapshot-with-unacked"
    case .snapshotInstalled: "snapshot-installed"
    case .snapshotRecovered: "snapshot-recovered"
    case .multiPartSnapshot: "multi-part-snapshot"
    case .resend: "resend"
    case .duplicatePublish: "duplicate-publish"
    case .deliveryRecall: "delivery-recall"
    case .consumerCancel: "consumer-cancel"
    case .activeConsumerChosen: "active-consumer-chosen"
    case .purge: "purge"
    case .messageExpiry: "message-expiry"
    case .deliveryLimit: "delivery-limit"
    case .lengthLimitDrop: "length-limit-drop"
    case .lengthLimitReject: "length-limit-reject"
    case .atLeastOnceDeadLetter: "at-least-once-dead-letter"
    case .transaction: "transaction"
    case .multiQueueRouting: "multi-queue-routing"
    case .queueDeletion: "queue-deletion"
    case .catalogueSnapshot: "catalogue-snapshot"
    case .tornTail: "torn-tail"
    case .rolledBackDisk: "rolled-back-disk"
    case .diskFull: "disk-full"
    case .memoryAlarm: "memory-alarm"
    }
  }
}
