import Mirroring
import Environment
import Broker
import Operations
import Raft

extension SimulatedCluster {
  /// Checks the steps that a node's Raft members and queues took in its last turn.
  func checkSteps(of host: SimulatedNode) {
    guard recordsSteps, let process = host.process else { return }
    for step in process.node.takeObservedSteps() {
      settings.observer?(step)
      probe?(.step(step, host), self)
      guard settings.checksSteps else { continue }
      do throws(Breach) {
        try checkStorage(after: step, on: host)
        try stepChecker.check(
          step, on: host.id.rawValue, disk: { self.durableState(of: $0, on: host) },
          losses: { id in self.lostDisks.count(where: { $0.member == id.number }) })
      } catch {
        let name = process.node.groupName(step.group)
        violate(
          "\(name) on \(host.id), \(step.summary): \(error.detail)", against: error.invariant)
        return
      }
    }
    if settings.checksSteps { checkRecovery(of: process, on: host) }
  }

  private func checkStorage(after step: ObservedStep, on host: SimulatedNode) throws(Breach) {
    switch step {
    case .mirrorEvent(let group, .discarded):
      host.discardedQueues.append(group)
      host.nextRecoveryCheck = .zero
    // The next writes may hide what these have left on the disk.
    case .restored, .mirrorEvent: host.nextRecoveryCheck = .zero
    case .confirmed(let group, let numbers, let isMirrored)
    where !host.discardedQueues.contains(group):
      readLogs(of: host)
      for number in numbers where !host.disk.logs.holds(message: number, of: group) {
        throw Breach(
          isMirrored ? .durableMirror : .recoverableState,
          "message \(number) is not on the disk yet")
      }
    default: break
    }
  }

  /// Takes time linear in the node's state, so it runs only every few seconds.
  private func checkRecovery(of process: SimulatedProcess, on host: SimulatedNode) {
    guard executor.now >= host.nextRecoveryCheck, process.ask({ $0.isJournalSynced }) else {
      return
    }
    host.nextRecoveryCheck = executor.now + .seconds(8)
    host.discardedQueues = []
    readLogs(of: host)
    guard let gap = process.ask({ $0.recoveryGap(on: host.disk.logs) }) else { return }
    violate(
      "\(process.node.groupName(gap.group)) on \(host.id) would recover \(gap.detail)",
      against: gap.isMirrored ? .durableMirror : .recoverableState)
  }

  private func durableState(of group: UInt32, on host: SimulatedNode) -> DurableMemberState {
    readLogs(of: host)
    let stored = host.disk.logs.raftState(of: group)
    return DurableMemberState(term: Term(stored.term), vote: stored.vote.map { MemberID($0) }) {
      $0.index.number <= stored.snapshot
        || host.disk.logs.holds($0.index.number, term: $0.term.number, of: group)
    }
  }
}
