import Environment
import Harness
import Operations
import SystemControl

/// Ends one step, or all that `heal` ends. A failing undo does not keep the others from running.
struct Heal: FaultAction {
  let step: ActiveStep
  let healed: FaultID?

  func obstacle(onAll targets: [NodeID], in snapshot: ClusterSnapshot) -> String? {
    state.current.canHeal(healed) ? nil : "there is nothing to heal"
  }

  func inject(on nodes: [NodeID]) async throws(SystemFailure) -> Verification {
    // A fault that is injected after its heal would stay in force.
    for earlier in healed.map({ [$0] }) ?? state.current.healable {
      await state.waitUntilActed(earlier)
    }
    let release = state.update { $0.liftLinkFaults(of: healed) }
    var undos = state.update { $0.takeUndos(of: healed) }
    if !release.isEmpty {
      let restore: FaultUndo = { () async throws(SystemFailure) -> Verification in
        try await restoreLinks(release)
      }
      // An undo may need the cluster to be connected.
      undos.insert(restore, at: 0)
    }
    if undos.isEmpty, step.isOptionalOrRepair {
      return { VerificationResult(true, "other faults keep its links as they are") }
    }
    guard !undos.isEmpty else {
      let _: any LinkFaults = try cluster.capability("cutting links")
      // The history records this text, so the released simulator digests depend on it.
      throw SystemFailure(.failed, "there is nothing to heal: no link is cut or slowed")
    }
    var verifications: [Verification] = []
    var failure: SystemFailure?
    for undo in undos {
      do throws(SystemFailure) {
        verifications.append(try await undo())
      } catch {
        failure = failure ?? error
      }
    }
    if let failure { throw failure }
    return verifications.count == 1 ? verifications[0] : Self.combined(verifications)
  }

  private static func combined(_ verifications: [Verification]) -> Verification {
    return {
      var results: [VerificationResult] = []
      for verify in verifications { results.append(await verify()) }
      let evidence = results.compactMap(\.evidence)
      return VerificationResult(
        results.allSatisfy(\.isVerified), results.map(\.detail).joined(separator: "; "),
        FaultEvidence(
          figures: evidence.flatMap(\.figures), incarnations: evidence.flatMap(\.incarnations)))
    }
  }

  private func restoreLinks(_ release: LinkRelease) async throws(SystemFailure) -> Verification {
    let links: any LinkFaults = try cluster.capability("cutting links")
    let (open, smooth) = (release.open, release.smooth)
    let before = (cut: try await links.probe(open), slow: try await links.probe(smooth))
    // Probes over SSH take long enough for another step to cut some of these links again.
    let stillOpen: @Sendable () -> [LinkWay] = {
      links.dropsPackets || cluster.queues.contains { $0.kind == .stream }
        ? open.filter { !state.current.isCut($0) } : open
    }
    try await links.open(stillOpen())
    try await links.smooth(smooth)
    for shaped in release.shape { try await links.shape([shaped.way], shaped.conditions) }
    let wasHarmed = before.cut.stalled + before.slow.shaped > 0
    return {
      await cluster.poll { () async throws(SystemFailure) in
        let (cut, slow) = (try await links.probe(stillOpen()), try await links.probe(smooth))
        let passed = cut.passedBytes + slow.passedBytes
        let connections = cut.connections + slow.connections
        let isShown = step.isOptionalOrRepair || (wasHarmed && (passed > 0 || connections == 0))
        var result = VerificationResult(
          isShown && cut.stalled == 0 && slow.shaped == 0,
          "\(before.cut.stalled) of \(cut.ways) stalled before, \(cut.stalled) now; "
            + "\(before.slow.shaped) of \(slow.ways) with conditions before, \(slow.shaped) now; "
            + "\(passed) bytes passed since")
        result.record([
          .ways: cut.ways + slow.ways, .stalledBefore: before.cut.stalled, .stalled: cut.stalled,
          .shapedBefore: before.slow.shaped, .shaped: slow.shaped, .connections: connections,
          .passedBytes: passed,
        ])
        return result
      }
    }
  }
}
