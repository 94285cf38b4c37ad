import Environment
import Harness
import Judging
import Operations
import Testing

@testable import Stories

/// A classic queue on n1 redelivers a message whose delivery waits on the paused node n2.
@Suite struct PausedConsumerTests {
  enum Variant: CaseIterable {
    case firstDelivery, redelivery
    /// The acked delivery is not flagged, so the queue had not given up an earlier one.
    case ackedUnflagged
    /// The broker answered the late consumer after the ack, and before the delivery.
    case sentAfterAck
    case otherNodePaused
  }

  private func add(_ name: String, _ id: UInt32, on node: UInt32, to story: inout Story) {
    for stage in [FaultStage.began, .proved] {
      let event = FaultEvent(
        fault: FaultID(id), name: name, stage: stage, nodes: [NodeID(node)], detail: "")
      story.add(.fault(event))
    }
  }

  @Test(arguments: Variant.allCases)
  func onlyADeliveryThatCanHaveWaitedIsNoResurrection(variant: Variant) {
    var header = Story.header
    header.queues[0].kind = .plain
    var story = Story(header: header)
    story.add(.broker(BrokerEvent(kind: .leader, node: NodeID(1), queue: QueueID(0))))
    let paused: UInt32 = variant == .otherNodePaused ? 3 : 2
    add("pause", 0, on: paused, to: &story)
    let message = story.publish()
    if variant == .redelivery {
      story.deliver(message)
      story.settle(message, .requeue)
    }
    story.wait(.seconds(6))
    story.deliver(message, redelivered: variant != .ackedUnflagged)
    story.settle(message)
    story.wait(.seconds(2))
    add("resume", 1, on: paused, to: &story)
    if variant == .sentAfterAck { story.consume(3, prefetch: 1) }
    story.deliver(message, to: 3, redelivered: variant != .firstDelivery)
    story.settle(message, by: 3)
    story.wait(.seconds(30))
    story.drained()
    let isLegal = variant == .firstDelivery || variant == .redelivery
    #expect((story.check().judgement(.noResurrection) == .violated) == !isLegal)
  }
}
