import Environment
import Operations

/// A worker that handles a message again also repeats what it publishes for it.
struct RepeatedWork {
  private let history: MessageTrails
  /// Those that have not yet explained a publish, by the end of their first delivery.
  private var redeliveries: ArraySlice<MessageTrails.Redelivery>

  init(_ history: MessageTrails) {
    self.history = history
    redeliveries = history.redeliveries.sorted { $0.held.upperBound < $1.held.upperBound }[...]
  }

  /// A worker that remembers its messages may skip a redelivery whose result it has failed to send.
  func mayHaveSkipped(causing trail: MessageTrail) -> Bool {
    let program = history.program(of: trail.id.client)
    // A worker begins with its oldest delivery.
    let oldest = history.redeliveries.lazy.filter {
      $0.program == program && $0.held.contains(trail.publishedAt)
    }.min { $0.held.lowerBound < $1.held.lowerBound }
    return oldest.map { history.trails[$0.position].wasAckedWithoutPublish } == true
  }

  /// Each redelivery explains one publish. Call it in the order of the publishes.
  mutating func takeRedelivery(causing trail: MessageTrail) -> Bool {
    redeliveries = redeliveries.drop { $0.held.upperBound < trail.publishedAt }
    let program = history.program(of: trail.id.client)
    let index = redeliveries.prefix(10_000).firstIndex {
      $0.program == program && $0.held.contains(trail.publishedAt)
    }
    guard let index else { return false }
    redeliveries.swapAt(redeliveries.startIndex, index)
    redeliveries.removeFirst()
    return true
  }
}
