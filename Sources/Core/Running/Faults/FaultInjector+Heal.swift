import Environment
import Harness
import Operations

extension FaultInjector {
  /// Ends one step, or all that `heal` ends. A failing undo does not keep the others from running.
  func heal(_ step: FaultID?) async throws(SystemFailure) -> Proof {
    await board.waitForHealable(step)
    let release = board.release(step)
    var undos = board.takeUndos(of: step)
    if !release.isEmpty {
      let restore: FaultUndo = { () async throws(SystemFailure) -> Proof in
        try await restoreLinks(release)
      }
      // An undo may need the cluster to be connected.
      undos.insert(restore, at: 0)
    }
    if undos.isEmpty, optionalStep != nil {
      return { Sighting(true, "other faults keep its links as they are", FaultEvidence()) }
    }
    guard !undos.isEmpty else {
      let _: any LinkFaults = try capability("cutting links")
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
}
