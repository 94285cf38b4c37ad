import Environment
import Harness
import Operations

extension FaultInjector {
  /// Looks for the effect of a fault.
  typealias Proof = @Sendable () async -> Sighting

  /// Does a fault and returns the way to prove it.
  func act(_ step: FaultStep, on nodes: [NodeID]) async throws(SystemFailure) -> Proof {
    switch step.fault {
    case .partition(let partition): try await split(partition, step, on: nodes)
    case .cutClients: try await cutClients(step, of: nodes)
    case .slowLinks(_, let conditions): try await slow(conditions, step, around: nodes)
    case .heal(let earlier): try await heal(earlier)
    case .resetClients: try await resetClients(of: nodes)
    case .kill: try await kill(nodes)
    case .killHost: try await killHosts(nodes)
    case .stop: try await shutDown(nodes)
    case .start: try await start(nodes)
    case .restart: try await restart(nodes)
    case .upgrade: try await upgrade(nodes)
    case .pause: try await suspend(nodes)
    case .resume: try await resume(nodes)
    case .setMirroring(let mirroring): try await setMirroring(mirroring)
    case .synchronise: try await synchronise()
    case .transferLeader(let kind, _): try await transferLeader(of: kind, to: nodes[0])
    case .resetLinks: try await resetLinks(of: nodes)
    case .cutLink: try await cutLink(step, between: nodes)
    case .powerLoss(_, let options):
      try await cutPower(step, of: nodes, unsynced: options[.unsynced])
    case .slowDisk, .diskFull, .diskError: try await degradeDisks(step, of: nodes)
    case .memoryAlarm: try await raise(.memory, step, on: nodes)
    case .diskAlarm: try await raise(.disk, step, on: nodes)
    case .addMember: try await changeMembership(of: nodes[0], isMember: true)
    case .removeMember: try await changeMembership(of: nodes[0], isMember: false)
    case .replaceNode: try await replace(nodes[0])
    case .drain: try await setMaintenance(of: nodes, isDrained: true)
    case .revive: try await setMaintenance(of: nodes, isDrained: false)
    case .enableFeatureFlags: try await enableFeatureFlags()
    case .killForever: try await killForever(nodes)
    case .wipe: try await wipe(nodes)
    }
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
}
