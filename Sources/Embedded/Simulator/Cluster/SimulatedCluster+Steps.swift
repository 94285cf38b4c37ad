import Broker
import Operations
import Raft

extension SimulatedCluster {
  /// Checks the steps that a node's Raft members and queues took in its last turn.
  func checkSteps(of host: SimulatedNode) {
    guard settings.checksSteps || settings.observer != nil, let process = host.process else {
      return
    }
    for step in process.node.takeObservedSteps() {
      settings.observer?(step)
      guard settings.checksSteps else { continue }
      do throws(Breach) {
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
