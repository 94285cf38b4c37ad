import Environment
import Harness
import Judging
import Operations

/// A queue that a run with generated queues could not decide.
struct UnknownQueue: Hashable, Sendable {
  var name: String
  var reason: String

  /// A queue that is unknown in the run and in its control run is listed once.
  static func all(in result: CompareResult) -> [UnknownQueue] {
    let own = result.run.queuesSetAside
    let ofControl = (result.control?.queuesSetAside ?? []).filter { queue in
      !own.contains { $0.description.id == queue.description.id }
    }
    return (own + ofControl).map { queue in
      let guarantees = queue.hasUnknownLoss ? [.atLeastOnce] : queue.deciding
      let undecided = guarantees.compactMap(queue.finding).first {
        $0.judgement.verdict == .unknown
      }
      return UnknownQueue(
        name: queue.description.name,
        reason: undecided.map { "\($0.guarantee.rawValue): \($0.judgement.reason)" } ?? "")
    }
  }
}
