import Environment
import Harness
import Locks
import Operations
import SystemControl

/// Ends whatever a schedule with optional steps has left broken, so that any subset of its steps
/// ends in a healthy cluster. Each repair is recorded as a step, numbered after the schedule's.
///
/// It starts one second after the latest time at which a step can start. Under `ignore` it kills
/// and starts all sides but one of a remaining partition. The load continues until it is over and
/// each queue has its minimum of confirms, for at most the boot deadline plus 4 net ticks + 15 s.
final class ScheduleRepair: Sendable {
  /// The time between the latest start of a step and the repair.
  static let delay = Duration.seconds(1)
  /// How long nodes take to report a partition that outlasts its heal.
  private static let partitionDetection = Duration.seconds(3)

  private let injector: FaultInjector
  private let schedule: FaultSchedule
  private let nextID: Lock<UInt32>
  private var cluster: FaultedCluster { injector.cluster }
  private var state: FaultState { injector.state }
  /// What it acts as between its steps.
  private var step: ActiveStep { ActiveStep(unrecordedOn: cluster, state: state) }

  init(of schedule: FaultSchedule, by injector: FaultInjector) {
    self.injector = injector
    self.schedule = schedule
    nextID = Lock(UInt32(schedule.steps.count))
  }

  /// Repairs while steps may still be running: a boot or a membership change may wait for it.
  func begin(after start: Instant) async {
    try? await state.sleep(
      untilPlanned: start + schedule.latestStart + Self.delay, on: cluster.clock)
    await repair(isFinal: false)
  }

  /// Repairs what is left once every step is over.
  func finish() async {
    await repair(isFinal: true)
    await endSplitBrain()
  }

  /// The parts run concurrently, because the verification of each may depend on the others.
  private func repair(isFinal: Bool) async {
    if Task.isCancelled { return }
    let heal: FaultID? = state.current.canHeal(nil) ? makeID() : nil
    await withDiscardingTaskGroup { group in
      if let heal {
        group.addTask { await self.perform(.heal(nil), as: heal, on: [], isFinal: isFinal) }
      }
      group.addTask { await self.resumeNodes(isFinal: isFinal) }
      group.addTask {
        // A node cannot boot from a failing disk.
        if let heal { await self.state.waitUntilActed(heal) }
        await self.startNodes(isFinal: isFinal)
      }
    }
    let drained = await step.drainedNodes(among: cluster.runningNodes())
    await perform(.revive, on: drained, isFinal: isFinal)
  }

  private func resumeNodes(isFinal: Bool) async {
    guard let processes = cluster.system as? any ProcessFaults else { return }
    var paused: [NodeID] = []
    for node in processes.nodes where await processes.isSuspended(node) == true {
      paused.append(node)
    }
    await perform(.resume, on: paused, isFinal: isFinal)
  }

  /// A node that crashed by itself is left down: that is a finding.
  private func startNodes(isFinal: Bool) async {
    // The others may need the node that goes down last in order to boot.
    let deadline = cluster.clock.now() + cluster.patience
    while state.current.isStoppingNode, cluster.clock.now() < deadline, !Task.isCancelled {
      try? await cluster.clock.sleep(for: FaultedCluster.pollInterval)
    }
    let awaited = cluster.system.nodes.filter(state.current.awaitsStart)
    let drained = await step.drainedNodes(among: cluster.runningNodes())
    let nodes = available(awaited.filter { !drained.contains($0) }, for: .start)
    for node in nodes where await isDown(node) {
      // If this fails, so does the start.
      try? await ReplaceNode(step: step).resetIfForgotten(node)
    }
    await perform(.start, on: nodes, isFinal: isFinal)
  }

  private func isDown(_ node: NodeID) async -> Bool {
    guard let processes = cluster.system as? any ProcessFaults else { return false }
    return await processes.isSuspended(node) == nil
  }

  /// Under `ignore` a partition outlasts its heal until an operator restarts all sides but one.
  private func endSplitBrain() async {
    let mayPartition = schedule.steps.contains { $0.fault.kind.mayDisconnectPeers }
    guard injector.ignoresPartitions, mayPartition,
      let inspected = cluster.system as? any QueueInspection
    else { return }
    try? await cluster.clock.sleep(for: Self.partitionDetection)
    let running = await cluster.runningNodes()
    var partitions: [NodeID: [NodeID]] = [:]
    for node in running {
      guard let view = try? await inspected.clusterView(of: node) else { continue }
      partitions[node] = running.filter { view.partitioned.contains($0) }
    }
    let losers = SplitBrain.losers(among: running, partitions: partitions)
    if losers.isEmpty { return }
    await perform(.kill, on: losers, isFinal: false)
    await startNodes(isFinal: true)
  }

  private func available(_ nodes: [NodeID], for kind: FaultKind) -> [NodeID] {
    cluster.system.nodes.filter { node in
      nodes.contains(node) && !cluster.lost.contains(node)
        && state.current.occupant(of: node, blocking: kind) == nil
    }
  }

  private func perform(_ kind: FaultKind, on candidates: [NodeID], isFinal: Bool) async {
    let nodes = available(candidates, for: kind)
    let target = FaultTarget.list(nodes.map { FaultTarget.node($0) })
    guard !nodes.isEmpty, !Task.isCancelled, let fault = kind.form.fault(target, nil) else {
      return
    }
    await perform(fault, as: makeID(), on: nodes, isFinal: isFinal)
  }

  /// No later repair makes up for a final one, so an overlap does not excuse its failure.
  private func perform(_ fault: Fault, as id: FaultID, on nodes: [NodeID], isFinal: Bool) async {
    let repair = FaultStep(id: id, trigger: .at(.zero), fault: fault, isOptional: !isFinal)
    await StepRunner(repair, by: injector).runRepair(on: nodes)
  }

  private func makeID() -> FaultID {
    nextID.withLock { next -> FaultID in
      next += 1
      return FaultID(next - 1)
    }
  }
}

extension FaultSchedule {
  /// The latest time at which a step can begin or a storm end, from the start of the load.
  var latestStart: Duration { steps.map(\.latestAction).max() ?? .zero }
}
