import Environment
import Harness
import Operations
import SystemControl

/// The system that faults are injected into, and the questions that they ask it.
struct FaultedCluster: Sendable {
  static let pollInterval = Duration.milliseconds(100)

  let system: any System
  let clock: any RunClock
  var queues: [QueuePlan]
  let seed: UInt64
  /// How long a fault's effect may take to show.
  let verificationTimeout: Duration
  /// Records an event in the history.
  let report: @Sendable (Event) -> Void
  /// The run's clients, so that an optional `kill-forever` leaves some to every queue.
  var clients: [ClientDescription] = []
  /// The nodes that `kill-forever` has killed; the run shares them with its other parts.
  var lost = LostNodes()
  /// Takes the operator steps that no step of the schedule asks for.
  var setup = SetupChangeLog()
  /// Nil unless an application runs.
  var programs: (any ProgramFaults)?
  /// Waits for the reported events to be recorded; nil if `report` records them itself.
  var awaitRecording: (@Sendable () async -> Void)?

  /// How long a fault waits for its target. Nodes that a partition paused take as long as a boot to
  /// elect a leader and get their clients back.
  var patience: Duration { verificationTimeout * 6 }

  func capability<Capability>(_ what: String) throws(SystemFailure) -> Capability {
    guard let capable = system as? Capability else {
      throw SystemFailure(.unavailable, "this system does not support \(what)")
    }
    return capable
  }

  func queues(of kind: QueueKind) throws(SystemFailure) -> [QueuePlan] {
    let found = queues.filter { $0.kind == kind }
    guard !found.isEmpty else {
      throw SystemFailure(.failed, "the plan has no \(kind.rawValue) queue")
    }
    return found
  }

  /// A queue as the first node sees it that knows its leader.
  func state(of queue: QueuePlan) async -> QueueState? {
    guard let inspected = system as? any QueueInspection else { return nil }
    for node in system.nodes {
      if let state = try? await inspected.queueStates([queue.name], on: node).first,
        state.leader != nil
      {
        return state
      }
    }
    return nil
  }

  /// The nodes whose process runs and is not paused.
  func runningNodes() async -> [NodeID] {
    guard let processes = system as? any ProcessFaults else { return system.nodes }
    var running: [NodeID] = []
    for node in system.nodes where await processes.isSuspended(node) == false {
      running.append(node)
    }
    return running
  }

  /// Polls until the effect shows, for `within` or else the `verificationTimeout`.
  func poll(
    within: Duration? = nil, _ check: () async throws(SystemFailure) -> VerificationResult
  ) async -> VerificationResult {
    let deadline = clock.now() + (within ?? verificationTimeout)
    while true {
      let result: VerificationResult
      do throws(SystemFailure) {
        result = try await check()
      } catch {
        result = VerificationResult(error)
      }
      if result.isVerified || clock.now() >= deadline || Task.isCancelled { return result }
      try? await clock.sleep(for: Self.pollInterval)
    }
  }

  /// Ends the nodes at the same time: whoever outlived the death of another would take over from
  /// it, and that is another fault. All are tried; throws the failure that came first.
  func together(
    _ nodes: [NodeID], _ end: @escaping @Sendable (NodeID) async throws(SystemFailure) -> Void
  ) async throws(SystemFailure) {
    try await Self.together(nodes, end)
  }

  static func together(
    _ nodes: [NodeID], _ end: @escaping @Sendable (NodeID) async throws(SystemFailure) -> Void
  ) async throws(SystemFailure) {
    let failure = await withTaskGroup(of: SystemFailure?.self) { group in
      for node in nodes {
        group.addTask {
          do throws(SystemFailure) { try await end(node) } catch { return error }
          return nil
        }
      }
      return await group.reduce(nil) { $0 ?? $1 }
    }
    if let failure { throw failure }
  }
}
