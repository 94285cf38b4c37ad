import Environment
import Harness
import Operations

/// Looks for answers that a queue was empty although at every instant of the operation more
/// messages were surely ready than anybody may have held unseen.
struct EmptyAnswers: Sendable {
  private(set) var violations: ViolationLog

  init(
    _ queue: QueueRecord, _ spans: ReadySpans, _ hidden: HiddenHolds, in record: HistoryRecord,
    witnessLimit: Int
  ) {
    violations = ViolationLog(limit: witnessLimit)
    if queue.empties.isEmpty { return }
    let all = spans.initial + spans.returned
    var sweep = EmptySweep(
      from: all.map(\.from).sorted(), to: all.map(\.to).sorted(), hidden: hidden,
      starts: queue.empties.map { record.requests[Int($0)].invokedAt }.sorted())
    // Per empty reply: the messages that its channel had requeued before the get.
    let passedByAnswer = Dictionary(grouping: spans.passedOver, by: \.back.request)
    for place in queue.empties {
      let empty = record.requests[Int(place)]
      if let own = passedByAnswer[place], own.count > hidden.most(at: empty.endedAt) {
        violations.add(violations.hasRoom ? record.witness(empty, passingOver: own[0]) : nil)
        continue
      }
      if !sweep.mayBeEmpty(from: empty.invokedAt, to: empty.endedAt) {
        violations.add(violations.hasRoom ? record.witness(empty, all) : nil)
      }
    }
  }
}

/// Goes through the instants at which something may change, and at each of which the count of what
/// was surely ready is no higher than right before and right after.
private struct EmptySweep {
  let from: [Int64]
  let to: [Int64]
  let hidden: HiddenHolds
  let starts: [Int64]
  private var begun = 0
  private var ended = 0
  private var step = 0
  private var start = 0
  /// The latest instant so far at which the queue may have been empty.
  private var lastEmpty = Int64.min

  init(from: [Int64], to: [Int64], hidden: HiddenHolds, starts: [Int64]) {
    (self.from, self.to, self.hidden, self.starts) = (from, to, hidden, starts)
  }

  /// Whether the queue may have been empty; calls come in the order of `end`.
  mutating func mayBeEmpty(from begin: Int64, to end: Int64) -> Bool {
    while let instant = next(), instant <= end { pass(instant) }
    return begin > end || lastEmpty >= begin
  }

  private func next() -> Int64? {
    var next = Int64.max
    if begun < from.count { next = min(next, from[begun]) }
    if ended < to.count { next = min(next, to[ended]) }
    if step < hidden.times.count { next = min(next, hidden.times[step]) }
    if start < starts.count { next = min(next, starts[start]) }
    return next == .max ? nil : next
  }

  private mutating func pass(_ instant: Int64) {
    while ended < to.count, to[ended] == instant { ended += 1 }
    while step < hidden.times.count, hidden.times[step] == instant { step += 1 }
    while start < starts.count, starts[start] == instant { start += 1 }
    if begun - ended <= (step == 0 ? 0 : hidden.most[step - 1]) { lastEmpty = instant }
    while begun < from.count, from[begun] == instant { begun += 1 }
  }
}

extension HistoryRecord {
  fileprivate func witness(
    _ empty: RequestRecord, passingOver passed: ReadySpans.PassedOver
  ) -> Witness {
    let message = messages[Int(passed.message)]
    let back = holds[Int(passed.back.hold)]
    return Witness(
      message: message.message,
      operations: [OperationID(empty.operation), OperationID(message.operation)],
      from: Instant(nanoseconds: back.endedAt), to: Instant(nanoseconds: empty.endedAt),
      text: "\(OperationID(empty.operation)) found the queue empty between "
        + "\(text(empty.invokedAt)) and \(text(empty.endedAt)), but the same channel had requeued "
        + "\(message.message) at \(text(back.endedAt)), and it was not sent until after "
        + "\(text(passed.to))")
  }

  fileprivate func witness(_ empty: RequestRecord, _ spans: [ReadySpan]) -> Witness {
    let present = spans.filter { $0.from < empty.endedAt && $0.to > empty.invokedAt }
    let longest = present.max {
      min($0.to, empty.endedAt) - max($0.from, empty.invokedAt)
        < min($1.to, empty.endedAt) - max($1.from, empty.invokedAt)
    }
    let message = longest.map { messages[Int($0.message)] }
    var text: WitnessText =
      "\(OperationID(empty.operation)) found the queue empty between \(self.text(empty.invokedAt)) "
      + "and \(self.text(empty.endedAt)), but it was never empty in that interval"
    if let longest, let message {
      let others = present.count == 1 ? "" : ", with \(present.count - 1, "other message")"
      text +=
        ": \(message.message) was definitely ready from \(self.text(longest.from)) to "
        + "\(self.text(longest.to))\(others)"
    }
    return Witness(
      message: message?.message,
      operations: [OperationID(empty.operation)]
        + (message.map { [OperationID($0.operation)] } ?? []),
      from: Instant(nanoseconds: empty.invokedAt), to: Instant(nanoseconds: empty.endedAt),
      text: text)
  }
}
