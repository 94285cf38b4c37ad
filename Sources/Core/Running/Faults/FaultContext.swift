import Environment
import Harness
import Operations

/// What faults act on: the system, and the state that the steps of a schedule share.
struct FaultContext: Sendable {
  /// How often a probe is repeated.
  static let probeInterval = Duration.milliseconds(100)

  let system: any System
  let clock: any RunClock
  var queues: [QueuePlan]
  let seed: UInt64
  /// How long a fault's effect may take to show.
  let evidenceWithin: Duration
  let report: @Sendable (Event) -> Void
  /// The run's clients, so that an optional `kill-forever` leaves some to every queue.
  var clients: [ClientDescription] = []
  /// The disk faults in force; the run shares them with its recovery phase.
  var diskFaults = DiskFaultLedger()
  /// The nodes that `kill-forever` has killed; the run shares them with its other parts.
  var lost = LostNodes()
  /// Takes the operator steps that no step of the schedule asks for.
  var setup = SetupChangeLog()
  let board = FaultBoard()
  let changes = OperatorChanges()
  let ledger = StepLedger()
  let clocks = ClockLedger()
  /// The optional step or repair that this copy carries out. Its link and disk faults are verified
  /// by the state of the links and disks, whether or not traffic has hit them yet.
  var optionalStep: FaultID?

  /// How long a fault waits for its target. Nodes that a partition paused take as long as a boot to
  /// elect a leader and get their clients back.
  var patience: Duration { evidenceWithin * 6 }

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

  /// Those of the nodes that are in maintenance mode now.
  func drainedNodes(among nodes: [NodeID]) async -> [NodeID] {
    guard let broker = system as? any MaintenanceMode else { return [] }
    var drained: [NodeID] = []
    for node in nodes where changes.drained.contains(node) {
      let status = try? await broker.maintenanceStatus(of: node)
      if status?.isDrained == true { drained.append(node) }
    }
    return drained
  }

  /// Repeats a look until it shows the effect or the time for evidence is over: `within`, or as
  /// long as is usual.
  func repeatUntilEvidence(
    within: Duration? = nil, _ look: () async throws(SystemFailure) -> Sighting
  ) async -> Sighting {
    let deadline = clock.now() + (within ?? evidenceWithin)
    while true {
      let seen: Sighting
      do throws(SystemFailure) {
        seen = try await look()
      } catch {
        seen = Sighting(error)
      }
      if seen.isProved || clock.now() >= deadline || Task.isCancelled { return seen }
      try? await clock.sleep(for: Self.probeInterval)
    }
  }

  /// Ends the nodes at the same time: whoever outlived the death of another would take over from
  /// it, and that is another fault. All are tried; throws the failure that came first.
  func together(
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

  /// Waits for nodes to boot. An optional step stops waiting when another step kills one of them.
  func awaitBoot(of nodes: [NodeID], _ processes: any ProcessFaults) async throws(SystemFailure) {
    guard let step = optionalStep else { return try await awaitEachBoot(of: nodes, processes) }
    ledger.setActivity(of: step, to: .awaitingBoot)
    defer { ledger.setActivity(of: step, to: .operating) }
    let failure = await withTaskGroup(of: SystemFailure?.self) { group -> SystemFailure? in
      group.addTask {
        do throws(SystemFailure) {
          try await awaitEachBoot(of: nodes, processes)
        } catch {
          return error
        }
        return nil
      }
      group.addTask {
        while !Task.isCancelled, !ledger.isInterrupted(step) {
          try? await clock.sleep(for: Self.probeInterval)
        }
        return SystemFailure(.failed, "the boot of \(nodes) was interrupted")
      }
      defer { group.cancelAll() }
      guard let first = await group.next() else { return nil }
      return first
    }
    if let failure { throw failure }
  }

  private func awaitEachBoot(of nodes: [NodeID], _ processes: any ProcessFaults)
    async throws(SystemFailure)
  {
    for node in nodes {
      try await processes.awaitBoot(node) { detail in
        report(.broker(BrokerEvent(kind: .bootRetried, node: node, detail: detail)))
      }
    }
  }
}
