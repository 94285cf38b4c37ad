/// Identifies a publish. The numbers of one channel increase, with gaps.
package struct PublishID: Hashable, Sendable {
  /// The channel, which is unique in the cluster.
  package var channel: UInt64
  /// The channel's node.
  package var node: UInt32
  /// The number by which the publish is confirmed.
  package var number: UInt64

  /// An identity.
  package init(channel: UInt64, node: UInt32, number: UInt64) {
    self.channel = channel
    self.node = node
    self.number = number
  }
}

/// A publish as a channel sends it to each replica.
package struct ChannelCopy: Hashable, Sendable {
  /// Its identity.
  package var id: PublishID
  /// Opaque to this module.
  package var payload: [UInt8]

  /// A copy.
  package init(id: PublishID, payload: [UInt8]) {
    self.id = id
    self.payload = payload
  }
}

/// A message that the master has enqueued.
package struct MirroredMessage: Hashable, Sendable {
  /// Its position in the queue, assigned by the master.
  package var number: UInt64
  /// Its expiry time, opaque to this module.
  package var expiry: Int64
  /// Whether replicas write it to disk.
  package var isPersistent: Bool
  /// Opaque to this module.
  package var payload: [UInt8]

  /// A message.
  package init(number: UInt64, expiry: Int64, isPersistent: Bool, payload: [UInt8]) {
    self.number = number
    self.expiry = expiry
    self.isPersistent = isPersistent
    self.payload = payload
  }
}

/// One effect of the master, which every mirror applies in the same order.
///
/// Deliveries and requeues need none: a mirror keeps unacknowledged messages at their positions.
package enum MirrorInstruction: Hashable, Sendable {
  /// The master enqueued a publish.
  case publish(PublishID, MirroredMessage)
  /// The master rejected a publish.
  case reject(PublishID)
  /// These messages were acknowledged, dropped or purged.
  case remove(ClosedRange<UInt64>)
  /// A new master holds exactly these messages.
  case retain([ClosedRange<UInt64>])
  /// A channel is closed.
  case closeChannel(UInt64, node: UInt32)
}

/// Consecutive instructions of the multicast.
package struct MulticastSegment: Hashable, Sendable {
  /// How many instructions precede them.
  package var start: UInt64
  /// The instructions.
  package var instructions: [MirrorInstruction]

  /// A segment.
  package init(start: UInt64, instructions: [MirrorInstruction] = []) {
    self.start = start
    self.instructions = instructions
  }

  var end: UInt64 { start + UInt64(instructions.count) }

  /// The part from `position` on; nil if the segment starts later.
  func suffix(from position: UInt64) -> MulticastSegment? {
    guard position >= start else { return nil }
    let rest = instructions.dropFirst(Int(clamping: position - start))
    return MulticastSegment(start: position, instructions: Array(rest))
  }
}

/// What a mirror tells the other mirrors when it loses the master.
package struct MirrorFlush: Hashable, Sendable {
  /// Its last view.
  package var view: MirrorView
  /// The instructions that another mirror may lack.
  package var log: MulticastSegment
  /// Whether it holds all of the master's messages.
  package var isSynchronised: Bool

  /// A flush.
  package init(view: MirrorView, log: MulticastSegment, isSynchronised: Bool) {
    self.view = view
    self.log = log
    self.isSynchronised = isSynchronised
  }
}

/// What an operator asks of the master.
package enum MirrorRequest: Hashable, Sendable {
  case sync, cancelSync
  /// Hand the queue to a synchronised mirror.
  case transfer(to: UInt32)
}

/// What nodes send each other about one queue, in order, over connections that may break.
package enum MirrorMessage: Hashable, Sendable {
  /// Sent on every change and every new connection.
  case status(MirrorStatus)
  /// Makes the receiver an empty mirror. `handled` has the last publish of each channel.
  case admit(MirrorView, position: UInt64, depth: Int, handled: [PublishID])
  /// The sender does not mirror the receiver.
  case leave
  /// Instructions. All mirrors have received those before `stable`.
  case multicast(MulticastSegment, stable: UInt64)
  /// The mirror has applied the instructions before `position`.
  case received(position: UInt64)
  /// The mirror that joined in view `version` holds all messages.
  case synchronised(version: UInt64)
  /// Part of the master's messages. Batches are numbered, across synchronisations.
  case syncBatch(UInt64, [MirroredMessage], isLast: Bool)
  /// The mirror has stored a batch.
  case syncAck(UInt64)
  /// No more batches follow.
  case syncCancel
  /// The sender has lost the master.
  case flush(MirrorFlush)
  /// Answers a flush: the sender is no mirror of that master.
  case abstain
  /// Answers a flush: the queue has gone on without the receiver.
  case exclude
  /// The sender is promoted. The segment has the instructions that the receiver lacks.
  case takeover(MirrorView, MulticastSegment)
  /// For the master.
  case request(MirrorRequest)
  /// For a channel: the sender will not confirm this publish.
  case declined(PublishID)
}
