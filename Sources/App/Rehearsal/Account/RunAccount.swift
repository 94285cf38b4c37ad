package import CanonicalJSON
import Environment
package import Harness
import Judging
import Report

/// What the history of one run of a rehearsal shows, across all its clusters.
package struct RunAccount: Hashable, Sendable {
  /// The figures of a step or of the whole run. A message counts where it was published.
  package struct Figures: Hashable, Sendable {
    package var step: String
    package var duration = Duration.zero
    package var confirmed = 0
    /// Copies of confirmed messages that no consumer got.
    package var lost = 0
    package var duplicates = 0
    /// First deliveries after a later message of the same route.
    package var reordered = 0
    /// The longest that a publisher to an exchange, one by name, and a consumer were idle.
    package var publisherPause = Duration.zero
    package var namedPublisherPause = Duration.zero
    package var consumerPause = Duration.zero
  }

  /// The copies that one queue did not deliver.
  package struct Loss: Hashable, Sendable {
    /// Empty if the route has no single destination.
    package let queue: String
    package let route: String
    package let count: Int
    /// The steps in which they were published.
    package let steps: [String]
  }

  /// The step from the start of the clients to the first of the procedure.
  static let before = "before"

  package private(set) var total = Figures(step: "all")
  package private(set) var steps: [Figures] = []
  package private(set) var losses: [Loss] = []
  package private(set) var faults: [String] = []
  package private(set) var notes: [String] = []
  package private(set) var problems: [String] = []
  package private(set) var doubts: [String] = []

  package var verdict: Verdict {
    if total.lost > 0 || !problems.isEmpty { return .invalid }
    return doubts.isEmpty ? .valid : .unknown
  }

  init(_ events: [RehearsalEvent]) {
    var ledger = MessageLedger()
    for event in events { ledger.add(event) }
    func texts(_ kind: RehearsalEvent.Kind) -> [String] {
      events.filter { $0.kind == kind }.map(\.text).uniqued()
    }
    (faults, notes, problems, doubts) = (
      texts(.fault), texts(.note), texts(.problem), texts(.doubt)
    )
    let end = (events.first { $0.kind == .drain } ?? events.last)?.time ?? 0
    let starts = [(Self.before, 0)] + events.filter { $0.kind == .step }.map { ($0.text, $0.time) }
    let spans = zip(starts, starts.dropFirst().map(\.1) + [end]).map { $0.1..<max($0.1, $1) }
    steps = zip(starts, spans).map { Figures(step: $0.0, duration: .milliseconds($1.count)) }
    total.duration = .milliseconds(end)
    let held = events.last { $0.kind == .end }?.message
    count(ledger, in: spans, isDrained: held == 0)
    measurePauses(of: events, ledger, in: spans)
    requireEvidence(of: ledger, held: held)
  }

  /// A copy counts as lost only if the queues were empty in the end.
  private mutating func count(_ ledger: MessageLedger, in spans: [Range<Int>], isDrained: Bool) {
    var missing: [(queue: String, route: Int, step: Int)] = []
    var step = 0
    for message in ledger.messages {
      while step + 1 < spans.count, message.sentAt >= spans[step + 1].lowerBound { step += 1 }
      let lost = message.isConfirmed && isDrained ? message.missing : []
      missing += lost.map { ($0, message.route, step) }
      func add(to figures: inout Figures) {
        figures.confirmed += message.isConfirmed ? 1 : 0
        figures.lost += lost.count
        figures.duplicates += message.duplicates
        figures.reordered += message.reordered
      }
      add(to: &total)
      add(to: &steps[step])
    }
    losses = missing.grouped { [$0.queue, "\($0.route)"] }.map { alike in
      Loss(
        queue: alike[0].queue, route: ledger.routes[alike[0].route].text, count: alike.count,
        steps: alike.map { steps[$0.step].step }.uniqued())
    }
    let strays = ledger.messages.flatMap { message in message.strays.map { ($0, message.route) } }
    for alike in strays.grouped(by: { [$0.0, "\($0.1)"] }).prefix(5) {
      problems.append(
        "the queue \(alike[0].0) delivered \(Readable.counted(alike.count, "message")) that the "
          + "export does not route there, published \(ledger.routes[alike[0].1].published)")
    }
  }

  private mutating func measurePauses(
    of events: [RehearsalEvent], _ ledger: MessageLedger, in spans: [Range<Int>]
  ) {
    typealias Pause = WritableKeyPath<Figures, Duration>
    let end = spans[spans.count - 1].upperBound
    var times: [String: (pause: Pause, times: [Int])] = [:]
    for event in events where event.time <= end && ledger.messages.indices.contains(event.message) {
      let route = ledger.messages[event.message].route
      if event.kind == .handled {
        times["queue " + event.text, default: (\.consumerPause, [])].times.append(event.time)
      } else if event.kind == .confirmed {
        let pause: Pause =
          ledger.routes[route].kind == .route ? \.publisherPause : \.namedPublisherPause
        times["route \(route)", default: (pause, [])].times.append(event.time)
      }
    }
    for (pause, active) in times.values {
      for (from, to) in zip(active, active.dropFirst() + [end]) {
        total[keyPath: pause] = max(total[keyPath: pause], .milliseconds(to - from))
        for (index, span) in spans.enumerated() where span.upperBound > from && span.lowerBound < to
        {
          let overlap = min(to, span.upperBound) - max(from, span.lowerBound)
          steps[index][keyPath: pause] = max(steps[index][keyPath: pause], .milliseconds(overlap))
        }
      }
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

extension RunAccount {
  /// Written, and compared with what a history gives, but never read back.
  package var json: JSONValue {
    [
      "verdict": .string(verdict.rawValue), "total": total.json, "steps": .array(steps.map(\.json)),
      "losses": .array(
        losses.map {
          [
            "queue": .string($0.queue), "route": .string($0.route), "count": .count($0.count),
            "published_in": .texts($0.steps),
          ]
        }), "faults": .texts(faults), "notes": .texts(notes), "problems": .texts(problems),
      "doubts": .texts(doubts),
    ]
  }
}

extension RunAccount.Figures {
  fileprivate var json: JSONValue {
    [
      "step": .string(step), "duration_ns": .nanoseconds(duration), "confirmed": .count(confirmed),
      "lost": .count(lost), "duplicates": .count(duplicates), "reordered": .count(reordered),
      "publisher_pause_ns": .nanoseconds(publisherPause),
      "named_publisher_pause_ns": .nanoseconds(namedPublisherPause),
      "consumer_pause_ns": .nanoseconds(consumerPause),
    ]
  }
}
