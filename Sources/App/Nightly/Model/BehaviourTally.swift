import Environment
import Judging

/// How often a behaviour was drawn, and how often it occurred.
struct BehaviourTally: Hashable, Sendable {
  var name: String
  /// The queues that had it.
  var queues = 0
  var occurrences = 0

  /// One for each behaviour of the run's queues.
  static func all(in run: RunResult) -> [BehaviourTally] {
    run.queues.flatMap(run.behaviours(of:)).grouped(by: \.name).map { same in
      BehaviourTally(
        name: same[0].name, queues: same.count, occurrences: same.map(\.occurrences).reduce(0, &+))
    }
  }
}
