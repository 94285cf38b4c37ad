import Environment
import Harness
import Operations

extension Behaviour {
  /// The queue runs empty and stays idle, so that no later publish hides a message that is stuck.
  static let idlePublishers = Behaviour(
    "idle-publishers-ns", "all publishers pause for #, and then publish for twice as long",
    values: .milliseconds(1_200...2_500), sign: .publishPauses
  ) { pause, combination in
    combination.wrapPublishers { base, _ in Pausing(base: base, pause: .nanoseconds(pause)) }
  }
}

/// Leaves out the publishes of every third period.
private struct Pausing: Generator {
  var base: any Generator
  let pause: Duration

  mutating func next(in situation: Situation) -> Step {
    let period = Int((situation.now - situation.loadBegan).nanoseconds / pause.nanoseconds)
    if period % 3 == 2 { return .wait(until: situation.loadBegan + pause * (period + 1)) }
    // Pauses do not count as elapsed time, so the publisher does not catch up after them.
    var shifted = situation
    shifted.loadBegan = situation.loadBegan + pause * (period / 3)
    return base.next(in: shifted)
  }
}
