import Broker
import Environment
import Harness
import Operations

/// What must be true of all nodes together is looked at while they run.
extension SimulatedCluster {
  /// How often replicas of a queue are compared while its log goes on.
  private static let comparisonInterval = Duration.seconds(1)

  /// Looks at a node after a step in which its members came to something.
  func lookAtMembers(of host: SimulatedNode) {
    checkSteps(of: host)
    guard let process = host.process, process.node.memberChanges != host.seenChanges else { return }
    host.seenChanges = process.node.memberChanges
    for member in process.ask({ $0.members }) where invariants.isNews(member, of: host.id) {
      let sight = sight(of: member, on: host, withVoters: member.isLeader)
      let news = invariants.look(at: sight)
      if news.isElection { mute(host) }
      guard settings.checksInvariants else { continue }
      if member.isMetadata {
        invariants.noteDeletions { group in process.ask { $0.isDeleted(group) } }
      }
      if news.isCommit {
        checkDisks(of: member.group)
        invariants.lookForRivals(of: sight, among: members(of: member.group, except: host.id))
      }
      if news.isSnapshot { compareSnapshot(of: member.group, on: host) }
      compareContents(of: member, on: host)
    }
    tellBroken()
  }

  /// The running members of a group.
  private func members(of group: UInt32, except excluded: NodeID? = nil) -> [MemberSight] {
    ids.compactMap { node in
      guard node != excluded, let member = host(node).process?.ask({ $0.member(of: group) })
      else { return nil }
      return sight(of: member, on: host(node), withVoters: false)
    }
  }

  private func sight(
    of member: MemberReport, on host: SimulatedNode, withVoters: Bool
  ) -> MemberSight {
    MemberSight(
      group: member.group, node: host.id, member: member.member, term: member.term,
      isLeader: member.isLeader, committed: member.committed, last: member.last,
      lastTerm: member.lastTerm, snapshot: member.snapshot,
      voters: withVoters ? host.process?.ask { $0.voters(of: member.group) } ?? [] : []
    ) { index in
      host.process?.ask { $0.entry(index, of: member.group) }.map {
        EntryMark(term: $0.term, digest: $0.digest)
      }
    }
  }

  /// Compares a replica with others that are at the same index.
  private func compareContents(of member: MemberReport, on host: SimulatedNode) {
    guard executor.now >= nextComparisons[member.group, default: .zero] else { return }
    let peers = invariants.nodes(at: member.committed, in: member.group, among: ids)
    guard peers.count > 1 else { return }
    nextComparisons[member.group] = executor.now + Self.comparisonInterval
    for node in peers {
      if let mark = self.host(node).process?.ask({ $0.contents(of: member.group) }) {
        invariants.compare(mark, on: node)
      }
    }
  }

  /// Compares what a snapshot would bring back with what it stands for.
  private func compareSnapshot(of group: UInt32, on host: SimulatedNode) {
    let marks = host.process?.ask { [$0.contents(of: group), $0.contentsOfSnapshot(of: group)] }
    for case let mark? in marks ?? [] { invariants.compare(mark, on: host.id) }
  }

  private func tellBroken() {
    for (invariant, words) in invariants.takeBroken() where settings.checksInvariants {
      violate(words, against: invariant)
    }
  }

  /// Looks at all nodes, and again a second later; four seconds in a sparse run without mirrors.
  func lookAtAll() {
    guard settings.checksInvariants else { return }
    for group in invariants.groups { invariants.compareLogs(of: members(of: group)) }
    for node in ids { readLogs(of: host(node)) }
    checkHomes()
    tellBroken()
    compareMirrors()
    calm.sample(isCalm: isCalm, at: executor.now)
    let interval = Duration.seconds(settings.isSparse && mirrors == nil ? 4 : 1)
    executor.schedule(at: executor.now + interval) { [self] in lookAtAll() }
  }

  private func checkHomes() {
    var homes: [(id: UInt32, name: String, nodes: [NodeID])] = []
    for node in ids {
      for queue in host(node).process?.ask({ $0.plainQueues }) ?? [] {
        if let place = homes.firstIndex(where: { $0.id == queue.id }) {
          homes[place].nodes.append(node)
        } else {
          homes.append((id: queue.id, name: queue.name, nodes: [node]))
        }
      }
    }
    for (_, name, nodes) in homes {
      if settings.mirroredQueues.contains(where: { $0.name == name }) { continue }
      invariants.checkHomes(of: name, nodes)
    }
  }

  /// Reads what the recovery of a node would if its host lost its power now, and everything that
  /// was not synced.
  func readLogs(of host: SimulatedNode) {
    do throws(JournalDamage) {
      try host.disk.readLogs()
    } catch {
      violate("\(host.id) could not read its journal after a power failure: \(error.description)")
    }
  }

  /// In the very step in which a leader commits, and so before any confirm arrives anywhere.
  private func checkDisks(of group: UInt32) {
    invariants.checkDisks(group) { member, index, term in
      for node in ids {
        let host = host(node)
        if host.disk.logs.member ?? member == member { readLogs(of: host) }
        // A disk that was rolled back has the same member as the lost one.
        if host.disk.logs.member == member, host.disk.logs.holds(index, term: term, of: group) {
          return true
        }
      }
      return lostDisks.contains { $0.member == member && $0.holds(index, term: term, of: group) }
    }
  }
}
