import ClientLogic
import Harness
import Operations
import SystemControl
import Testing

@testable import Running

@Suite struct StaleCountTests {
  @Test(
    arguments: [
      (.counted(ready: 0, consumers: 1), true), (.counted(ready: 2, consumers: 1), false),
      (.unknown, false), (nil, false),
    ] as [(PassiveQueueCount?, Bool)])
  func aZeroOfTheManagementAPINeedsOneOverAMQP(count: PassiveQueueCount?, isEmpty: Bool) {
    let queue = QueueDescription(id: QueueID(0), name: "q", kind: .quorum)
    let state = QueueState(name: "q", leader: NodeID(1), replicas: [], ready: 0, unacknowledged: 0)
    var emptiness = Emptiness(queues: [queue], nodes: [NodeID(1)], views: [[state]])
    emptiness.refresh(with: [count], from: NodeID(1))
    #expect(emptiness.isVerified(queue.id) == isEmpty)
  }
}
