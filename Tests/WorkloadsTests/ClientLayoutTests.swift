import Environment
import Harness
import Operations
import Testing
import Workloads

/// The clients that a plan's traffic makes of each workload's own.
@Suite struct ClientLayoutTests {
  private static let names = WorkloadCatalogue.all.map { $0.name }

  private func plan(_ name: String, change: (inout Traffic) -> Void) throws -> TestPlan {
    let workload = try #require(WorkloadCatalogue.named(name))
    let settings = WorkloadSettings(defaultsOf: workload.parameters)
    let queue = QueuePlan(
      id: QueueID(0), name: "q", kind: .quorum,
      mirroring: Mirroring(replicas: 0, syncMode: .automatic, promoteOnFailure: .always),
      groupSize: 0, required: [])
    let second = Duration.seconds(1)
    var plan = TestPlan(
      name: "layout", seed: 1,
      cluster: ClusterPlan(
        nodes: 3, partitionHandling: .ignore, netTick: second, bootDeadline: second),
      leader: NodeID(1), queues: workload.queues([queue], parameters: settings),
      workload: WorkloadPlan(name: name, settings: settings),
      schedule: FaultSchedule(name: "none", steps: []), load: second,
      deadlines: Deadlines(
        open: second, operation: second, confirm: second, recovery: second, drain: second),
      criteria: Criteria(minimumConfirmed: 1, unavailabilityBound: second))
    change(&plan.traffic)
    return plan
  }

  private func layout(_ name: String, change: (inout Traffic) -> Void) throws -> ClientLayout {
    let workload = try #require(WorkloadCatalogue.named(name))
    return try ClientLayout(of: plan(name, change: change), workload: workload)
  }

  private func perNode(_ role: ClientRole, of clients: [ClientPlan], queue: QueueID) -> [Int] {
    let own = clients.map(\.description).filter { $0.role == role && $0.queue == queue }
    return [NodeID(1), NodeID(2), NodeID(3)].map { node in own.filter { $0.node == node }.count }
  }

  @Test(arguments: names, [[1, 0, 0], [11, 11, 10], [11, 11, 11]])
  func consumersAreSpreadOverTheNodes(name: String, expected: [Int]) throws {
    let changed = try plan(name) { $0.consumers = expected.reduce(0, +) }
    let clients = try #require(changed.clients)
    #expect(clients.map(\.description.id.rawValue) == Array(0..<UInt32(clients.count)))
    for queue in changed.queues {
      #expect(perNode(.consumer, of: clients, queue: queue.id) == expected)
    }
  }

  @Test(arguments: names) func onlyTheLockHasAFixedNumberOfProducers(name: String) throws {
    let made = try layout(name) { $0.producers = 7 }
    #expect((made.problem != nil) == (name == "lock"))
    if name != "lock" {
      #expect(perNode(.publisher, of: made.clients, queue: QueueID(0)) == [3, 2, 2])
    }
  }

  @Test func producersDoNotPublishInLockstep() throws {
    let situation = Situation(now: .zero, loadBegan: .zero, outstanding: 0, isOpen: true)
    let made = try layout("queue") { $0.producers = 12 }
    var steps: Set<Step> = []
    for client in made.clients {
      guard case .publish(var generator) = client.behaviour else { continue }
      steps.insert(generator.next(in: situation))
    }
    #expect(steps.count == 12)
  }

  @Test func workersStillShareConnections() throws {
    let made = try layout("tasks") { $0.consumers = 21 }
    let workers = made.clients.filter { $0.description.role == .consumer }
    let connections = Dictionary(grouping: workers) { $0.connectionOwner ?? $0.description.id }
    #expect(connections.values.map(\.count).sorted() == [2, 2, 2, 5, 5, 5])
    for (owner, users) in connections {
      let node = made.clients[Int(owner.rawValue)].description.node
      #expect(users.allSatisfy { $0.description.node == node && $0.description.id >= owner })
    }
  }

  @Test func withoutConsumersEachNodeHasOneForTheDrain() throws {
    let made = try layout("queue") { $0.consumers = 0 }
    let consumers = made.clients.filter { $0.description.role == .consumer }
    #expect(consumers.map(\.consumesOnlyInDrain) == [true, true, true])
  }

  @Test(arguments: names) func automaticAcksNeedConsumersThatOnlyAck(name: String) throws {
    let made = try layout(name) { $0.acknowledgesAutomatically = true }
    #expect((made.problem != nil) == ["requeue", "dead-letter", "lock", "routing"].contains(name))
  }
}
