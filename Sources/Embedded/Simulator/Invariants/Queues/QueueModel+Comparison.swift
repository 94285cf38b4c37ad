import Broker

/// Compares a queue with the model, and names the invariant that a difference violates.
extension QueueModel {
  func compare(with outcome: QueueOutcome) throws(Breach) {
    var place = 0
    for effect in outcome.effects {
      switch effect {
      // These notifications repeat state that is compared directly.
      case .opened, .acceptPublishes, .activated: continue
      case .unused:
        try Invariant.conservation.require(
          !consumers.hasSubscribers, else: "deleted itself as unused although it has consumers")
      default:
        let wanted: QueueEffect? = place < expected.count ? expected[place] : nil
        if effect != wanted { throw Self.breach(expected: wanted, observed: effect) }
        place += 1
      }
    }
    if place < expected.count { throw Self.breach(expected: expected[place], observed: nil) }
    let counts = (backlog.count, consumers.unacked, deadLetters.all.count)
    let observed = (outcome.ready, outcome.unacked, outcome.deadLetters)
    try Invariant.conservation.require(
      counts == observed,
      else: "has \(observed) ready, unacked and dead-lettered messages, expected \(counts)")
    try Invariant.dispatch.require(
      consumers.active == outcome.active,
      else: "the active consumer is \(outcome.active?.label ?? "none"), "
        + "expected \(consumers.active?.label ?? "none")")
  }

  private static func breach(expected: QueueEffect?, observed: QueueEffect?) -> Breach {
    let detail = "expected \(expected?.label ?? "nothing"), got \(observed?.label ?? "nothing")"
    if let wanted = expected?.delivery, let got = observed?.delivery, wanted.to == got.to {
      if wanted.message.number != got.message.number { return Breach(.deliveryOrder, detail) }
      if wanted.message.returns != got.message.returns { return Breach(.deliveryCount, detail) }
      return Breach(.conservation, detail)
    }
    let subjects: [Invariant?] = [expected?.subject, observed?.subject]
    let ranking: [Invariant] = [.conservation, .deduplication, .dispatch]
    return Breach(ranking.first(where: { subjects.contains($0) }) ?? .queueReplies, detail)
  }
}

extension QueueContents {
  /// Throws for the first part that differs from the model's; as `invariant` if that is given.
  func compare(withModel model: QueueContents, as invariant: Invariant? = nil) throws(Breach) {
    let parts: [(name: String, isEqual: Bool, invariant: Invariant)] = [
      ("ready messages", ready == model.ready, .deliveryOrder),
      ("consumers or unacked messages", consumers == model.consumers, .conservation),
      ("dead letters", deadLetters == model.deadLetters, .conservation),
      ("message numbers", nextNumber == model.nextNumber, .conservation),
      ("publisher sequence numbers", sessions == model.sessions, .deduplication),
      ("active consumers", active == model.active, .dispatch),
      ("limits", limits == model.limits && isRefusing == model.isRefusing, .queueReplies),
    ]
    for part in parts where !part.isEqual {
      throw Breach(invariant ?? part.invariant, "the \(part.name) differ from the model's")
    }
  }
}

extension ConsumerID {
  fileprivate var label: String {
    "consumer \(number) of channel \(session.number) on n\(session.node + 1)"
  }
}

extension QueueEffect {
  fileprivate var delivery: (to: ConsumerID, message: QueuedMessage)? {
    switch self {
    case .deliver(let id, let delivery): return (id, delivery.message)
    case .got(let id, let delivery?, _): return (id, delivery.message)
    default: return nil
    }
  }

  /// The invariant that is violated if this effect is missing or unexpected.
  fileprivate var subject: Invariant {
    switch self {
    case .dropped, .deadLetter, .forward, .purged, .refused: .conservation
    case .confirm, .missingPublishes, .unknownSession: .deduplication
    case .deliver, .got: .dispatch
    default: .queueReplies
    }
  }

  /// A description without payloads.
  fileprivate var label: String {
    if let delivery {
      let message = delivery.message
      return "message \(message.number) (delivery count \(message.returns)) "
        + "for \(delivery.to.label)"
    }
    switch self {
    case .deadLetter(let letter): return "message \(letter.number) dead-lettered"
    case .forward(let letter): return "message \(letter.message.number) dead-lettered at least once"
    case .dropped(let number, let reason): return "message \(number) dropped (\(reason))"
    case .confirm(_, let sequence): return "a confirm of publish \(sequence)"
    case .refused(_, let sequence): return "a nack of publish \(sequence)"
    default: return String(describing: self)
    }
  }
}
