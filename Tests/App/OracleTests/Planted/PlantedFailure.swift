import Harness

/// A failure that no correct broker has in a calm cluster.
enum PlantedFailure: String, CaseIterable {
  case lostMessage = "lost message"
  case lostLetter = "lost dead letter"
  case lostCopy = "lost routed copy"
  case lostTransient = "lost transient message"
  case lostWithAutomaticAcks = "lost message with automatic acks"
  case lostWithLimits = "lost message in a queue with limits"
  case returningAck = "returning acked message"
  case reorderedLetters = "reordered dead letters"
  case stalledPublisher = "stalled publisher"
  case twoActiveConsumers = "two active consumers"
  case repeatedGet = "get of an acked message"
  case vanishedQueue = "vanished durable queue"
  case vanishedTransientQueue = "vanished transient queue"
  case nodeStaysDown = "node that stays down"
  case missingTable = "crash on a missing table"
  case missingProcess = "crash on a missing process"

  var group: HonestRun.Group? {
    switch self {
    case .lostMessage, .returningAck: .plain
    case .lostLetter, .stalledPublisher: .discarding
    case .reorderedLetters: .expiring
    case .lostCopy: .routing
    case .lostTransient: .transient
    case .lostWithAutomaticAcks: .automaticAcks
    case .lostWithLimits: .limited
    case .twoActiveConsumers: .singleActive
    case .repeatedGet: .polled
    case .vanishedQueue: .churn
    case .vanishedTransientQueue: .transientChurn
    case .missingTable, .missingProcess, .nodeStaysDown: nil
    }
  }

  /// The function in which its crash is raised.
  var crashSite: String { self == .missingTable ? "ets:lookup/2" : "gen_statem:call/2" }
}

extension Exemption {
  /// The failure that shows what it can hide; nil if no fault enables it.
  var plantedFailure: PlantedFailure? {
    switch self {
    case .documentedLoss, .destroyedReplicas: .lostMessage
    case .deadLetterHandover: .lostLetter
    case .unreachableQueue: .lostCopy
    case .transientMessages: .lostTransient
    case .automaticAcks: .lostWithAutomaticAcks
    case .deliveryLimit: .lostWithLimits
    case .lostAck: .returningAck
    case .consumerFailover: .twoActiveConsumers
    case .requeuedMessages: .repeatedGet
    case .metadataPartition, .undoneDeclare: .vanishedQueue
    case .transientQueue: .vanishedTransientQueue
    case .manualRecovery: .nodeStaysDown
    default: nil
    }
  }
}
