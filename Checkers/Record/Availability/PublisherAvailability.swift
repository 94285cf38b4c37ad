package import Environment
package import Harness

/// A period in which publishes were attempted, and none was confirmed.
package struct Outage: Hashable, Sendable {
  package var from: Instant
  package var to: Instant

  package var length: Duration { to - from }
}

/// When a queue was unavailable to some publishers: from the invocation of a publish that fails or
/// gets no answer until the next confirm.
package struct PublisherAvailability: Sendable {
  /// How they recovered after one fault that restores something.
  package struct Recovery: Hashable, Sendable {
    package var wasOffered = false
    package var success: Instant?
    /// The longest outage that ended between the fault and the recovery.
    var longestPause = Duration.zero

    package var wasInterrupted: Bool { longestPause >= PublisherAvailability.minInterruption }
  }

  package static let minInterruption = Duration.seconds(1)

  package private(set) var offered = 0
  package private(set) var succeeded = 0
  package private(set) var longest: Outage?
  /// The outage that had not ended with the history, as far as it was observed.
  package private(set) var unfinished: Outage?
  /// By fault that restores something.
  package private(set) var recoveries: [Recovery] = []
  /// The longest period of attempts without a pause in which an outage could have gone unnoticed,
  /// and the sum of all such periods.
  package private(set) var longestLoad = Duration.zero
  package private(set) var totalLoad = Duration.zero
  /// The beginning of the current outage, which may be a publish that is about to be confirmed.
  package private(set) var unavailableSince: Instant?
  /// The outages, until it is known which confirms were for lost messages.
  package internal(set) var spans = KeptSpans()

  /// The longest pause between attempts that still counts as load.
  private let maxPause: Duration
  /// Under earlier rules, such a pause or the end of the load ended an outage.
  let outagesNeedConfirm: Bool
  private var loadSince: Instant?
  private var pending = 0
  private var lastEnd = Instant.always
  private var lastAttempt = Instant.always
  private var isStopped = false
  /// The beginning of the outage that the end of the load cut off.
  private var cutOffSince: Instant?
  /// The first recovery without a success. A success also completes all earlier ones.
  private var firstUnrecovered = 0

  package init(criteria: Criteria) {
    outagesNeedConfirm = criteria.rules.outagesNeedConfirm
    maxPause = max(.seconds(1), outagesNeedConfirm ? criteria.unavailabilityBound / 10 : .zero)
    spans.maxGap = outagesNeedConfirm ? nil : maxPause
  }

  mutating func restore() { recoveries.append(Recovery()) }

  /// Takes the invocation of a publish. The methods return the outage that they end.
  @discardableResult
  package mutating func begin(at now: Instant) -> Outage? {
    offered += 1
    for place in recoveries.indices.reversed() {
      if recoveries[place].wasOffered { break }
      recoveries[place].wasOffered = true
    }
    var ended: Outage?
    if isIdle(at: now) {
      if !outagesNeedConfirm { ended = close(at: lastEnd) }
      endLoad(at: lastEnd)
    }
    if loadSince == nil { loadSince = now }
    if unavailableSince == nil { unavailableSince = now }
    pending += 1
    lastAttempt = now
    return ended
  }

  package mutating func fail(at now: Instant) {
    pending -= 1
    lastEnd = now
  }

  /// `restored` is the number of restoring faults that had begun when the publish was invoked.
  @discardableResult
  package mutating func confirm(at now: Instant, restored: Int = 0) -> Outage? {
    if firstUnrecovered < restored, let since = unavailableSince ?? cutOffSince {
      notePause(now - since)
    }
    while firstUnrecovered < restored {
      recoveries[firstUnrecovered].success = now
      firstUnrecovered += 1
    }
    if isStopped, !outagesNeedConfirm { return nil }
    if !isStopped { succeeded += 1 }
    pending -= 1
    lastEnd = now
    let ended = close(at: now)
    // After the load, nothing new is attempted that could show the queue to be available.
    if pending > 0, !isStopped { unavailableSince = now }
    return ended
  }

  mutating func stopLoad(at now: Instant) -> Outage? {
    let end = isIdle(at: now) ? lastEnd : now
    isStopped = true
    if end == now, unavailableSince == nil { spans.end = now }
    endLoad(at: end)
    if outagesNeedConfirm { return nil }
    cutOffSince = pending > 0 ? unavailableSince : nil
    return close(at: end)
  }

  /// Ends the current outage where it was last observed. `isServed` says that the publishers with
  /// the last confirm wait for nothing, so that older publishes of others show no outage.
  mutating func finish(at now: Instant, isServed: Bool) -> Outage? {
    if isServed, let since = unavailableSince, lastAttempt < since { unavailableSince = nil }
    let end = pending > 0 ? now : lastEnd
    if outagesNeedConfirm { spans.end = end }
    unfinished = close(at: end)
    return unfinished
  }

  private func isIdle(at now: Instant) -> Bool { pending == 0 && lastEnd + maxPause < now }

  private mutating func endLoad(at end: Instant) {
    guard let from = loadSince.take() else { return }
    totalLoad += end - from
    longestLoad = max(longestLoad, end - from)
  }

  private mutating func close(at end: Instant) -> Outage? {
    guard let from = unavailableSince.take() else { return nil }
    let outage = Outage(from: from, to: end)
    if longest.map({ outage.length > $0.length }) ?? true { longest = outage }
    notePause(outage.length)
    return outage
  }

  private mutating func notePause(_ length: Duration) {
    for place in firstUnrecovered..<max(firstUnrecovered, recoveries.count) {
      recoveries[place].longestPause = max(recoveries[place].longestPause, length)
    }
  }
}
