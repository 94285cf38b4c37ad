import Environment
import Harness
import Operations

extension Availability {
  /// Whether the bound was kept, as far as the harness could measure it.
  func finding(_ description: QueueDescription, _ queue: QueueState) -> Finding {
    let side = queue.sides[0]
    var violations = ViolationLog(limit: witnessLimit)
    var doubts: [String] = []
    var rejected: String?
    for span in queue.tooLong {
      let next = lowerBound(queue.rejections, span.from.nanoseconds)
      if next < queue.rejections.count, queue.rejections[next] <= span.to.nanoseconds {
        rejected = "the queue nacked publishes during an outage, and may have been full"
      } else if let doubt = lag.doubt(from: span.from, to: span.to, unseen: span.length - bound) {
        doubts.append(doubt)
      } else {
        violations.add(witness(span, of: description))
      }
    }
    let doubt = doubts.first.map {
      "\(doubts.count, "outage") exceeded the limit, but \($0)"
    }
    let milliseconds = side.offeredTime.nanoseconds / 1_000_000
    return vacuity.finding(
      .boundedUnavailability, of: description.id, violations, confirmed: queue.confirmed,
      exercises: [
        Exercise(.offeredPublishes, side.offered),
        Exercise(.offeredMilliseconds, Int(milliseconds)),
      ], untested: rejected ?? (doubt == nil ? untested(side) : nil), doubt: doubt)
  }

  /// Why nothing could have violated the bound; nil if something could.
  private func untested(_ side: OfferedSide) -> String? {
    if side.offered == 0 { return "no publish was attempted" }
    let longest = side.longestOffered?.length ?? .zero
    guard longest <= bound else { return nil }
    return
      "the load ran for \(longest.roundedText), too short to test the \(bound.roundedText) outage "
      + "limit"
  }

  /// What was measured, by queue and side.
  var summaries: [AvailabilitySummary] {
    queues.indices.flatMap { place in
      queues[place].sides.map { summary(of: $0, place) }
    }
  }

  private func summary(of side: OfferedSide, _ place: Int) -> AvailabilitySummary {
    AvailabilitySummary(
      queue: index.header.queues[place].id, node: side.node, offered: side.offered,
      succeeded: side.succeeded,
      longestFrom: side.longest?.from, longest: side.longest?.length,
      doubt: side.longest.flatMap { lag.doubt(from: $0.from, to: $0.to, unseen: $0.length) },
      longestWithoutKept: longestWithoutKept(side, place),
      recoveries: zip(restoring, side.recoveries).map { fault, recovery in
        let after = recovery.success.map { $0 - fault.began }
        return AvailabilitySummary.Recovery(
          fault: fault.fault, restoration: fault.restoration, began: fault.began, after: after,
          wasOffered: recovery.wasOffered, wasInterrupted: recovery.wasInterrupted,
          doubt: after.flatMap {
            lag.doubt(from: fault.began, to: fault.began + $0, unseen: $0)
          })
      })
  }

  /// The longest span without a success if the confirms of messages that are gone count as none.
  private func longestWithoutKept(_ side: OfferedSide, _ place: Int) -> MeasureValue {
    if let missing = side.spans.lastMissing(marks), let doubt = doubt(aboutLossAt: missing, place) {
      return .absent(doubt)
    }
    guard let span = side.spans.longestJoined(marks) else {
      return .absent("no publish was attempted")
    }
    return lag.doubt(from: span.from, to: span.to, unseen: span.length).map { .absent($0) }
      ?? .duration(span.length)
  }

  /// Why a message that was confirmed at an instant and that nobody received may not be gone; nil
  /// if it is: all queues in which it can have been were proved empty later, and nobody can have
  /// taken it unseen.
  private func doubt(aboutLossAt confirmed: Instant, _ place: Int) -> String? {
    var next: Int? = place
    // Dead letters may go in a circle.
    for _ in queues.indices {
      guard let here = next else { break }
      let queue = index.header.queues[here]
      guard let emptyAt = queues[here].emptyAt, emptyAt >= confirmed else {
        return "undelivered messages may still be in \(queue.name)"
      }
      if let reason = drops.reason(for: queue.id) { return reason }
      if queues[here].mayBeTaken {
        return "indeterminate operations may have taken undelivered messages from \(queue.name)"
      }
      next = queue.deadLetters.flatMap { try? index.place(of: $0) }
    }
    return nil
  }

  private func witness(_ span: OfferedSide.Span, of queue: QueueDescription) -> Witness {
    Witness(
      from: span.from, to: span.to,
      text: "\(queue.name) confirmed no publish for \(span.length.text) from "
        + "\(span.from.text); the outage limit is \(bound.roundedText)")
  }
}
