import Environment
import Operations
import Testing

@testable import Simulator

/// The rule of recovery, on hand-written steps. n1 is the master and n2 its mirror, which stops
/// first and recovers from its disk at 20 s.
@Suite struct SuccessionRulesTests {
  enum Excuse: CaseIterable {
    case none, powerLossAfterSync, discardWithoutMaster
    case masterWiped, masterLostItsStatus, mirrorLostItsView, masterSuperseded
  }

  private static let breaches: [Excuse] = [.none, .powerLossAfterSync, .discardWithoutMaster]

  private func at(_ seconds: Int) -> Instant { Instant.zero + .seconds(seconds) }

  @Test(arguments: Excuse.allCases) func aMirrorRecoversOnlyIfItsMasterCannot(excuse: Excuse) {
    let (master, mirror) = (NodeID(1), NodeID(2))
    var (lineage, failures) = (MasterLineage(), FailureLog())
    lineage.startTerm(on: master, holding: [], wasSynchronised: nil, at: at(1))
    lineage.join(mirror, at: at(2))
    lineage.follow(master, on: mirror, isSynchronised: true, at: at(2))
    lineage.store(ReplicaView(role: .mirror, members: [master, mirror]), on: mirror, at: at(2))
    lineage.endTerm(of: master, at: at(10))
    switch excuse {
    case .none: break
    case .powerLossAfterSync: failures.record(.lostWrites(since: at(9)), on: master, at: at(10))
    case .discardWithoutMaster: lineage.discard(master, wasRunning: false, at: at(12))
    case .masterWiped: failures.record(.lostDisk, on: master, at: at(10))
    case .masterLostItsStatus: failures.record(.lostWrites(since: at(0)), on: master, at: at(10))
    case .mirrorLostItsView: failures.record(.lostWrites(since: at(1)), on: mirror, at: at(3))
    case .masterSuperseded:
      lineage.startTerm(on: NodeID(3), holding: [], wasSynchronised: true, at: at(11))
      lineage.discard(master, wasRunning: false, at: at(12))
    }
    lineage.recover(mirror, holding: [], at: at(20))
    var rules = SuccessionRules(nodeCount: 3, pausesMinority: false, syncingAutomatically: [])
    rules.checkRecoveries(of: "q", in: lineage, failures: failures, detectionTime: .seconds(12))
    let expected: [Invariant] = Self.breaches.contains(excuse) ? [.recoveryOrder] : []
    #expect(rules.violations.compactMap(\.invariant) == expected)
  }
}
