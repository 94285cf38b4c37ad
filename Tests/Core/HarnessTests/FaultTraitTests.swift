import Harness
import Testing

@Suite struct FaultTraitTests {
  private func kinds(_ matches: (FaultKind) -> Bool) -> Set<FaultKind> {
    Set(FaultKind.allCases.filter(matches))
  }

  @Test func traitsOfProcesses() {
    let crashes: Set<FaultKind> = [.kill, .killHost, .powerLoss, .killAtCall]
    let interruptions = crashes.union([
      .stop, .restart, .pause, .upgrade, .wipe, .corruptFile, .killForever,
    ])
    #expect(kinds(\.isCrash) == crashes)
    #expect(kinds(\.startsNode) == [.start, .restart, .upgrade, .replaceNode])
    #expect(kinds(\.interruptsNode) == interruptions)
    #expect(
      kinds(\.isConfinedToTarget)
        == interruptions.union([.isolate, .start, .resume, .replaceNode, .drain, .revive]))
    let ofPrograms: Set<FaultKind> = [.killProgram, .stopProgram, .pauseProgram, .protocolFaults]
    #expect(kinds { $0.has(.interruptsProgram) } == ofPrograms)
    #expect(
      kinds { $0.endedBy != .heal && !$0.operatesOnNode }
        == ofPrograms.union(
          [.resetClients, .resetLinks, .holdAtCall, .crashAtCall, .checkpoint, .storm]
            + ErlangProcess.allCases.map(\.fault)))
  }

  /// A classic queue that loses messages under these faults must not count as a documented loss.
  @Test(arguments: ErlangProcess.allCases) func aCrashInsideANode(process: ErlangProcess) {
    let kind = process.fault
    #expect(!kind.disturbsClassicQueues && !kind.interruptsNode && !kind.maySplitCluster)
    #expect(kind.mayStopQueues == (process != .channel))
  }

  @Test func traitsOfData() {
    #expect(kinds(\.erasesData) == [.wipe, .corruptFile, .replaceNode])
    #expect(kinds(\.leavesBlankNode) == [.wipe, .corruptFile])
    #expect(kinds(\.damagesDisk) == [.wipe, .corruptFile, .diskFull, .diskError])
    #expect(
      kinds(\.removesReplica) == [.wipe, .corruptFile, .replaceNode, .removeMember, .killForever])
  }

  @Test func traitsOfConnections() {
    let partitions: Set<FaultKind> = [
      .isolate, .bridge, .ring, .oneWay, .oneWayStream, .cutLink, .resetLinks, .pause,
    ]
    #expect(kinds(\.disconnectsPeers) == partitions)
    #expect(
      kinds(\.maySplitCluster)
        == partitions.union([
          .slowLinks, .slowDisk, .diskFull, .diskError, .wipe, .corruptFile, .replaceNode,
        ]))
    #expect(
      kinds { $0.has(.resemblesPartition) } == [.killHost, .killForever, .powerLoss, .resume])
    #expect(kinds(\.needsOnlyClientLinks) == [.cutClients, .resetClients, .heal])
    let requests: Set<FaultKind> = [
      .setMirroring, .synchronise, .transferLeader, .memoryAlarm, .diskAlarm, .addMember, .revive,
      .enableFeatureFlags, .checkpoint,
    ]
    #expect(kinds { $0.has(.administrative) } == requests)
  }
}
