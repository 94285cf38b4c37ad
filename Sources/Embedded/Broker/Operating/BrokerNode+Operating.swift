import AMQPServer
import Raft

/// Handles the requests of operators.
///
/// An added member joins as a non-voter and votes once it has caught up. A removal waits while the
/// rest would have no reachable majority. A wiped node replaces its old member in every group,
/// which needs a majority without it. A drained node hands over its quorum queues, but stays the
/// master of mirrored ones.
extension BrokerNode {
  mutating func handleOperatorRequest(_ request: OperatorRequest, _ control: ControlNumber) {
    let reply: ControlAnswer?
    switch request {
    case .setMember(let node, let queues, let isMember):
      reply = setMember(node, of: queues, isMember: isMember, control)
    case .forgetNode(let node): reply = forget(node, control)
    case .voters(let queue): reply = committedVoters(of: queue)
    case .setDrained(let drained):
      setDrained(drained)
      reply = .done
    case .setAlarm(let alarm, let isRaised):
      setAlarm(alarm, isRaised: isRaised)
      reply = .done
    case .status:
      reply = .operatorStatus(
        OperatorStatus(
          members: metadata.catalogue.nodes.filter { !$0.isForgotten }.map(\.name),
          isDrained: isDrained, acceptsClients: acceptsClients,
          alarms: Shortage.allCases.filter { alarms.isRaised($0) }))
    }
    if let reply { output.append(.answer(control, reply)) }
  }

  // MARK: - Membership

  private static let notReady = ControlAnswer.refused("the node's metadata is not current yet")

  /// Returns the refusal, or nil if the answer follows once the change is committed.
  private mutating func setMember(
    _ name: String, of queues: [String], isMember: Bool, _ control: ControlNumber
  ) -> ControlAnswer? {
    guard metadata.isReady else { return Self.notReady }
    guard let node = metadata.catalogue.node(named: name) else {
      return .refused("there is no node '\(name)'")
    }
    if isMember, !isUp(node) { return .refused("node '\(name)' is not running") }
    var ids: [UInt32] = []
    for queueName in queues {
      guard let queue = metadata.catalogue.queue(named: queueName), queue.type == .quorum else {
        return .refused("there is no quorum queue '\(queueName)'")
      }
      if !isMember, queue.nodes == [node] {
        return .refused("'\(name)' has the last member of queue '\(queueName)'")
      }
      ids.append(queue.id)
    }
    change(.setMember(node: node, queues: ids, isMember: isMember), then: .controlled(control))
    return nil
  }

  /// Returns the refusal, or nil if the answer follows once the change is committed.
  private mutating func forget(_ name: String, _ control: ControlNumber) -> ControlAnswer? {
    guard metadata.isReady else { return Self.notReady }
    guard let node = metadata.catalogue.node(named: name) else {
      return .refused("there is no node '\(name)'")
    }
    if isUp(node) { return .refused("node '\(name)' is running: stop it first") }
    change(.forgetNode(node), then: .controlled(control))
    return nil
  }

  /// A voter whose disk has been replaced is not listed: it will never vote again.
  private func committedVoters(of name: String) -> ControlAnswer {
    guard let id = metadata.catalogue.queue(named: name)?.id,
      let place = hosted.replicas.place(of: id), hosted.replicas[place].office != nil
    else { return .refused("this node does not lead a quorum queue '\(name)'") }
    let voters = hosted.replicas[place].raft.committedMembership.voters
    let nodes = metadata.catalogue.nodes.filter { voters.contains(MemberID($0.replica)) }
    return .voters(nodes.map(\.name))
  }

  // MARK: - Maintenance mode

  private mutating func setDrained(_ drained: Bool) {
    guard drained != isDrained else { return }
    isDrained = drained
    log(.info, drained ? "entering maintenance mode" : "leaving maintenance mode")
    postToAll(.drained(drained))
    guard drained else { return }
    tellClients(.closed(.forced("Node was put into maintenance mode")))
    transferLeadersAway()
  }

  /// Hands each quorum queue that is led here to the most up-to-date voter that is in service.
  mutating func transferLeadersAway() {
    for id in led {
      guard let place = hosted.replicas.place(of: id) else { continue }
      let voters = hosted.replicas[place].raft.membership.voters
      var best: (node: UInt32, index: LogIndex)?
      for (member, index) in hosted.replicas[place].raft.progress where voters.contains(member) {
        guard let heir = node(of: member), heir != number, !peers[Int(heir)].isDrained else {
          continue
        }
        if let best, best.index >= index { continue }
        best = (heir, index)
      }
      if let best { handOver(id, to: best.node) }
    }
  }

  // MARK: - Alarms

  private mutating func setAlarm(_ alarm: Shortage, isRaised: Bool) {
    guard alarms.forced.contains(alarm) != isRaised else { return }
    alarms.forced.formSymmetricDifference([alarm])
    if isRaised, alarm == .memory { transitions.record(.memoryAlarm) }
    log(
      isRaised ? .warning : .info,
      "an operator has \(isRaised ? "raised" : "withdrawn") the alarm '\(alarm.words)'")
    reviewAlarm()
  }
}
