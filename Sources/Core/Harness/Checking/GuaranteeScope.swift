package import Operations

extension Guarantee {
  /// What the stream checker decides for a stream, in place of the checkers of queues.
  package static let ofStreamContents: [Guarantee] = [
    .atLeastOnce, .integrity, .channelOrder, .stableOffsets, .noSkips,
  ]

  /// Whether a queue can promise it at all.
  package func applies(to queue: QueueDescription) -> Bool {
    switch self {
    case .deadLetters: queue.deadLetters != nil
    case .oldestPromoted: queue.kind == .mirrored
    case .stateMachineSafety, .diskReclaimed: queue.kind == .quorum
    case .queueLifecycle: queue.isChurnTemplate
    case .routing: queue.isRoutingTemplate
    case .stableOffsets, .noSkips: queue.isStream
    case .atLeastOnce, .integrity, .channelOrder, .confirmProtocol, .deliveryProtocol,
      .boundedUnavailability, .eventualDrain, .cleanLogs, .clusterRecovers, .progress,
      .noInternalErrors:
      true
    default: !queue.isStream || added != nil
    }
  }
}
