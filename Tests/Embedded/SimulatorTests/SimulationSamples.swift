import Environment
import Harness
import Operations
import Workloads

/// Small plans for simulated clusters.
enum SimulationSamples {
  static let deadlines = Deadlines(
    open: .seconds(60), operation: .seconds(15), confirm: .seconds(20), recovery: .seconds(180),
    drain: .seconds(120))

  /// A plan of one queue of each of these kinds, with a publish every 100 ms a publisher.
  static func plan(
    _ steps: [FaultStep] = [], seed: UInt64 = 1, kinds: [QueueKind] = [.plain, .quorum],
    nodes: Int = 3, load: Duration = .seconds(10)
  ) -> TestPlan {
    var settings = WorkloadSettings(defaultsOf: QueueWorkload.parameters)
    settings["publish-interval-ns"] = 100_000_000
    settings["hold-ns"] = 10_000_000
    return TestPlan(
      name: "sample", seed: seed,
      cluster: ClusterPlan(
        nodes: nodes, partitionHandling: .ignore, netTick: .seconds(5),
        bootDeadline: .seconds(90)),
      leader: NodeID(1),
      queues: kinds.enumerated().map { place, kind in
        QueuePlan(
          id: QueueID(UInt32(place)), name: kind.rawValue, kind: kind,
          mirroring: Mirroring(replicas: 0, syncMode: .automatic, promoteOnFailure: .always),
          groupSize: 0, required: [])
      },
      workload: WorkloadPlan(name: QueueWorkload.name, settings: settings),
      schedule: FaultSchedule(name: "sample", steps: steps), load: load, deadlines: deadlines,
      criteria: Criteria(minimumConfirmed: 1, unavailabilityBound: .seconds(60)))
  }
}
