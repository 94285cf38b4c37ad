import Environment
import Harness
import Locks
import Operations
import Planning
import Procedures
import SystemControl
import Systems

/// Kills or isolates a node inside a step, verifies that, and repairs the cluster.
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
  private let recorder: RehearsalRecorder
  private let state = Lock(State())

  /// Nil if the run has no fault.
  init?(_ injection: Injection?, in plan: RehearsalPlan, recorder: RehearsalRecorder) {
    guard let injection, injection.kind != .back else { return nil }
    backlog = plan.input.backlog
    movesMessages = plan.tested.steps.contains { $0.id == injection.step && $0.movesMessages }
    (self.injection, self.recorder, netTick) = (injection, recorder, plan.old.plan.cluster.netTick)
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
  func run(old: RabbitMQSystem, shovelsOn shovelling: RabbitMQSystem) async {
    do {
      while !hasBegun { try await Task.sleep(for: .milliseconds(10)) }
      try await inject(old: old, shovelsOn: shovelling)
      state.withLock { $0.ending = .success(()) }
    } catch {
      state.withLock { $0.ending = .failure(error) }
    }
  }

  /// In a step that moves messages, it hits the node of the first transfer, after a quarter of one
  /// queue's backlog. In any other, it hits the first node of the old cluster, on which the
  /// script's commands run.
  private func inject(old: RabbitMQSystem, shovelsOn shovelling: RabbitMQSystem) async throws {
    var node: NodeID? = movesMessages ? nil : old.nodes[0]
    if !movesMessages { try await Task.sleep(for: .milliseconds(400)) }
    while node == nil, isInStep {
      // A shovel that has finished is no target; the step may start further ones.
      node = try await shovelling.nodeOfShovel(
        named: Procedure.prefix, afterPublishes: backlog / 4, suspending: injection.kind == .kill)
    }
    if node == nil || !isInStep {
      recorder.record(.doubt, "the step \(injection.step) ended before the fault could hit it")
    }
    // Even too late, a node whose shovels are suspended has to be restarted.
    guard let node else { return }
    let system = movesMessages ? shovelling : old
    let subject = "\(node)" + (system === old ? "" : " of the new cluster")
    let role = movesMessages ? ", which moved messages," : ""
    if injection.kind == .kill {
      try await kill(node, of: system, "Killed \(subject)\(role) in the step \(injection.step)")
    } else {
      try await cut(node, of: system, "Isolated \(subject)\(role) in the step \(injection.step)")
    }
  }

  private func kill(_ node: NodeID, of system: RabbitMQSystem, _ text: String) async throws {
    let wasRunning = await system.processID(of: node) != nil
    try await system.kill(node)
    let isDown = await !system.acceptsClients(node)
    recorder.record(
      wasRunning && isDown ? .fault : .doubt,
      wasRunning && isDown ? text + "." : "the kill of \(node) could not be verified")
    try await Task.sleep(for: Self.downtime)
    try await restart(node, of: system)
  }

  private func cut(_ node: NodeID, of system: RabbitMQSystem, _ text: String) async throws {
    let peers = system.nodes.filter { $0 != node }
    let ends = peers.map(LinkEnd.node) + [.clients(node)]
    let ways = ends.map { LinkWay(from: .node(node), to: $0) }.flatMap { [$0, $0.reversed] }
    try await system.cut(ways, onlyStream: false)
    try await Task.sleep(for: netTick * 3)
    let isSeen = (try? await system.clusterView(of: peers[0]))?.running.contains(node) == false
    try await system.open(ways)
    recorder.record(
      isSeen ? .fault : .doubt,
      isSeen ? "\(text) for \((netTick * 3).written)." : "\(peers[0]) did not notice the partition")
    if await system.isWhole(within: Self.healingTime) { return }
    recorder.record(.note, "The cluster stayed partitioned, so Stoat restarted \(node).")
    try await system.kill(node)
    try await restart(node, of: system)
  }

  private func restart(_ node: NodeID, of system: RabbitMQSystem) async throws {
    try await system.launch(node)
    try await system.awaitBoot(node) { recorder.record(.note, $0) }
    guard await system.isWhole(within: Self.rejoinTime) else {
      throw SystemFailure(.timedOut, "the cluster did not recover after the restart of \(node)")
    }
  }
}

extension RabbitMQSystem {
  /// Whether every node serves clients and sees all others, without a partition.
  fileprivate func isWhole(within limit: Duration) async -> Bool {
    let deadline = ContinuousClock.now + limit
    repeat {
      var isWhole = true
      for node in nodes where isWhole {
        let view = try? await clusterView(of: node)
        isWhole = await acceptsClients(node) && view?.running == nodes && view?.partitioned == []
      }
      if isWhole { return true }
    } while (try? await Task.sleep(for: .milliseconds(500))) != nil
      && ContinuousClock.now < deadline
    return false
  }
}
