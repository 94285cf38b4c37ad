import Environment
import Harness
import Operations

/// Ends one step, or all that `heal` ends. A failing undo does not keep the others from running.
struct Heal: FaultAction {
  let context: FaultContext
  let step: FaultID?

  func obstacle(onAll targets: [NodeID], in cluster: ClusterSnapshot) -> String? {
    context.ledger.canHeal(step) ? nil : "there is nothing to heal"
  }

  func inject(on nodes: [NodeID]) async throws(SystemFailure) -> Proof {
    await context.board.waitForHealable(step)
    let release = context.board.release(step)
    var undos = context.board.takeUndos(of: step)
    if !release.isEmpty {
      let restore: FaultUndo = { () async throws(SystemFailure) -> Proof in
        try await restoreLinks(release)
      }
      // An undo may need the cluster to be connected.
      undos.insert(restore, at: 0)
    }
    if undos.isEmpty, context.optionalStep != nil {
      return { Sighting(true, "other faults keep its links as they are") }
    }
    guard !undos.isEmpty else {
      let _: any LinkFaults = try context.capability("cutting links")
      // The history records this text, so the released simulator digests depend on it.
      throw SystemFailure(.failed, "there is nothing to heal: no link is cut or slowed")
    }
    var proofs: [Proof] = []
    var failure: SystemFailure?
    for undo in undos {
      do throws(SystemFailure) {
        proofs.append(try await undo())
      } catch {
        failure = failure ?? error
      }
    }
    if let failure { throw failure }
    return proofs.count == 1 ? proofs[0] : Self.combined(proofs)
  }

  private static func combined(_ proofs: [Proof]) -> Proof {
    return {
      var sightings: [Sighting] = []
      for proof in proofs { sightings.append(await proof()) }
      let evidence = sightings.compactMap(\.evidence)
      return Sighting(
        sightings.allSatisfy(\.isProved), sightings.map(\.words).joined(separator: "; "),
        FaultEvidence(
          figures: evidence.flatMap(\.figures), incarnations: evidence.flatMap(\.incarnations)))
    }
  }

  private func restoreLinks(_ release: LinkRelease) async throws(SystemFailure) -> Proof {
    let links: any LinkFaults = try context.capability("cutting links")
    let (open, smooth) = (release.open, release.smooth)
    let before = (cut: try await links.probe(open), slow: try await links.probe(smooth))
    // Probes over SSH take long enough for another step to cut some of these links again.
    let stillOpen: @Sendable () -> [LinkWay] = {
      links.dropsPackets || context.queues.contains { $0.kind == .stream }
        ? open.filter { !context.board.isCut($0) } : open
    }
    try await links.open(stillOpen())
    try await links.smooth(smooth)
    for shaped in release.shape { try await links.shape([shaped.way], shaped.conditions) }
    let wasHarmed = before.cut.stalled + before.slow.shaped > 0
    return {
      await context.repeatUntilEvidence { () async throws(SystemFailure) in
        let (cut, slow) = (try await links.probe(stillOpen()), try await links.probe(smooth))
        let passed = cut.passedBytes + slow.passedBytes
        let connections = cut.connections + slow.connections
        let isShown = context.optionalStep != nil || (wasHarmed && (passed > 0 || connections == 0))
        var seen = Sighting(
          isShown && cut.stalled == 0 && slow.shaped == 0,
          "\(before.cut.stalled) of \(cut.ways) stalled before, \(cut.stalled) now; "
            + "\(before.slow.shaped) of \(slow.ways) with conditions before, \(slow.shaped) now; "
            + "\(passed) bytes passed since")
        seen.record([
          .ways: cut.ways + slow.ways, .stalledBefore: before.cut.stalled, .stalled: cut.stalled,
          .shapedBefore: before.slow.shaped, .shaped: slow.shaped, .connections: connections,
          .passedBytes: passed,
        ])
        return seen
      }
    }
  }
}
