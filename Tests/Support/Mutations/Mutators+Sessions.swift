import Environment
import Harness
import Operations

/// Breaches of the protocol between a broker and one session.
extension HistoryMutator {
  /// Lets a delivery come with the tag of an earlier one.
  static let repeatTag = HistoryMutator(
    "repeat-tag",
    where: "the session got the other one at an earlier instant and had settled it, and settles "
      + "each delivery by itself",
    violates: [.deliveryProtocol], surely: .deliveryProtocol
  ) { facts, draws in
    let excluded = facts.settlingSeveral
    let pushed = facts.receptions.filter {
      $0.operation == nil && $0.place < facts.done && !excluded.contains($0.receipt.session)
    }
    let candidates = pushed.flatMap { later in
      pushed.filter { earlier in
        earlier.receipt.session == later.receipt.session
          && earlier.settled.map { facts.at($0) < facts.at(later.place) } ?? false
      }.map { ($0, later) }
    }
    guard let (earlier, later) = draws.element(of: candidates) else { return nil }
    var editor = HistoryEditor(facts)
    let tag = earlier.receipt.tag
    var receipt = later.receipt
    receipt.tag = tag
    editor.receive(receipt, instead: later)
    if let place = later.settled,
      case .settled(var settlement) = facts.history.events[place].event
    {
      settlement.tag = tag
      editor.replace(place, .settled(settlement))
    }
    return HistoryChange(
      editor, .message(receipt.message), "message \(receipt.message) came with tag \(tag) again")
  }

  /// Lets the last message of a session come after the session was lost.
  static let pushAfterLoss = HistoryMutator(
    "push-after-loss",
    where: "the session had got another one, it was lost after it got this one, and nothing else "
      + "happened on it in between",
    violates: [.deliveryProtocol], surely: .deliveryProtocol
  ) { facts, draws in
    let candidates = facts.receptions.compactMap { reception -> (HistoryFacts.Reception, Int)? in
      let isFirst = !facts.receptions.contains {
        $0.receipt.session == reception.receipt.session && $0.place < reception.place
      }
      guard reception.operation == nil, !isFirst,
        let lost = facts.session(reception.receipt.session)?.lost, lost > reception.place,
        !facts.history.events[(reception.place + 1)..<lost].contains(where: {
          $0.event.isOn(reception.receipt.session)
        })
      else { return nil }
      return (reception, lost)
    }
    guard let (last, lost) = draws.element(of: candidates) else { return nil }
    var editor = HistoryEditor(facts)
    editor.remove([lost])
    editor.insert([facts.history.events[lost].event], at: last.place)
    let message = last.receipt.message
    return HistoryChange(
      editor, .message(message),
      "message \(message) came to session \(last.receipt.session) after its loss")
  }

  /// Lets a session be lost because the broker broke the protocol.
  static let breakProtocol = HistoryMutator(
    "break-protocol", where: "a session was lost before the run was done",
    violates: [.deliveryProtocol], surely: .deliveryProtocol
  ) { facts, draws in
    let lost = facts.sessions.compactMap { session in session.lost.map { (session.id, $0) } }
    guard let (session, place) = draws.element(of: lost),
      let breach = draws.element(of: ProtocolBreach.allCases)
    else { return nil }
    var editor = HistoryEditor(facts)
    editor.replace(
      place, .sessionLost(session, reason: SessionLoss("the broker broke off", breach: breach)))
    return HistoryChange(
      editor, .instant(facts.at(place)), "session \(session) was lost by a breach: \(breach.name)")
  }
}

extension HistoryFacts {
  /// The sessions that settle several deliveries at once.
  fileprivate var settlingSeveral: Set<SessionID> {
    Set(
      history.events.compactMap { event in
        guard case .settled(let settlement) = event.event, settlement.multiple else { return nil }
        return settlement.session
      })
  }
}

extension Event {
  /// Whether it happened on a session.
  fileprivate func isOn(_ session: SessionID) -> Bool {
    switch self {
    case .written(let written): written.session == session
    case .completed(_, .ok(.message(let receipt))): receipt.session == session
    case .delivered(let delivery): delivery.receipt.session == session
    case .settled(let settlement): settlement.session == session
    case .answered(let answer): answer.session == session
    case .returned(let other, _): other == session
    default: false
    }
  }
}
