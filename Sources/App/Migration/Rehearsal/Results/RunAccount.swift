import Applications
package import CanonicalJSON
import Configurations
import Environment
package import Harness
package import Judging

/// The verdict of one run of a rehearsal, with its figures per step. Times are milliseconds.
package struct RunAccount: Hashable, Sendable {
  /// The figures of a step or of the whole run. A message counts where it was published.
  package struct Figures: Hashable, Sendable {
    package var step: String
    package var duration = Duration.zero
    package var confirmed = 0
    /// Copies of confirmed messages that no consumer got.
    package var lost = 0
    package var duplicates = 0
    /// First deliveries after a later message of the same publishers.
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
    /// The finding that explains them; nil if there is none.
    let cause: ApplicationFinding.Kind?
  }

  /// The step from the start of the clients to the first of the procedure.
  static let before = "before"

  package internal(set) var verdict = Verdict.unknown
  package private(set) var total = Figures(step: "all")
  package private(set) var steps: [Figures]
  package private(set) var losses: [Loss] = []
  package internal(set) var faults: [String] = []
  package internal(set) var notes: [String] = []
  package internal(set) var problems: [String] = []
  package internal(set) var doubts: [String] = []
  package internal(set) var overload: MachineOverload?
  /// Nil in format 1.
  var findings: [ApplicationFinding]?
  /// Whether it shows something that the user has allowed, by `--accept` or by edited files.
  package internal(set) var hasCaveats = false
  /// Whether the script's option `--accept` would have overridden each of its failures.
  var isResumable = false
  private let spans: [Range<Int>]

  /// `steps` have the times at which they began.
  init(steps: [(name: String, start: Int)], end: Int) {
    let starts = [(name: Self.before, start: 0)] + steps
    spans = zip(starts, steps.map(\.start) + [end]).map { $0.start..<max($0.start, $1) }
    self.steps = zip(starts, spans).map {
      Figures(step: $0.name, duration: .milliseconds($1.count))
    }
    total.duration = .milliseconds(end)
  }

  /// The position of the step that ran at a time.
  func step(at time: Int) -> Int { spans.lastIndex { $0.lowerBound <= time } ?? 0 }

  private mutating func update(at time: Int, _ change: (inout Figures) -> Void) {
    change(&total)
    change(&steps[step(at: time)])
  }

  mutating func count(sentAt: Int, isConfirmed: Bool, duplicates: Int, reordered: Int) {
    update(at: sentAt) { figures in
      figures.confirmed += isConfirmed ? 1 : 0
      figures.duplicates += duplicates
      figures.reordered += reordered
    }
  }

  mutating func addLoss(
    in queue: String, route: String, sentAt times: [Int], cause: ApplicationFinding.Kind? = nil
  ) {
    for time in times { update(at: time) { $0.lost += 1 } }
    let names = times.map { steps[step(at: $0)].step }.uniqued()
    losses.append(Loss(queue: queue, route: route, count: times.count, steps: names, cause: cause))
  }

  /// `times` are those at which one queue or its publishers made progress, in ascending order.
  mutating func measure(_ pause: WritableKeyPath<Figures, Duration>, between times: [Int]) {
    let end = spans[spans.count - 1].upperBound
    let active = times.filter { $0 <= end }
    for (from, to) in zip(active, active.dropFirst() + [end]) {
      total[keyPath: pause] = max(total[keyPath: pause], .milliseconds(to - from))
      for (index, span) in spans.enumerated() where span.upperBound > from && span.lowerBound < to {
        let overlap = min(to, span.upperBound) - max(from, span.lowerBound)
        steps[index][keyPath: pause] = max(steps[index][keyPath: pause], .milliseconds(overlap))
      }
    }
  }
}

extension RunAccount {
  /// Written, and compared with what a history gives, but never read back.
  package var json: JSONValue {
    let json: JSONValue = [
      "verdict": .string(verdict.rawValue), "total": total.json, "steps": .array(steps.map(\.json)),
      "losses": .array(losses.map(\.json)), "faults": .texts(faults), "notes": .texts(notes),
      "problems": .texts(problems), "doubts": .texts(doubts),
    ]
    return findings.map { json.replacing("findings", with: .array($0.map(\.json))) } ?? json
  }
}

extension RunAccount.Loss {
  fileprivate var json: JSONValue {
    let json: JSONValue = [
      "queue": .string(queue), "route": .string(route), "count": .count(count),
      "published_in": .texts(steps),
    ]
    return cause.map { json.replacing("cause", with: .string($0.rawValue)) } ?? json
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
