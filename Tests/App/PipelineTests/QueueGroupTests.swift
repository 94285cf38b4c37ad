import Planning
import CanonicalJSON
import Environment
import Harness
import Operations
import Scenarios
import Testing
import Workloads
import YAMLDocuments

struct QueueGroupTests {
  private static let groups = """
      - {types: [classic, quorum], workload: queue, queue-args: {max-length: 50}}
      - {types: quorum, workload: dead-letter, leader: n2, traffic: {resend: true}}
      - {types: [mirrored], workload: fan-out, mirroring: {replicas: 2}}
      - {id: 7, types: quorum, queues: 2, workload: {name: requeue, set: {prefetch: 3}}}
    """

  private static func options(_ groups: String, keys: String = "") throws -> PlanOptions {
    let yaml = "name: mixed\nsummary: Groups.\nsteps: []\ngroups:\n\(groups)\n\(keys)"
    return try PlanOptions(Scenario(yaml: yaml, file: "mixed.yaml"))
  }

  @Test func eachGroupKeepsItsSettings() throws {
    let options = try Self.options(Self.groups)
    try options.checkFit()
    let plan = options.plan()
    #expect(plan.groups.map(\.id) == [0, 1, 2, 7])
    #expect(plan.queues.map(\.id.rawValue) == Array(0..<UInt32(plan.queues.count)))
    #expect(plan.queues[0].name == "stoat.mixed.plain")
    #expect(plan.queues[0].options.arguments["x-max-length"] == .integer(50))
    #expect(plan.queues[2].name == "stoat.mixed.g1.quorum")
    #expect(plan.queues[2].options.deadLetters == QueueID(3))
    #expect(plan.queues[2].options.arguments.isEmpty)
    #expect(plan.group(of: QueueID(3)).leader == NodeID(2))
    #expect(plan.queues[5].options.fanOut == QueueID(4))
    #expect(plan.queues[4].mirroring.replicas == 2)
    #expect(plan.queueAllowances.filter(\.resendsUnconfirmed).map(\.queue.rawValue) == [2, 3])
    #expect(plan.groups[3].summary == "workload requeue, prefetch 3")
    for queue in plan.queues {
      #expect(GroupPlan.id(inQueueName: queue.name) == plan.group(of: queue.id).id)
    }
    #expect(try TestPlan(running: plan.canonicalText, file: "plan.json") == plan)
    #expect(options.controlPlan().groups.map(\.queues) == plan.groups.map(\.queues))
  }

  @Test func clientsAreDenseAndIndependentOfOtherGroups() throws {
    let all = try #require(try Self.options(Self.groups).plan().clients)
    #expect(all.map(\.description.id.rawValue) == Array(0..<UInt32(all.count)))
    let last = try #require(Self.groups.split(separator: "\n").last)
    let alone = try #require(try Self.options(String(last)).plan().clients)
    #expect(all.suffix(alone.count).map(Self.choices) == alone.map(Self.choices))
  }

  /// The first things that a client does.
  private static func choices(of client: ClientPlan) -> [String] {
    switch client.behaviour {
    case .consume(let consumption):
      return (0..<UInt64(50)).map {
        "\(consumption.answers.choice(of: client.description.id, number: $0))"
      }
    case .publish(var generator):
      let now = Instant.zero + .seconds(3_600)
      let situation = Situation(now: now, loadBegan: .zero, outstanding: 0, isOpen: true)
      return (0..<50).map { _ in "\(generator.next(in: situation))" }
    }
  }

  @Test func optionsOverrideGroups() throws {
    var options = try Self.options(Self.groups, keys: "queue-args: {max-length: 70}")
    #expect(options.plan().queues[0].options.arguments["x-max-length"] == .integer(50))
    #expect(options.plan().queues[2].options.arguments["x-max-length"] == .integer(70))
    var given = ConfigurationChoice()
    given.queueArguments = [ConfigurationChoice.Entry("max-length=90")]
    try options.configure(given)
    options.set(WorkloadSettings.Entry("prefetch", 9))
    options.kinds = [.quorum]
    let plan = options.plan()
    #expect(plan.groups.map(\.id) == [0, 1, 7])
    #expect(plan.queues.allSatisfy { $0.kind == .quorum })
    #expect(plan.queues[0].options.arguments["x-max-length"] == .integer(90))
    #expect(plan.groups.map { $0.workload.settings["prefetch"] } == [9, 9, 9])
  }

  @Test(arguments: [
    ("  - {types: steam}", "", "scenario.groups[0].types"),
    ("  - {leader: n4}", "", "scenario.groups[0].leader"),
    ("  - {id: 1}\n  - {types: quorum}", "", "scenario.groups[1]"),
    ("  - {}\n  - {workload: quue}", "", "scenario.groups[1].workload.name"),
    ("  - {leader: n2, mirroring: {nodes: [n1]}}", "", "scenario.groups[0]"),
    ("  - {}", "workload: lock", "scenario.workload"),
  ])
  func badGroupsAreLocated(groups: String, keys: String, path: String) {
    let error = #expect(throws: DocumentError.self) { try Self.options(groups, keys: keys) }
    #expect(error?.path == path)
    #expect(error?.line != nil)
  }
}
