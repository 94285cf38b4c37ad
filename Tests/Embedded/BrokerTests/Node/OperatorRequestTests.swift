import AMQP
import Broker
import Environment
import Testing

/// Membership changes, maintenance mode and alarms on a cluster with the quorum queue `q`.
@Suite struct OperatorRequestTests {
  /// `q` is led by n1 and holds three messages.
  private func makeCluster(
    arguments: FieldTable = [:]
  ) throws -> (cluster: NodeCluster, client: Int) {
    var cluster = try NodeCluster()
    let client = cluster.addGuest(at: 1)
    let declarer = cluster.addGuest(at: 0)
    cluster.declare("q", isQuorum: true, arguments: arguments, by: declarer)
    cluster.publish(3, to: "q", by: client)
    return (cluster, client)
  }

  /// Sends a request, and gives the cluster five seconds to carry it out.
  private func operate(
    _ request: OperatorRequest, on seat: Int, in cluster: inout NodeCluster
  ) -> ControlAnswer? {
    cluster.seats[seat].answers[1] = nil
    cluster.give(seat, .control(ControlNumber(1), .operate(request)))
    cluster.run(for: .seconds(5))
    return cluster.seats[seat].answers[1]
  }

  private func setMember(
    _ node: String, _ isMember: Bool, in cluster: inout NodeCluster
  ) -> ControlAnswer? {
    operate(.setMember(node: node, queues: ["q"], isMember: isMember), on: 1, in: &cluster)
  }

  private func voters(in cluster: NodeCluster) -> ControlAnswer? {
    cluster.leader(of: "q").flatMap { cluster.control($0, .operate(.voters(queue: "q"))) }
  }

  @Test func aRemovedLeaderCatchesUpWhenItIsAddedAgain() throws {
    var (cluster, client) = try makeCluster()
    #expect(setMember("n1", false, in: &cluster) == .done)
    #expect(voters(in: cluster) == .voters(["n2", "n3"]))
    cluster.publish(2, to: "q", by: client)
    try cluster.restart(0)
    #expect(setMember("n1", true, in: &cluster) == .done)
    #expect(voters(in: cluster) == .voters(["n1", "n2", "n3"]))
    #expect(cluster.depth(of: "q", on: 0) == 5)
  }

  @Test func aQueueGrowsOntoANodeThatNeverHadIt() throws {
    var (cluster, _) = try makeCluster(arguments: ["x-quorum-initial-group-size": 1])
    #expect(setMember("n1", false, in: &cluster) != .done)
    #expect(setMember("n3", true, in: &cluster) == .done)
    #expect(voters(in: cluster) == .voters(["n1", "n3"]))
    #expect(cluster.depth(of: "q", on: 2) == 3)
  }

  @Test func aMemberStaysWhileTheMajorityNeedsIt() throws {
    var (cluster, client) = try makeCluster()
    cluster.kill(2)
    cluster.run(for: .seconds(5))
    #expect(setMember("n2", false, in: &cluster) == .done)
    #expect(voters(in: cluster) == .voters(["n1", "n2", "n3"]))
    cluster.publish(1, to: "q", by: client)
    try cluster.start(2)
    cluster.run(for: .seconds(5))
    #expect(voters(in: cluster) == .voters(["n1", "n3"]))
  }

  @Test func aForgottenNodeIsReplacedByABlankOne() throws {
    var (cluster, _) = try makeCluster()
    #expect(operate(.forgetNode("n3"), on: 0, in: &cluster) != .done)
    cluster.kill(2)
    cluster.run(for: .seconds(5))
    #expect(operate(.forgetNode("n3"), on: 0, in: &cluster) == .done)
    let status = OperatorStatus(
      members: ["n1", "n2"], isDrained: false, acceptsClients: true, alarms: [])
    #expect(cluster.control(0, .operate(.status)) == .operatorStatus(status))
    cluster.wipe(2)
    try cluster.start(2)
    cluster.run(for: .seconds(5))
    #expect(setMember("n3", true, in: &cluster) == .done)
    #expect(voters(in: cluster) == .voters(["n1", "n2", "n3"]))
    #expect(cluster.depth(of: "q", on: 2) == 3)
  }

  @Test func leadersLeaveADrainedNodeForOneInService() throws {
    var (cluster, client) = try makeCluster()
    #expect(operate(.setDrained(true), on: 1, in: &cluster) == .done)
    #expect(!cluster.guests[client].session.isOpen)
    #expect(operate(.setDrained(true), on: 0, in: &cluster) == .done)
    #expect(cluster.leader(of: "q") == 2)
    #expect(operate(.setDrained(false), on: 1, in: &cluster) == .done)
    let next = cluster.addGuest(at: 1)
    cluster.publish(1, to: "q", by: next)
  }

  @Test func anAlarmBlocksThePublishersOfOtherNodes() throws {
    var (cluster, client) = try makeCluster()
    #expect(operate(.setAlarm(.memory, isRaised: true), on: 2, in: &cluster) == .done)
    // Only a connection that publishes during the alarm is blocked.
    #expect(!cluster.hasBlockedPublisher)
    let token = cluster.submit(client, .publish(Publication(routingKey: "q", body: [1])))
    cluster.run(for: .milliseconds(100))
    #expect(cluster.guests[client].events.contains(.blocked(reason: "low on memory")))
    #expect(operate(.setAlarm(.memory, isRaised: false), on: 2, in: &cluster) == .done)
    #expect(cluster.guests[client].events.contains(.unblocked))
    #expect(cluster.guests[client].outcomes[token] == .ok(.confirmed))
    #expect(cluster.seats[2].node?.transitionCounts[.memoryAlarm] == 1)
    cluster.publish(1, to: "q", by: client)
  }
}
