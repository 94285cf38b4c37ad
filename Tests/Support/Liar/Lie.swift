package import Harness

/// One way in which a broker may lie to its clients; the raw value is its name.
///
/// Each is told at the level of the protocol, by a proxy between a client and a real broker.
package enum Lie: String, Hashable, Sendable, CaseIterable {
  /// Swallows a publish and confirms it.
  case dropsConfirmed = "drops-confirmed"
  /// Puts a message into another queue.
  case misroutes
  /// Stores a message twice.
  case storesTwice = "stores-twice"
  /// Returns a message as unroutable and delivers it all the same.
  case returnsAndKeeps = "returns-and-keeps"
  /// Never answers a publish.
  case neverConfirms = "never-confirms"
  /// Confirms a publish twice.
  case confirmsTwice = "confirms-twice"
  /// Confirms a publish that there was not.
  case confirmsUnknown = "confirms-unknown"
  /// Refuses and confirms a publish.
  case refusesAndConfirms = "refuses-and-confirms"
  /// Changes a byte of a body.
  case corruptsBody = "corrupts-body"
  /// Leaves out the end of a body.
  case cutsBody = "cuts-body"
  /// Adds bytes to a body.
  case extendsBody = "extends-body"
  /// Hands a persistent message on as a transient one.
  case changesMode = "changes-mode"
  /// Leaves out the headers of a message.
  case dropsHeaders = "drops-headers"
  /// Gives a message the message id of another.
  case swapsIdentifier = "swaps-identifier"
  /// Drops a message instead of delivering it.
  case swallowsDelivery = "swallows-delivery"
  /// Delivers a message twice, neither time flagged.
  case duplicates
  /// Delivers a message of the run that nobody has published.
  case invents
  /// Delivers a message that is none of the run's.
  case inventsForeign = "invents-foreign"
  /// Delivers a message behind the next one of its queue.
  case reorders
  /// Delivers a message to a second consumer while the first holds it.
  case sharesHeld = "shares-held"
  /// Uses a delivery tag twice.
  case repeatsTag = "repeats-tag"
  /// Delivers with the tag zero.
  case zeroTag = "zero-tag"
  /// Delivers with a tag below the one before.
  case fallingTag = "falling-tag"
  /// Delivers to a consumer that nobody asked for.
  case addressesStranger = "addresses-stranger"
  /// Sends what is no frame.
  case breaksFrame = "breaks-frame"
  /// Sends a frame on a channel that is not open.
  case usesClosedChannel = "uses-closed-channel"
  /// Flags every delivery as a redelivery.
  case flagsEverything = "flags-everything"
  /// Pushes more than the prefetch allows.
  case exceedsPrefetch = "exceeds-prefetch"
  /// Says that a queue is empty although a message is ready.
  case emptyWhileReady = "empty-while-ready"
  /// Answers two gets in the wrong order.
  case swapsGets = "swaps-gets"
  /// Delivers a message again after its acknowledgement.
  case resurrects
  /// Takes an acknowledgement as a message given back.
  case takesAckAsNack = "takes-ack-as-nack"
  /// Forgets a message that is given back.
  case forgetsRequeued = "forgets-requeued"
  /// Forgets a message that is to become a dead letter.
  case forgetsDeadLetter = "forgets-dead-letter"
  /// Delivers what was given back without the flag.
  case unflagsReturned = "unflags-returned"
  /// Does not hear acknowledgements, so that the messages stay in the queue.
  case ignoresAcks = "ignores-acks"
  /// Delivers a stream's message under the offset before its own.
  case shiftsOffset = "shifts-offset"
  /// Acknowledges a bind, and binds a key that nobody uses.
  case ignoresBind = "ignores-bind"
  /// Acknowledges an unbind, and keeps the binding.
  case ignoresUnbind = "ignores-unbind"

  /// Those that need neither a stream nor bindings.
  package static let ofQueues = allCases.filter {
    ![.stableOffsets, .routing].contains($0.guarantee)
  }

  /// The guarantee by which it is found.
  package var guarantee: Guarantee {
    switch self {
    case .dropsConfirmed, .swallowsDelivery, .forgetsRequeued: .atLeastOnce
    case .misroutes, .returnsAndKeeps, .corruptsBody, .cutsBody, .extendsBody, .changesMode,
      .dropsHeaders, .swapsIdentifier, .invents, .inventsForeign:
      .integrity
    case .neverConfirms, .confirmsTwice, .confirmsUnknown, .refusesAndConfirms: .confirmProtocol
    case .storesTwice, .duplicates, .unflagsReturned, .flagsEverything: .flaggedRedelivery
    case .reorders: .channelOrder
    case .sharesHeld: .exclusiveHold
    case .repeatsTag, .zeroTag, .fallingTag, .addressesStranger, .breaksFrame, .usesClosedChannel:
      .deliveryProtocol
    case .exceedsPrefetch: .prefetch
    case .emptyWhileReady: .emptyWhileReady
    case .swapsGets: .linearizableFIFO
    case .resurrects, .takesAckAsNack: .noResurrection
    case .forgetsDeadLetter: .deadLetters
    case .ignoresAcks: .eventualDrain
    case .shiftsOffset: .stableOffsets
    case .ignoresBind, .ignoresUnbind: .routing
    }
  }
}
