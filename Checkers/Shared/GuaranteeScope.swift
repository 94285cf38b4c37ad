package import Harness
package import Operations

extension Guarantee {
  /// Whether a queue can promise it at all: only one that has a queue for its dead letters can
  /// promise anything about them, and only one with mirrors which of them is next.
  package func applies(to queue: QueueDescription) -> Bool {
    switch self {
    case .deadLetters: queue.deadLetters != nil
    case .oldestPromoted: queue.kind == .mirrored
    case .queueLifecycle: queue.isChurnTemplate
    default: true
    }
  }
}
