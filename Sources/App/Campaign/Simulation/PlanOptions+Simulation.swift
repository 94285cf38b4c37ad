import Environment
package import Harness
import Simulator

extension PlanOptions {
  /// The load phase of a run whose faults are drawn, unless another length is asked for.
  private static let simulatedLoad = Duration.seconds(20)
  /// How long a queue may take to be emptied in such a run.
  private static let simulatedDrain = Duration.seconds(1_200)
  private static let stream: UInt64 = 0x7061_6365

  /// The plan of a seed for a simulated cluster; with `drawsFaults` its faults are drawn from the
  /// seed, and how much there is to do; the scenario counts for the rest only.
  package func simulatedPlan(seed: UInt64, drawsFaults: Bool) -> TestPlan {
    var options = self
    options.seed = seed
    guard drawsFaults else { return options.plan() }
    options.drawPace()
    let load = load ?? Self.simulatedLoad
    let faults = FaultSchedule.drawn(
      seed: seed, nodes: cluster.nodes, kinds: kinds, netTick: cluster.netTick, load: load)
    var plan = options.plan(name: faults.name, faults: faults, load: load)
    // A queue that is emptied slowly, since nodes are far apart, is not stuck; time costs nothing.
    plan.deadlines.drain = Self.simulatedDrain
    return plan
  }

  /// Draws what the user has not set. Consumers keep up with publishers, so that queues are long
  /// only after a fault, and runs are short.
  private mutating func drawPace() {
    var draws = SeededGenerator(seed: seed, stream: Self.stream)
    let interval = draws.draw(in: 20...100)
    let drawn = [
      WorkloadSettings.Entry("publish-interval-ns", interval * 1_000_000),
      WorkloadSettings.Entry("hold-ns", draws.draw(in: 0...interval * 3 / 4) * 1_000_000),
      WorkloadSettings.Entry("prefetch", draws.draw(in: 1...10)),
      WorkloadSettings.Entry("payload-max-bytes", 64 << draws.draw(in: 0...5)),
    ]
    for entry in drawn
    where workload.parameters.contains(where: { $0.name == entry.name })
      && !parameters.contains(where: { $0.name == entry.name })
    {
      set(entry)
    }
  }
}
