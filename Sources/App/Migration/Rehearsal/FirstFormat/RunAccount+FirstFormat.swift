import Environment
import Harness
import Judging
import Report

extension RunAccount {
  /// From a history of format 1, which stored its own conclusions.
  init(_ events: [RehearsalEvent]) {
    var ledger = MessageLedger()
    for event in events { ledger.add(event) }
    func texts(_ kind: RehearsalEvent.Kind) -> [String] {
      events.filter { $0.kind == kind }.map(\.text).uniqued()
    }
    self.init(
      steps: events.filter { $0.kind == .step }.map { ($0.text, $0.time) },
      end: (events.first { $0.kind == .drain } ?? events.last)?.time ?? 0)
    faults = texts(.fault)
    notes = texts(.note)
    problems = texts(.problem)
    doubts = texts(.doubt)
    let held = events.last { $0.kind == .end }?.message
    // A copy counts as lost only if the queues were empty in the end.
    count(ledger, isDrained: held == 0)
    measurePauses(of: events, ledger)
    requireEvidence(of: ledger, held: held)
    verdict = total.lost > 0 || !problems.isEmpty ? .invalid : doubts.isEmpty ? .valid : .unknown
  }

  private mutating func count(_ ledger: MessageLedger, isDrained: Bool) {
    var missing: [(queue: String, route: Int, sentAt: Int)] = []
    for message in ledger.messages {
      count(
        sentAt: message.sentAt, isConfirmed: message.isConfirmed, duplicates: message.duplicates,
        reordered: message.reordered)
      guard message.isConfirmed, isDrained else { continue }
      missing += message.missing.map { ($0, message.route, message.sentAt) }
    }
    for alike in missing.grouped(by: { [$0.queue, "\($0.route)"] }) {
      addLoss(
        in: alike[0].queue, route: ledger.routes[alike[0].route].text, sentAt: alike.map(\.sentAt))
    }
    let strays = ledger.messages.flatMap { message in message.strays.map { ($0, message.route) } }
    for alike in strays.grouped(by: { [$0.0, "\($0.1)"] }).prefix(5) {
      problems.append(
        "the queue \(alike[0].0) delivered \(Readable.counted(alike.count, "message")) that the "
          + "export does not route there, published \(ledger.routes[alike[0].1].published)")
    }
  }

  private mutating func measurePauses(of events: [RehearsalEvent], _ ledger: MessageLedger) {
    let known = events.filter { ledger.messages.indices.contains($0.message) }
    for acks in known.filter({ $0.kind == .handled }).grouped(by: \.text) {
      measure(\.consumerPause, between: acks.map(\.time))
    }
    let route = { (event: RehearsalEvent) in ledger.messages[event.message].route }
    for confirms in known.filter({ $0.kind == .confirmed }).grouped(by: route) {
      let isByName = ledger.routes[route(confirms[0])].kind == .routeByName
      measure(isByName ? \.namedPublisherPause : \.publisherPause, between: confirms.map(\.time))
    }
  }

  private mutating func requireEvidence(of ledger: MessageLedger, held: Int?) {
    if ledger.unknown > 0 {
      problems.append("\(Readable.counted(ledger.unknown, "event")) named no published message")
    }
    guard let held else { return doubts.append("the run ended before its queues were drained") }
    if held > 0 {
      problems.append(
        "the queues still held \(Readable.counted(held, "message")) in the end, and "
          + "\(Readable.count(ledger.outstanding)) confirmed ones had not been delivered")
    }
    if steps.count < 2 || total.confirmed == steps[0].confirmed {
      doubts.append("no publish was confirmed during the steps; do the publishers use confirms?")
    }
    let confirmed = Set(ledger.messages.filter(\.isConfirmed).map(\.route))
    for (index, route) in ledger.routes.enumerated()
    where !confirmed.contains(index) && doubts.count < 5 {
      doubts.append("no message was confirmed that was published \(route.published)")
    }
  }
}

extension RehearsalEvent {
  /// Of a route, after "published".
  fileprivate var published: String { kind == .route ? "to " + text : text }
}
