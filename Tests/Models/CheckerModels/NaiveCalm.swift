import Environment
import Operations

/// What the room in a prefetch tells of a whole history, as long as nothing disturbed the brokers;
/// written apart from the checkers.
struct NaiveCalm {
  private struct Push {
    var place: Int
    var at: Instant
    var isAsked: Bool
  }
  private struct Consumer {
    var place: Int
    var prefetch: Int
    var askedAt: Instant
  }
  private static let never = Instant(nanoseconds: .min)

  /// Where the first fault is, and when; both at the end of time if there is none.
  private(set) var placeOfDisturbance = Int.max
  private var disturbedFrom = Instant(nanoseconds: .max)
  private var receptions: [SessionID: [Push]] = [:]
  private var consumers: [SessionID: [Consumer]] = [:]
  private var released: [SessionID: [(place: Int, at: Instant)]] = [:]
  private var lost: [SessionID: Int] = [:]
  /// Where something was seen that may have made a leader count anew.
  private var recounts: [Int] = []

  init(_ history: History) {
    var asked: [OperationID: (invocation: Invocation, at: Instant)] = [:]
    var held: [SessionID: [UInt64]] = [:]
    var isOver = false
    for (place, event) in history.events.enumerated() {
      switch event.event {
      case .invoked(let invocation): asked[invocation.operation] = (invocation, event.at)
      case .written(let written):
        guard let known = asked[written.operation],
          case .consume(let prefetch) = known.invocation.action
        else { continue }
        consumers[written.session, default: []].append(
          Consumer(place: place, prefetch: Int(prefetch), askedAt: known.at))
      case .delivered(let delivery):
        receptions[delivery.receipt.session, default: []].append(
          Push(place: place, at: event.at, isAsked: false))
        held[delivery.receipt.session, default: []].append(delivery.receipt.tag)
      case .completed(_, .ok(.message(let receipt))):
        receptions[receipt.session, default: []].append(
          Push(place: place, at: event.at, isAsked: true))
        held[receipt.session, default: []].append(receipt.tag)
      case .settled(let settlement):
        let all = held[settlement.session] ?? []
        let left = all.filter {
          settlement.multiple
            ? settlement.tag != 0 && $0 > settlement.tag : $0 != settlement.tag
        }
        held[settlement.session] = left
        released[settlement.session, default: []] += Array(
          repeating: (place, event.at), count: all.count - left.count)
      case .sessionLost(let session, _): if !isOver { lost[session] = place }
      case .broker(let seen):
        if [.leader, .nodeDown, .partitioned].contains(seen.kind) { recounts.append(place) }
      case .fault(let fault):
        if fault.stage == .began { recounts.append(place) }
        if placeOfDisturbance == .max {
          (placeOfDisturbance, disturbedFrom) = (place, event.at)
        }
      case .phase(.done): isOver = true
      default: break
      }
    }
  }

  func isCalm(at instant: Instant) -> Bool { instant < disturbedFrom }

  /// When the first consumer of the session was asked for before a pushed reception.
  func consumerAsked(_ reception: NaiveLedger.Reception) -> Instant {
    (consumers[reception.receipt.session] ?? []).filter { $0.place < reception.place }
      .map(\.askedAt).min() ?? Self.never
  }

  /// The latest settlement that had to be sent before this or an earlier one of the session.
  func room(_ reception: NaiveLedger.Reception) -> Instant {
    (receptions[reception.receipt.session] ?? [])
      .filter { $0.place <= reception.place && $0.place < placeOfDisturbance }
      .compactMap { ownRoom(reception.receipt.session, $0) }.max() ?? Self.never
  }

  /// The same of everything that a session received, or of what came surely before a disturbance.
  func roomBefore(_ session: SessionID) -> Instant {
    let isDisturbed = lost[session] ?? .max > placeOfDisturbance && placeOfDisturbance < .max
    return (receptions[session] ?? [])
      .filter { $0.place < placeOfDisturbance && (!isDisturbed || $0.at < disturbedFrom) }
      .compactMap { ownRoom(session, $0) }.max() ?? Self.never
  }

  private func ownRoom(_ session: SessionID, _ push: Push) -> Instant? {
    let known = (consumers[session] ?? []).filter { $0.place < push.place }
    guard known.count == 1, known[0].prefetch > 0, !push.isAsked else { return nil }
    let consumer = known[0]
    let since = (receptions[session] ?? []).filter {
      $0.place > consumer.place && $0.place <= push.place
    }
    guard !since.contains(where: \.isAsked) else { return nil }
    let freed = (released[session] ?? []).filter { $0.place > consumer.place }
    for (number, other) in since.enumerated() {
      let needed = number + 1 - consumer.prefetch
      guard freed.count(where: { $0.place < other.place }) >= needed else { return nil }
    }
    let needed = since.count - consumer.prefetch
    return needed > 0 ? freed[needed - 1].at : nil
  }

  /// The latest settlement that had to be sent before this or an earlier one of the session, even
  /// if leaders counted anew once more than something was seen that may have made them.
  func roomThroughFaults(_ reception: NaiveLedger.Reception) -> Instant {
    let session = reception.receipt.session
    let known = (consumers[session] ?? []).filter { $0.place < reception.place }
    guard known.count == 1, known[0].prefetch > 0, lost[session] ?? .max > reception.place else {
      return Self.never
    }
    let since = (receptions[session] ?? []).filter {
      $0.place > known[0].place && $0.place <= reception.place
    }
    guard !since.contains(where: \.isAsked) else { return Self.never }
    let freed = (released[session] ?? []).filter { $0.place > known[0].place }
    var latest = Self.never
    for (number, push) in since.enumerated() {
      let anew = 2 + recounts.count { $0 > known[0].place && $0 < push.place }
      let needed = number + 1 - known[0].prefetch * anew
      guard needed > 0 else { continue }
      guard freed.count(where: { $0.place < push.place }) >= needed else { return Self.never }
      latest = max(latest, freed[needed - 1].at)
    }
    return latest
  }
}
