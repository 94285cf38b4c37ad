import Environment
import Harness
import Operations
import SystemControl

/// Starts a storm on the nodes that serve, and records its faults when it is over.
///
/// Verified if every node has reported, and there was a fault. Otherwise the checkers assume that
/// any of its faults may have reached any queue.
struct Storm: FaultAction {
  let step: ActiveStep

  private var queues: [QueuePlan] { cluster.queues.filter { $0.kind == .quorum } }
  private var length: Duration { step.fault.options[.stormLength] }

  func obstacle(onAll targets: [NodeID], in snapshot: ClusterSnapshot) -> String? {
    if state.current.begun.contains(where: { $0.kind == .storm && $0.ended == nil }) {
      return "an earlier storm is still in force"
    }
    return snapshot.nodes.lazy.compactMap(NodeRequirement.serving.obstacle).first
  }

  func inject(on _: [NodeID]) async throws(SystemFailure) -> Verification {
    let broker: any Storms = try cluster.capability("storms")
    let nodes = await cluster.runningNodes()
    var adoptions = 0
    // One node after the other, so that each queue keeps its majority.
    for node in nodes { adoptions += try await adopt(on: node, by: broker) }
    let seed = cluster.seed &* 1_000_003 &+ UInt64(step.id.rawValue)
    var starts: [ClosedRange<Instant>] = []
    for node in nodes {
      let earliest = cluster.clock.now()
      try await broker.startStorm(seed: seed, for: length, on: node)
      starts.append(earliest...cluster.clock.now())
    }
    return { [starts, adoptions] in
      var faults: [StormFault] = []
      for (node, start) in zip(nodes, starts) {
        do throws(SystemFailure) {
          faults += try await collect(on: node, started: start, by: broker)
        } catch {
          return VerificationResult(error)
        }
      }
      return result(of: faults, besides: adoptions)
    }
  }

  private func adopt(on node: NodeID, by broker: any Storms) async throws(SystemFailure) -> Int {
    let timers = try await broker.prepareStorms(on: node).map { "\($0) to \($1.written)" }
    cluster.setup.add(
      .storm, "ran a storm, which shortened Ra's " + timers.joined(separator: ", "))
    let avoided = step.fault.options[.avoidedBugs]
    if !avoided.isEmpty {
      let names = avoided.map(\.rawValue).joined(separator: ", ")
      cluster.setup.add(.storm, "neutralised known bugs in memory: \(names)")
    }
    let start = cluster.clock.now()
    let restarted = try await broker.adopt(queues.map(\.name), avoiding: avoided, on: node)
    let crash = StormFault(.crash, on: [node], from: start, to: cluster.clock.now())
    for place in restarted { try record(crash, inQueueAt: place, by: node) }
    return restarted.count
  }

  /// The node began to count its time at some instant of `started`.
  private func collect(on node: NodeID, started: ClosedRange<Instant>, by broker: any Storms)
    async throws(SystemFailure) -> [StormFault]
  {
    try? await cluster.clock.sleep(until: started.upperBound + length)
    let reports = try await broker.collectStorm(within: length, on: node)
    return try reports.map { (report) throws(SystemFailure) in
      let fault = StormFault(
        report.kind, on: report.nodes, from: started.lowerBound + report.start,
        to: started.upperBound + report.start + report.length)
      try record(fault, inQueueAt: report.queue, by: node)
      return fault
    }
  }

  private func record(_ fault: StormFault, inQueueAt place: Int, by node: NodeID)
    throws(SystemFailure)
  {
    let queues = queues
    guard queues.indices.contains(place) else {
      throw SystemFailure(.failed, "\(node) reported a fault in an unknown queue")
    }
    cluster.report(.broker(BrokerEvent(fault, during: step.id, on: node, of: queues[place].id)))
  }

  private func result(of faults: [StormFault], besides adoptions: Int) -> VerificationResult {
    let elections = faults.count { $0.kind == .elected }
    let injected = faults.count - elections + adoptions
    var result = VerificationResult(
      injected > 0,
      "\(injected, "fault") and \(elections, "election") in \(queues.count, "queue")")
    result.record([.affected: injected, .after: elections, .queues: queues.count])
    return result
  }
}

extension FaultSchedule {
  /// Loads what its steps need into the nodes before the load, and refuses what they cannot do.
  func prepareNodes(of system: any System) async throws(SystemFailure) {
    if hasFailpoints { try await prepareFailpoints(on: system) }
    guard hasStorms, let broker = system as? any Storms else { return }
    try await FaultedCluster.together(system.nodes) { (node) async throws(SystemFailure) in
      _ = try await broker.prepareStorms(on: node)
    }
  }
}
