import Environment
import Harness
import Operations
import SystemControl

/// A failpoint whose first caller is suspended. Its step begins only now, so a function that nobody
/// calls causes no fault and excuses nothing.
struct SprungTrap: Sendable {
  let trap: CallTrap
  let broker: any Failpoints
  let node: NodeID
  private let caller: InnerProcess
  private let queue: QueuePlan?
  private let waited: Duration

  /// Waits for the call.
  init(_ trap: CallTrap, on node: NodeID, in cluster: FaultedCluster) async throws(SystemFailure) {
    let queues = cluster.queues
    let start = cluster.clock.now()
    self.trap = trap
    self.node = node
    broker = try cluster.capability("failpoints")
    caller = try await broker.spring(trap, queues: queues.map(\.name), on: node)
    queue = caller.queue.map { queues[$0] }
    waited = cluster.clock.now() - start
  }

  func release() async { await broker.release(trap, on: node) }

  /// What every action has observed so far.
  fileprivate var observation: VerificationResult {
    let owner = queue.map { " (\($0.name))" } ?? ""
    var result = VerificationResult(true, "\(node): \(caller.id)\(owner) called \(trap.function)")
    result.record([.before: Int(waited.nanoseconds), .queues: queue.map { Int($0.id.rawValue) }])
    if caller.servesClient { result.record([.connections: 1]) }
    return result
  }
}

/// `hold-at-call`, `crash-at-call` and `kill-at-call`.
struct ActAtCall: FaultAction {
  let step: ActiveStep
  let requirement = NodeRequirement.serving

  func inject(on nodes: [NodeID]) async throws(SystemFailure) -> Verification {
    guard let sprung = step.sprungTrap else {
      throw SystemFailure(.failed, "a failpoint can only be a step of a scenario")
    }
    switch sprung.trap.action {
    case .hold: return { await verifyHolds(of: sprung) }
    case .crash:
      let crash = try await sprung.broker.crashCaller(of: sprung.trap, on: sprung.node)
      let isKilled = crash != nil
      var result = sprung.observation
      result.add(isKilled, isKilled ? "it was killed" : "it had exited before it could be killed")
      if crash == .sparedClassicQueues { result.record([.affected: 0]) }
      return { [result] in result }
    case .kill:
      let verifyDeath = try await Kill(step: step).inject(on: nodes)
      return {
        var result = sprung.observation
        let death = await verifyDeath()
        result.add(death.isVerified, death.detail)
        result.evidence?.figures += death.evidence?.figures ?? []
        result.evidence?.incarnations += death.evidence?.incarnations ?? []
        return result
      }
    }
  }

  /// The step lasts until the last caller is released, or another step stops the node.
  private func verifyHolds(of sprung: SprungTrap) async -> VerificationResult {
    var result = sprung.observation
    let began = state.current[step.id]?.began
    let count = try? await sprung.broker.finish(sprung.trap, on: sprung.node)
    if let count {
      let calls = count == 1 ? "1 call was" : "\(count) calls were"
      result.add(true, "\(calls) held for \(sprung.trap.hold.written) and released")
      result.record([.affected: count])
    } else if let stop = state.current.begun.last(where: {
      $0.kind.interruptsNode && $0.nodes.contains(sprung.node)
        && $0.began ?? .zero >= began ?? .zero
    }) {
      result.add(true, "it was held when step \(stop.id) (\(stop.kind.rawValue)) began")
    } else {
      await sprung.release()
      result.add(false, "the node did not confirm the end of the hold")
    }
    return result
  }
}

extension FaultSchedule {
  /// Compiles the failpoints' module before the load, and refuses a required step whose function
  /// does not exist. After an upgrade it might.
  func prepareFailpoints(on system: any System) async throws(SystemFailure) {
    let traps = steps.compactMap { step in CallTrap(step.fault, step: step.id).map { (step, $0) } }
    guard !traps.isEmpty, let broker = system as? any Failpoints else { return }
    let mayUpgrade = steps.contains { $0.fault.kind == .upgrade }
    for node in system.nodes {
      let found = try await broker.arities(of: traps.map(\.1.function), on: node)
      for ((step, trap), arities) in zip(traps, found) where !step.isOptional && !mayUpgrade {
        if trap.function.arity.map(arities.contains) ?? !arities.isEmpty { continue }
        let others = arities.map { "\(trap.function.qualifiedName)/\($0)" }
        throw SystemFailure(
          .rejected,
          "step \(step.id) names \(trap.function), which this version of RabbitMQ does not have; "
            + (others.isEmpty ? "check its source" : "it has " + others.joined(separator: ", ")))
      }
    }
  }
}
