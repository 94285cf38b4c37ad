import Environment
import Harness
import Operations

/// Dates the loss of undelivered messages under rules 2 to 4; later rules use `Overtakings`.
///
/// A message was lost once one that was published after its confirm has passed through the queue
/// while nothing failed: it was then neither waiting, nor in flight to a consumer.
struct LossDates {
  /// Messages that are followed through their queue; several, because some may be lost too.
  private struct Marker: Sendable {
    var messages: [MessageID]
    var publishedAt: Instant
    /// When earlier deliveries to other consumers have arrived too; nil until one is delivered.
    var passedAt: Instant?
  }

  /// How long a delivery or a requeue may take while nothing fails.
  private static let transit = Duration.seconds(3)
  private static let markerSize = 16

  /// Nil from rules 4 on, which use `quietFrom`.
  private var periods: DisturbedPeriods?
  private var quietFrom = Instant.always
  /// By the number of the queue.
  private var markers: [Marker?]
  private var passed: [[Marker]]
  private var nextMarker = Instant.zero
  /// The latest fault that can excuse the loss of a classic queue; before rules 4, the first.
  private var nodeFailure: Instant?
  private var lastDestruction: Instant?

  init(_ record: HistoryRecord) {
    if record.criteria.rules.version < .effects {
      periods = DisturbedPeriods(ignoresClientFaults: false)
    }
    markers = Array(repeating: nil, count: record.queues.count)
    passed = Array(repeating: [], count: record.queues.count)
    record.replay { observe($0, Int($1), at: $2, in: record) }
  }

  private mutating func observe(
    _ step: HistoryRecord.Step, _ row: Int, at now: Instant, in record: HistoryRecord
  ) {
    switch step {
    case .published: publish(record.messages[row], at: now)
    case .delivered:
      receive(record.messageID(of: Int32(row)), from: Int(record.holds[row].queue), at: now)
    case .completed
    where record.messages[row].isUnanswered || record.messages[row].outcome == .nacked,
      .requested where record.requests[row].kind == .cancel,
      .requestCompleted where record.requests[row].isIndeterminate:
      interrupt(at: now)
    case .timeline:
      let entry = record.timeline[row]
      switch entry.event.event {
      case .sessionLost: interrupt(at: now)
      case .fault, .broker: observeCluster(entry.event, quietFrom: entry.quietFrom)
      default: break
      }
    default: break
    }
  }

  /// When the loss was certain, if that was before a fault that would otherwise excuse it.
  func date(confirmedAt: Instant, in queue: QueueDescription) -> Instant? {
    let number = Int(queue.id.rawValue)
    guard queue.deadLetters == nil, number < passed.count,
      let fault = lastDestruction ?? (queue.kind == .quorum ? nil : nodeFailure),
      let date = passed[number].first(where: { $0.publishedAt > confirmedAt })?.passedAt
    else { return nil }
    return date < fault ? date : nil
  }

  private mutating func publish(_ published: MessageRecord, at now: Instant) {
    let (queue, message) = (Int(published.queue), published.message)
    retire(queue, at: now)
    if let count = markers[queue]?.messages.count, count < Self.markerSize {
      markers[queue]?.messages.append(message)
    }
    guard markers[queue] == nil, now >= nextMarker else { return }
    guard isCalm(at: now) else { return nextMarker = now + .seconds(1) }
    markers[queue] = Marker(messages: [message], publishedAt: now)
  }

  private mutating func receive(_ message: MessageID, from queue: Int, at now: Instant) {
    guard queue < markers.count, markers[queue]?.passedAt == nil,
      markers[queue]?.messages.contains(message) == true
    else { return }
    markers[queue]?.passedAt = now + Self.transit
  }

  private mutating func retire(_ queue: Int, at now: Instant) {
    guard let marker = markers[queue], let date = marker.passedAt, date < now else { return }
    passed[queue].append(marker)
    markers[queue] = nil
  }

  private mutating func interrupt(at now: Instant) {
    for queue in markers.indices {
      retire(queue, at: now)
      markers[queue] = nil
    }
    nextMarker = now + Self.transit
  }

  private func isCalm(at now: Instant) -> Bool {
    periods.map { $0.firstInstant(from: now) == nil } ?? (quietFrom < now)
  }

  private mutating func observeCluster(_ event: TimedEvent, quietFrom: Instant) {
    let wasCalm = isCalm(at: event.at)
    periods?.observe(event)
    self.quietFrom = quietFrom
    guard case .fault(let fault) = event.event else {
      guard wasCalm, !isCalm(at: event.at) else { return }
      // A failure without a fault is observed late, and may have begun at any time.
      interrupt(at: event.at)
      return passed = passed.map { _ in [] }
    }
    interrupt(at: event.at)
    guard fault.stage == .began, let kind = FaultKind(rawValue: fault.name) else { return }
    if kind.disturbsClassicQueues, nodeFailure == nil || periods == nil { nodeFailure = event.at }
    if kind.destroysData { lastDestruction = event.at }
  }
}
