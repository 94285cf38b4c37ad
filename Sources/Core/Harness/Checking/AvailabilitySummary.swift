package import Environment
package import Operations

/// How available one side of a queue was: all its publishers, or those of one node.
package struct AvailabilitySummary: Hashable, Sendable {
  /// How long one fault that restores something took to bring the side back.
  package struct Recovery: Hashable, Sendable {
    /// The fault.
    package var fault: FaultID
    /// What it restores.
    package var restoration: Restoration
    /// When it began.
    package var began: Instant
    /// From then to the first success of an operation invoked after it; nil if there was none.
    package var after: Duration?
    /// Whether any operation was offered after it.
    package var wasOffered: Bool
    /// Whether the side was not served at that time, so that there was something to recover from.
    package var wasInterrupted: Bool
    /// Why the time is that of the harness rather than of the broker; nil if it is not.
    package var doubt: String?

    /// A recovery.
    package init(
      fault: FaultID, restoration: Restoration, began: Instant, after: Duration?,
      wasOffered: Bool, wasInterrupted: Bool, doubt: String? = nil
    ) {
      self.fault = fault
      self.restoration = restoration
      self.began = began
      self.after = after
      self.wasOffered = wasOffered
      self.wasInterrupted = wasInterrupted
      self.doubt = doubt
    }
  }

  /// The queue.
  package var queue: QueueID
  /// The node of the publishers; nil for all of them.
  package var node: NodeID?
  /// Publishes invoked in the load phase.
  package var offered: Int
  /// Those of them that were confirmed within the load phase.
  package var succeeded: Int
  /// When the longest span without a success began; nil if nothing was offered.
  package var longestFrom: Instant?
  /// How long it was; nil if nothing was offered.
  package var longest: Duration?
  /// Why that is the time of the harness rather than of the broker; nil if it is not.
  package var doubt: String?
  /// The longest span without a success, if the confirms of messages that nobody received and that
  /// are gone count as none.
  package var longestWithoutKept: MeasureValue
  /// By fault that restores something, in the order of the history.
  package var recoveries: [Recovery]
  /// For how long an outage was observed that had not ended with the history, if it may have been
  /// the longest.
  package var unfinished: Duration?

  /// A summary.
  package init(
    queue: QueueID, node: NodeID?, offered: Int, succeeded: Int, longestFrom: Instant?,
    longest: Duration?, doubt: String? = nil, longestWithoutKept: MeasureValue,
    recoveries: [Recovery]
  ) {
    self.queue = queue
    self.node = node
    self.offered = offered
    self.succeeded = succeeded
    self.longestFrom = longestFrom
    self.longest = longest
    self.doubt = doubt
    self.longestWithoutKept = longestWithoutKept
    self.recoveries = recoveries
  }

  /// The summary as measures: `longest-unavailability`, `longest-without-kept`, `recovery-heal-1`,
  /// each with the node if it is about one.
  package var measures: [Measure] {
    [
      measure(
        .longestUnavailability,
        doubt.map { .absent($0) } ?? longest.map { .duration($0) }
          ?? .absent("no publish was attempted")),
      measure(.longestWithoutKept, longestWithoutKept),
    ]
      + (node == nil
        ? unfinished.map { [Measure(.unfinishedOutage, queue: queue, .duration($0))] } ?? [] : [])
      + recoveries.map { recovery in
        Measure(
          .recovery(recovery.restoration, recovery.fault, node: node), queue: queue,
          recovery.value)
      }
  }

  private func measure(_ name: MeasureName, _ value: MeasureValue) -> Measure {
    Measure(node.map { .node(name, $0) } ?? .whole(name), queue: queue, value)
  }
}

extension AvailabilitySummary.Recovery {
  fileprivate var value: MeasureValue {
    if let doubt { return .absent(doubt) }
    if let after { return wasInterrupted ? .duration(after) : .uninterrupted }
    return wasOffered ? .unfinished : .absent("no publish was attempted after it")
  }
}

extension MeasureKey {
  /// For how long an outage was observed that had not ended. The longest outage is then a lower
  /// bound.
  package static let unfinishedOutage = MeasureKey.other("unfinished-outage")
}
