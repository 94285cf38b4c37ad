import Execution
import Planning
import CanonicalJSON
import Environment
import Harness
import Operations
import Scenarios
import TestNeeds
import TestSupport
import Testing
import Workloads

struct ScenarioDraftTests {
  /// The plan of the draft's file, which must equal that of the draft.
  private static func replan(_ draft: ScenarioDraft, seed: UInt64) throws -> TestPlan {
    var options = try PlanOptions(Scenario(yaml: draft.yaml, file: "draft.yaml"))
    try options.configure()
    options.seed = seed
    let plan = options.plan()
    #expect(try draft.plan(seed: seed) == plan)
    return plan
  }

  private static func expectRecovery(of plan: TestPlan) throws {
    let again = try replan(ScenarioDraft(plan: plan), seed: plan.seed)
    #expect(again.schedule.steps == plan.schedule.steps)
    #expect(again.cluster.nodes == plan.cluster.nodes)
    #expect(again.queues.map(\.kind) == plan.queues.map(\.kind))
    #expect(again.queues.map(\.options) == plan.queues.map(\.options))
    #expect(again.clients?.map(\.description) == plan.clients?.map(\.description))
    #expect(again.resolvedSimulator == plan.resolvedSimulator)
  }

  @Test(.needs(.time), arguments: ScenarioLibrary.all.map(\.name))
  func libraryPlansAreRecovered(name: String) throws {
    var options = try PlanOptions(try #require(ScenarioLibrary.named(name)))
    options.seed = 7
    let plan = options.plan()
    try Self.expectRecovery(of: plan)
    let again = try ScenarioDraft(plan: plan).plan(seed: 7)
    #expect(again.workload == plan.workload)
    #expect(again.queues.map(\.name) == plan.queues.map(\.name))
    #expect(again.queues.map(\.requirements) == plan.queues.map(\.requirements))
    #expect(again.load == plan.load)
  }

  @Test(arguments: ["4bac84a/embedded", "4bac84a/rabbitmq-loss", "b15e2c6/rabbitmq-loss"])
  func releasedPlansAreRecovered(run: String) throws {
    let text = try ProjectFiles.text("Tests/Fixtures/\(run)/plan.json")
    try Self.expectRecovery(of: TestPlan(running: text, file: run))
  }

  @Test func everyStepIsRecovered() throws {
    try Self.expectRecovery(of: TestPlan(running: StoredPlan.text, file: "plan.json"))
  }

  @Test(arguments: UInt64(1)...10)
  func drawnPlansAreRecovered(seed: UInt64) throws {
    try Self.expectRecovery(of: PlanOptions().simulatedPlan(seed: seed, drawsFaults: true))
  }

  @Test func comparedPoliciesBecomeGroups() throws {
    var options = PlanOptions()
    options.comparePolicies()
    let plan = options.plan()
    let again = try Self.replan(ScenarioDraft(plan: plan), seed: plan.seed)
    let policies = [plan, again].map { $0.queues.filter { $0.kind == .mirrored }.map(\.mirroring) }
    #expect(policies[0] == policies[1])
  }

  @Test(arguments: ["A draft.", "true", "12", "a: b # c", "\"q\" \\ *a *b ? {x}, é", "- x"])
  func fileGivesTheSameDraft(summary: String) throws {
    var first = QueueGroup(id: 3, kinds: [.quorum, .plain])
    first.workload = "requeue"
    first.parameters = [.init("hold-ns", 1_500_000), .init("prefetch", 2)]
    first.arguments = ["x-max-length": .integer(10), "x-overflow": .string("reject-publish")]
    first.traffic.consumers = 5
    first.traffic.bursts = Bursts()
    first.leader = NodeID(2)
    first.groupSize = 3
    var second = QueueGroup(id: 1, kinds: [.mirrored])
    second.mirroring = Mirroring(replicas: 2, syncMode: .manual, promoteOnFailure: .always)
    second.minimumConfirmed = 5
    var draft = ScenarioDraft(
      name: "mine", summary: summary, groups: [first, second], load: .seconds(30))
    draft.nodes = 5
    draft.rabbitmqConf = ["raft.wal_max_size_bytes = 1000000"]
    draft.simulator = .generated
    draft.claimsLiveness = true
    draft.requirements = [RequirementChange(kind: .plain, guarantee: .prefetch, isRequired: false)]
    draft.steps = [
      FaultStep(id: FaultID(0), at: .milliseconds(1_250), fault: .kill(.leader(.quorum))),
      FaultStep(
        id: FaultID(1),
        trigger: .on(.milestone(.electionWon), delay: .milliseconds(5), bound: .seconds(20)),
        fault: .pause(.trigger), isOptional: true, armedFrom: .step(FaultID(0))),
    ]
    try draft.check()
    #expect(try ScenarioDraft(yaml: draft.yaml, file: "mine.yaml") == draft)
    try Self.expectRecovery(of: Self.replan(draft, seed: 3))
  }
}
