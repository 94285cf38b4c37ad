package import Operations

/// A process inside a RabbitMQ node that a fault can kill. A supervisor then starts it again.
package enum ErlangProcess: Hashable, Sendable, CaseIterable {
  case leader, member, logWriter, segmentWriter, streamWriter, streamCoordinator, channel

  /// The fault that kills it.
  package var fault: FaultKind {
    switch self {
    case .leader: .crashLeader
    case .member: .crashMember
    case .logWriter: .crashLogWriter
    case .segmentWriter: .crashSegmentWriter
    case .streamWriter: .crashStreamWriter
    case .streamCoordinator: .crashCoordinator
    case .channel: .crashChannel
    }
  }

  /// The queue type that it serves; nil for any.
  package var queueType: QueueKind? {
    switch self {
    case .leader, .member, .logWriter, .segmentWriter: .quorum
    case .streamWriter, .streamCoordinator: .stream
    case .channel: nil
    }
  }

  /// Nil unless a node has only one such process.
  package var registeredName: String? {
    switch self {
    case .logWriter: "ra_log_wal"
    case .segmentWriter: "ra_log_segment_writer"
    case .streamCoordinator: "rabbit_stream_coordinator"
    case .leader, .member, .streamWriter, .channel: nil
    }
  }

  /// Such as `a channel`.
  package var phrase: String {
    switch self {
    case .leader: "the leader of a quorum queue"
    case .member: "a follower of a quorum queue"
    case .logWriter: "Ra's log writer"
    case .segmentWriter: "Ra's segment writer"
    case .streamWriter: "the writer of a stream"
    case .streamCoordinator: "a member of the stream coordinator"
    case .channel: "a channel"
    }
  }
}

extension FaultForm {
  /// A fault that kills one such process on one node.
  static func crashing(_ process: ErlangProcess) -> FaultForm {
    let form = FaultForm.aimed(
      .one, nodes: process == .member ? 2 : 1, queues: process.queueType.map { [$0] } ?? [],
      tries: process == .channel ? .lostClients : .processCrashes
    ) { .crash(process, $0) }
    .with(.needsRabbitMQ, .killsErlangProcess)
    return process == .channel ? form : form.with(.stopsReplicas)
  }
}

extension FaultEvidence {
  /// The queue whose Erlang process a fault has killed. Such a fault records its ID as `queues`.
  package var crashedQueue: QueueID? {
    figure(.queues).map { QueueID(UInt32(clamping: $0)) }
  }
}
