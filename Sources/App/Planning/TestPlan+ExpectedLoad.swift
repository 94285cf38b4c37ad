import Environment
package import Harness
import Operations

extension FaultSchedule {
  /// How long estimates assume that a step waits for its trigger.
  private static let typicalWait = Duration.seconds(60)

  /// When the last step starts in a typical run. A trigger's `within` time is only a timeout.
  package var expectedLastStart: Duration {
    starts(waiting: Self.typicalWait).map(\.time).max() ?? .zero
  }

  /// Whether a step may still be waiting for its trigger when a load of this length ends.
  package func mayOutlast(_ load: Duration) -> Bool {
    steps.contains { $0.trigger.occasion != nil && $0.trigger.latest >= load }
  }

  /// When each step starts if every trigger fires `wait` after it can first fire, or at its
  /// timeout if that is sooner.
  func starts(waiting wait: Duration) -> [(step: FaultStep, time: Duration)] {
    var times: [FaultID: Duration] = [:]
    return steps.map { step in
      var time = step.trigger.latest
      if case .on(let occasion, let delay, let bound) = step.trigger {
        var armed: Duration =
          switch step.armedFrom {
          case .time(let time): time
          case .step(let earlier): times[earlier] ?? .zero
          case nil: .zero
          }
        if case .proved(let earlier) = occasion { armed = max(armed, times[earlier] ?? .zero) }
        time = min(armed + wait, bound) + delay
      }
      times[step.id] = time
      return (step, time)
    }
  }
}

extension TestPlan {
  /// How long the load lasts in a typical run, without the time for recovery.
  package var expectedLoad: Duration {
    let lastStart = schedule.expectedLastStart
    return tail.map { min(load, lastStart + $0) } ?? max(load, lastStart)
  }
}
