package import Harness
package import Operations

extension RunResult {
  /// The queues of one kind.
  package func queues(of kind: QueueKind) -> [QueueResult] {
    queues.filter { $0.kind == kind }
  }

  /// The kinds of queue in the run, in the order of its queues.
  package var kinds: [QueueKind] {
    queues.map(\.kind).reduce(into: []) { if !$0.contains($1) { $0.append($1) } }
  }

  /// How people call the queue: by its kind, or by its name where the run has several of the kind.
  package func label(of queue: QueueResult) -> String {
    if let label = userLabel(of: queue.description) { return label }
    // A history may have thousands of queues, so that they are not all looked at for each.
    var count = 0
    for place in queues.indices where queues[place].description.kind == queue.kind {
      count += 1
      if count > 1 { return Readable.printable(queue.description.name) }
    }
    return count == 1 ? name(of: queue.kind) : Readable.printable(queue.description.name)
  }

  /// A figure over all queues of a kind: counts are added, the highest maximum and the longest time
  /// count; nil if a queue
  /// lacks it or there is no such queue.
  package func figure(_ key: MeasureKey, of kind: QueueKind) -> MeasureValue? {
    let queues = queues(of: kind)
    if queues.isEmpty { return nil }
    let counts = queues.compactMap { $0.count(key) }
    if counts.count == queues.count {
      return .count(key.isMaximum ? counts.max() ?? 0 : counts.reduce(0, +))
    }
    let figures = queues.compactMap { $0.figure(key) }
    let absent = figures.first { if case .absent = $0 { true } else { false } }
    return figures.count < queues.count ? absent : absent ?? figures.max(by: MeasureValue.isBetter)
  }

  /// A figure of whole queues over all of a kind.
  package func figure(_ name: MeasureName, of kind: QueueKind) -> MeasureValue? {
    figure(.whole(name), of: kind)
  }
}

extension MeasureValue {
  /// Whether a time is shorter than another one: none is better than any, and one that has no end
  /// is the worst.
  static func isBetter(_ first: MeasureValue, than second: MeasureValue) -> Bool {
    first.length < second.length
  }

  private var length: Duration {
    switch self {
    case .absent: .nanoseconds(Int64.min)
    case .uninterrupted: .nanoseconds(-1)
    case .count: .zero
    case .duration(let duration): duration
    case .unfinished: .nanoseconds(Int64.max)
    }
  }
}

extension QueueResult {
  /// The figure that a row shows; the row `lost` shows the total of all kinds of loss.
  package func figure(of measure: ReportedMeasure) -> MeasureValue? {
    if measure.isLossTotal, let losses { return .count(losses.total) }
    if measure.key == .unaccounted, let losses { return .count(losses.open) }
    if measure.key == .lateConfirms || measure.key == .undecidedCopies, losses != nil {
      return .count(count(measure.key) ?? 0)
    }
    return measure.isOfWorstNode ? worstNode(measure.key) : figure(measure.key)
  }

  /// Of the same times for the publishers of each node the worst; nil if there are none.
  private func worstNode(_ key: MeasureKey) -> MeasureValue? {
    measures.filter { $0.key != key && $0.key.ofWholeQueue == key }.map(\.value)
      .max(by: MeasureValue.isBetter)
  }

  /// Whether publishers of some node were worse off than those of the queue together.
  package func isWorseAtNodes(_ key: MeasureKey) -> Bool {
    guard let worst = worstNode(key) else { return false }
    return figure(key).map { MeasureValue.isBetter($0, than: worst) } ?? true
  }
}

extension MeasureKey {
  /// Whether a count is the most of something, so that those of several queues are not added up.
  var isMaximum: Bool {
    switch self {
    case .whole(let name), .node(let name, _):
      [.mostAcks, .mostOvertaken, .mostWaiting].contains(name)
    default: false
    }
  }
}
