package import Planning
import Environment
package import Harness
import Operations
import Scenarios
import Simulator

extension PlanOptions {
  /// The load phase of a run whose faults are drawn, unless another length is asked for.
  private static let simulatedLoad = Duration.seconds(20)
  /// How long a queue may take to be emptied in such a run.
  private static let simulatedDrain = Duration.seconds(1_200)
  private static let stream: UInt64 = 0x7061_6365
  private static let mirroringStream: UInt64 = 0x6D69_7272

  /// The plan of a seed for a simulated cluster; with `drawsFaults` its faults are drawn from the
  /// seed, and how much there is to do; the scenario counts for the rest only.
  ///
  /// With mirrored queues and drawn faults, the policy is drawn too, and the partition handling
  /// unless `keepsPartitionHandling`.
  package func simulatedPlan(
    seed: UInt64, drawsFaults: Bool, keepsPartitionHandling: Bool = false
  ) -> TestPlan {
    var options = self
    options.seed = seed
    guard drawsFaults else { return options.plan() }
    if kinds.contains(.mirrored) {
      options.drawMirroring(keepsPartitionHandling: keepsPartitionHandling)
    }
    options.drawPace()
    let load = load ?? Self.simulatedLoad
    let faults = FaultSchedule.drawn(
      seed: seed, nodes: cluster.nodes, kinds: kinds, netTick: cluster.netTick, load: load,
      policy: comparedPolicies.isEmpty ? options.mirroring : nil)
    var plan = options.plan(name: faults.name, faults: faults, load: load)
    // A queue that is emptied slowly, since nodes are far apart, is not stuck; time costs nothing.
    plan.deadlines.drain = Self.simulatedDrain
    return plan
  }

  /// Gives each of several common policies its own mirrored queues; explicit options override them.
  /// A scenario that depends on its own policy keeps it.
  package mutating func comparePolicies() {
    let changesPolicy = plan().schedule.steps.contains { $0.fault.kind == .setMirroring }
    guard scenario.mirroring == nil, !changesPolicy else {
      comparedPolicies = [mirroring]
      return
    }
    comparedPolicies = []
    for var policy in [
      Mirroring(replicas: 0, syncMode: .automatic, promoteOnFailure: .always),
      Mirroring(replicas: 2, syncMode: .automatic, promoteOnFailure: .always),
      Mirroring(replicas: 0, syncMode: .manual, promoteOnFailure: .always),
      Mirroring(replicas: 0, syncMode: .manual, promoteOnFailure: .whenSynced),
    ] {
      explicitReplication.apply(to: &policy)
      if !comparedPolicies.contains(policy) { comparedPolicies.append(policy) }
    }
  }

  /// Explicit options override what is drawn.
  private mutating func drawMirroring(keepsPartitionHandling: Bool) {
    var draws = SeededGenerator(seed: seed, stream: Self.mirroringStream)
    let handlings: [PartitionHandling] = [.ignore, .pauseMinority, .autoheal]
    let handling = handlings[draws.index(of: handlings.count)]
    if !keepsPartitionHandling { cluster.partitionHandling = handling }
    var policy = mirroring
    policy.replicas = draws.draw(below: 3) == 0 ? 2 : 0
    policy.syncMode = draws.draw(below: 2) == 0 ? .manual : .automatic
    policy.promoteOnFailure = draws.draw(below: 3) == 0 ? .whenSynced : .always
    explicitReplication.apply(to: &policy)
    mirroring = policy
  }

  /// Draws what the user has not set. Without mirrored queues, consumers keep up with publishers,
  /// so that runs are short. With them, publishers are slower, which saves CPU time, and consumers
  /// may fall behind, because only a backlog leaves a new mirror unsynchronised.
  private mutating func drawPace() {
    var draws = SeededGenerator(seed: seed, stream: Self.stream)
    let isMirrored = kinds.contains(.mirrored)
    let intervals: ClosedRange<Int64> = isMirrored ? 150...600 : 20...100
    let interval = draws.draw(in: intervals)
    let longestHold = isMirrored ? interval * 2 : interval * 3 / 4
    let drawn = [
      WorkloadSettings.Entry("publish-interval-ns", interval * 1_000_000),
      WorkloadSettings.Entry("hold-ns", draws.draw(in: 0...longestHold) * 1_000_000),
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
