package import Harness
package import Operations

/// A RabbitMQ bug that a library scenario reproduces; a row of docs/results.md.
package struct KnownBug: Hashable, Sendable {
  /// The name of the scenario.
  package var scenario: String
  package var queueType = QueueKind.quorum
  package var title: String
  /// Upstream issues and fixes; empty if the bug has not been reported.
  package var links: [String]
  /// The affected versions, in words.
  package var versions: String
  /// The first affected release; empty if no lower bound is known.
  var since: [Int] = []
  /// The first release with the fix; nil if none is known.
  var fixedIn: [Int]?
  /// Whether an experiment isolated the cause.
  package var isCauseConfirmed: Bool
  /// The cause and the evidence for it.
  package var cause: String
  /// A violation of any of these counts as a reproduction.
  package var symptoms: [Guarantee]
  /// Text that the broker must have logged as well, if the symptom is a crash.
  var crashSite: String?
  /// What the run must test, besides the default guarantees and those of the scenario.
  package var required: [Guarantee] = []

  /// Whether a RabbitMQ version, such as `3.13.7` or `4.1.0-rc.1`, has the bug.
  package func affects(_ version: String) -> Bool {
    let release = version.prefix { $0.isNumber || $0 == "." }
    let numbers = release.split(separator: ".").compactMap { Int($0) }
    if numbers.isEmpty || numbers.lexicographicallyPrecedes(since) { return false }
    guard let fixedIn else { return true }
    return numbers.lexicographicallyPrecedes(fixedIn)
  }

  /// Whether a run shows the bug's symptoms.
  package func isShown(by run: RunResult) -> Bool {
    if let crashSite,
      !run.timeline.brokerEvents.contains(where: { $0.event.detail.contains(crashSite) })
    {
      return false
    }
    return run.queues(of: queueType).contains { queue in
      symptoms.contains { queue.finding($0)?.judgement == .violated }
    }
  }
}
