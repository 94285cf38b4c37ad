import Environment
import Harness
import Locks
import Operations
import Planning
import Procedures
import Running
import SystemControl
import Systems

/// Chooses the moment and the node for a kill or a cut inside a step of the script.
final class StepFault: Sendable {
  /// How long a killed node stays down.
  private static let downtime = Duration.seconds(3)
  /// How long a cluster gets to end a partition by itself, and to take a restarted node back.
  private static let healingTime = Duration.seconds(20)
  private static let rejoinTime = Duration.seconds(60)

  private struct State {
    var hasBegun = false
    var isInStep = false
    /// Nil until the cluster has recovered, or has failed to.
    var ending: Result<Void, any Error>?
  }

  private let injection: Injection
  private let movesMessages: Bool
  private let backlog: Int
  private let netTick: Duration
  private let clusters: RehearsalClusters
  private let faults: ScriptedFaults
  private let state = Lock(State())

  /// Nil if the run has no fault.
  init?(
    _ injection: Injection?, in plan: RehearsalPlan, on clusters: RehearsalClusters,
    through faults: ScriptedFaults
  ) {
    guard let injection, injection.kind != .back else { return nil }
    // Programs and small queues may have less of a backlog than was asked for.
    backlog = min(plan.input.backlog, plan.load?.streams.map(\.backlog).max() ?? 0)
    movesMessages = plan.tested.steps.contains { $0.id == injection.step && $0.movesMessages }
    netTick = plan.old.plan.cluster.netTick
    self.injection = injection
    self.clusters = clusters
    self.faults = faults
  }

  var hasBegun: Bool { state.withLock { $0.hasBegun } }
  private var isInStep: Bool { state.withLock { $0.isInStep } }

  /// The script has begun this step; nil if it has ended. The fault happens only once.
  func note(step: String?) {
    state.withLock { state in
      state.isInStep = step == injection.step && !state.hasBegun
      if state.isInStep { state.hasBegun = true }
    }
  }

  /// Returns at once if the fault has not begun.
  func awaitRecovery() async throws {
    while state.withLock({ $0.hasBegun && $0.ending == nil }) {
      try await Task.sleep(for: .milliseconds(50))
    }
    try state.withLock { $0.ending }?.get()
  }

  /// Waits for its step, until it is cancelled.
  func run() async {
    do {
      while !hasBegun { try await Task.sleep(for: .milliseconds(10)) }
      try await inject()
      state.withLock { $0.ending = .success(()) }
    } catch {
      state.withLock { $0.ending = .failure(error) }
    }
  }

  func miss(because reason: String) {
    let target = FaultTarget.node(clusters.old.nodes[0])
    faults.miss(
      injection.kind == .kill ? .kill(target) : .partition(.isolate(target)), because: reason)
  }

  /// In a step that moves messages, it hits the node of the first transfer, after a quarter of one
  /// queue's backlog. In any other, it hits the first node of the old cluster, on which the
  /// script's commands run.
  private func inject() async throws {
    let side: ClientOrders.Side = movesMessages ? .new : .old
    var local: NodeID? = movesMessages ? nil : clusters.old.nodes[0]
    if !movesMessages { try await Task.sleep(for: .milliseconds(400)) }
    while local == nil, isInStep {
      // A shovel that has finished is no target; the step may start further ones.
      local = try await clusters[side].nodeOfShovel(
        named: Procedure.prefix, afterPublishes: backlog / 4, suspending: injection.kind == .kill)
    }
    if local == nil || !isInStep { miss(because: "the step \(injection.step) ended too soon") }
    // Even too late, a node whose shovels are suspended has to be restarted.
    guard let local else { return }
    let (target, nodes) = (FaultTarget.node(local), [clusters.id(of: local, in: side)])
    if injection.kind == .cut {
      await faults.inject(.cutClients(target), on: nodes, needsTraffic: false)
      await faults.inject(.partition(.isolate(target)), on: nodes)
      try await Task.sleep(for: netTick * 3)
      await faults.inject(.heal(nil), on: [], needsTraffic: false)
      if await isHealthy(within: Self.healingTime) { return }
    }
    await faults.inject(.kill(target), on: nodes)
    try await Task.sleep(for: Self.downtime)
    await faults.inject(.start(target), on: nodes)
    guard await isHealthy(within: Self.rejoinTime) else {
      throw SystemFailure(.timedOut, "the cluster did not recover after the restart of \(nodes[0])")
    }
  }

  private func isHealthy(within limit: Duration) async -> Bool {
    let deadline = ContinuousClock.now + limit
    repeat {
      if await ClusterHealth.ask(clusters).isWell { return true }
    } while (try? await Task.sleep(for: .milliseconds(500))) != nil
      && ContinuousClock.now < deadline
    return false
  }
}
