import PromptDeliveryKit
import StoatKit
import Testing

@Suite struct BurstWorkloadTests {
  private func clients(burst: Int64) -> [ClientPlan] {
    var settings = WorkloadSettings(defaultsOf: BurstWorkload.parameters)
    settings["burst-messages"] = burst
    let queue = QueueDescription(id: QueueID(0), name: "jobs", kind: .quorum)
    return BurstWorkload(seed: 1, parameters: settings)
      .clients(nodes: [NodeID(1), NodeID(2)], queues: [queue])
  }

  @Test func eachNodeHasAPublisherAndAConsumer() {
    let found = clients(burst: 1).map { "\($0.description.role) on \($0.description.node)" }
    #expect(found == ["publisher on n1", "consumer on n1", "publisher on n2", "consumer on n2"])
  }

  @Test(arguments: [1, 30])
  func aPublisherWaitsAfterEachBurst(size: Int) {
    guard case .publish(var generator) = clients(burst: Int64(size))[0].behaviour else {
      Issue.record("the first client does not publish")
      return
    }
    var situation = Situation(now: .zero, loadBegan: .zero, outstanding: 0, isOpen: true)
    for _ in 0..<2 {
      var steps: [Step] = []
      for _ in 0...size { steps.append(generator.next(in: situation)) }
      situation.now = situation.now + Duration.seconds(3)
      #expect(steps.firstIndex(of: Step.wait(until: situation.now)) == size)
    }
  }
}
