import Harness
import Operations
import Testing

@Suite struct DropPolicyTests {
  private func policy(
    _ kind: QueueKind, arguments: QueueSettings = [:], policy: QueueSettings = [:],
    operatorPolicy: QueueSettings = [:]
  ) -> DropPolicy {
    var queue = QueuePlan(
      id: QueueID(0), name: "q", kind: kind,
      mirroring: Mirroring(replicas: 0, syncMode: .automatic, promoteOnFailure: .always),
      groupSize: 0, required: [])
    queue.options.arguments = arguments
    queue.policy = policy
    queue.operatorPolicy = operatorPolicy
    return queue.dropPolicy
  }

  @Test func theLowestLimitApplies() {
    let found = policy(
      .plain, arguments: ["x-message-ttl": .integer(500), "x-max-length": .integer(9)],
      policy: ["message-ttl": .integer(900), "max-length": .integer(7)],
      operatorPolicy: ["max-length": .integer(8), "max-length-bytes": .integer(0)])
    #expect(found == DropPolicy(messageTTL: .milliseconds(500), maxLength: 7, maxLengthBytes: 0))
  }

  @Test(
    arguments: [
      (.quorum, 3, 3), (.quorum, -1, nil), (.quorum, 1_000_000_000, nil), (.plain, 3, nil),
    ] as [(QueueKind, Int64, Int?)])
  func onlyQuorumQueuesHaveADeliveryLimit(kind: QueueKind, given: Int64, limit: Int?) {
    #expect(policy(kind, policy: ["delivery-limit": .integer(given)]).deliveryLimit == limit)
  }

  @Test(arguments: [
    (QueueKind.plain, "drop-head", "reject-publish", true),
    (.quorum, "drop-head", "reject-publish", false),
    (.mirrored, "reject-publish-dlx", "drop-head", false),
    (.quorum, "reject-publish", "reject-publish-dlx", true),
  ])
  func overflowFollowsTheQueueType(kind: QueueKind, argument: String, key: String, drops: Bool) {
    let found = policy(
      kind, arguments: ["x-overflow": .string(argument)],
      policy: ["overflow": .string(key), "max-length": .integer(1)])
    #expect(found.canDrop == drops)
    #expect(found.rejectsPublishes == !drops)
  }
}
