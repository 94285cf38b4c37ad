import Harness
import Operations
import Testing

@Suite struct RequeuePolicyTests {
  @Test(arguments: [
    ("rabbitmq 3.8.9", RequeuePolicy.front), ("rabbitmq 3.9.29", .front),
    ("rabbitmq 3.10.0", .back), ("RabbitMQ 3.13.7", .back), ("rabbitmq 4.0.0-rc.1", .front),
    ("rabbitmq 4.10.1", .front), ("rabbitmq", .back), ("stoat-node 0.1.0", .back),
  ])
  func quorumQueuesRequeueToTheBackOnlyInSomeVersions(system: String, policy: RequeuePolicy) {
    #expect(RequeuePolicy.declared(by: .quorum, of: system) == policy)
    #expect(RequeuePolicy.declared(by: .quorum, of: system, hasDeliveryLimit: true) == .front)
    #expect(RequeuePolicy.declared(by: .mirrored, of: system, hasDeliveryLimit: true) == .original)
  }
}
