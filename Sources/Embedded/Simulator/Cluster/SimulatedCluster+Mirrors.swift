import Broker
import Environment
import Operations

/// Shows the nodes to the watch of mirrored queues.
extension SimulatedCluster {
  /// Whether both nodes run, and each has a connection to the other.
  func areConnected(_ first: NodeID, _ second: NodeID) -> Bool {
    let (one, other) = (host(first), host(second))
    return one.serves && other.serves && one.peers[Int(second.rawValue)].connection != nil
      && other.peers[Int(first.rawValue)].connection != nil
  }

  /// Whether all nodes are connected to each other, except those that were killed forever.
  var isFullyConnected: Bool {
    let survivors = ids.filter { host($0).isUp || !permanentTargets.contains($0) }
    return survivors.allSatisfy { node in
      survivors.allSatisfy { $0 == node || areConnected(node, $0) }
    }
  }

  /// `input` is nil after a boot.
  func inspectMirrors(of host: SimulatedNode, after input: NodeInput?) {
    guard let mirrors, let process = host.process else { return }
    let now = executor.now
    if case .peerConnected(let name)? = input, let peer = node(named: name) {
      mirrors.setConnected(true, to: peer.id, on: host.id, at: now)
    } else if case .peerLost(let name)? = input, let peer = node(named: name) {
      mirrors.setConnected(false, to: peer.id, on: host.id, at: now)
    } else if case .disk(.synced)? = input, process.ask({ $0.isJournalSynced }) {
      mirrors.noteSynced(host.id, at: now)
    } else if case .control(_, .shutDown)? = input {
      mirrors.failures.record(.shutDown, on: host.id, at: now)
    }
    mirrors.observe(process, on: host.id, at: now)
    reportMirrorViolations()
  }

  /// To be called once a second.
  func compareMirrors() {
    mirrors?.compare(
      at: executor.now, areConnected: { areConnected($0, $1) }, process: { host($0).process })
    reportMirrorViolations()
  }

  /// Runs the checks that need the whole history.
  func concludeMirrors(with history: History) -> LossAttribution {
    guard let mirrors else { return LossAttribution() }
    let isFinished = phase == .done && isFullyConnected
    let attribution = mirrors.conclude(history, isFinished: isFinished, at: executor.now)
    for violation in mirrors.brokenRules + mirrors.takeViolations() { record(violation) }
    return attribution
  }

  private func reportMirrorViolations() {
    for violation in mirrors?.takeViolations() ?? [] {
      violate(violation.words, against: violation.invariant)
    }
  }
}
