import Harness
import Scenarios
import TestSupport
import Testing

@testable import Planning
@testable import Program

/// Limits that depend on several settings, and who is blamed for exceeding them.
@Suite struct PlanLimitTests {
  private func options(head: String = "", steps: String = "[]") throws -> PlanOptions {
    let text = "name: mine\nsummary: A test.\n\(head)\nsteps: \(steps)\n"
    return try PlanOptions(Scenario(yaml: text, file: "mine.yaml"))
  }

  /// The default plan has nine publishers.
  @Test(arguments: [0, 9_000, 30_000_000] as [Int64])
  func unpacedAndModerateRatesAreAccepted(interval: Int64) {
    var options = PlanOptions()
    options.set(WorkloadSettings.Entry("publish-interval-ns", interval))
    #expect(WorkloadProblem.first(in: options.plan()) == nil)
  }

  @Test(arguments: ScenarioLibrary.all) func theLibraryIsWithinThem(scenario: Scenario) throws {
    #expect(WorkloadProblem.first(in: try PlanOptions(scenario).plan()) == nil)
  }

  private static let excesses: [(String, Int64, String)] = [
    ("publish-interval-ns", 20, "450,000,000 messages per second"),
    ("publish-interval-ns", 8_999, "at least 9us"),
    ("payload-min-bytes", 5_000, "payload-max-bytes (1024)"),
    ("payload-max-bytes", 32, "payload-min-bytes (64)"),
  ]

  @Test(arguments: excesses)
  func aFileIsBadDataAndAnOptionIsBadUsage(name: String, value: Int64, part: String) throws {
    let fromFile = try options(head: "workload: {name: queue, set: {\(name): \(value)}}")
    let data = try #require(throws: CommandFailure.self) { try fromFile.checkFit() }
    #expect(data.status == 65)
    #expect(data.message.hasPrefix("mine.yaml:3: ") && data.message.contains(part))
    var fromOption = try options()
    fromOption.set(WorkloadSettings.Entry(name, value))
    let changed = fromOption
    let usage = try #require(throws: CommandFailure.self) { try changed.checkFit() }
    #expect(usage.status == 64)
    #expect(usage.message.contains(part))
  }

  @Test func anOptionMayCompleteTheScenario() throws {
    var completed = try options(head: "workload: {name: queue, set: {payload-min: 5000}}")
    completed.set(WorkloadSettings.Entry("payload-max-bytes", 8_000))
    #expect(WorkloadProblem.first(in: completed.plan()) == nil)
  }

  @Test func moreClientsThanCheckersAcceptAreRefused() throws {
    let set = "{consumers-per-node: 32, getters-per-node: 32}"
    let many = try options(head: "nodes: 9\nqueues: 40\nworkload: {name: queue, set: \(set)}")
    #expect(WorkloadProblem.first(in: many.plan())?.description.contains("70,200 clients") == true)
  }

  @Test func aStoredPlanOpensWhateverItsRateButIsNotRun() throws {
    var options = PlanOptions()
    options.set(WorkloadSettings.Entry("publish-interval-ns", 20))
    let plan = options.plan()
    #expect(try TestPlan(parsing: plan.canonicalText) == plan)
    let scratch = try ScratchDirectory()
    let file = try scratch.write("plan.json", plan.canonicalText)
    #expect(throws: CommandFailure.self) { try PlanFile.read(file) }
  }

  @Test func theLongestLoadThatIsNamedFits() throws {
    var options = PlanOptions()
    options.load = .seconds(8_000 * 3_600)
    let tooLong = options
    let refusal = try #require(throws: RunTooLong.self) { try tooLong.checkFit() }
    let longest = try #require(refusal.longestLoad)
    options.load = longest
    try options.checkFit()
    options.load = longest + .seconds(3_600)
    let longer = options
    #expect(throws: RunTooLong.self) { try longer.checkFit() }
  }

  @Test func theNodesOfAListMayBeStartedOneByOne() throws {
    let steps = "{at: 1s, fault: kill, target: [n1, n2]}, {at: 2s, fault: start, target: n1}"
    let half = ScheduleDoubts(try options(steps: "[\(steps)]").plan()).sentences
    #expect(half.count == 1)
    let both = try options(steps: "[\(steps), {at: 3s, fault: start, target: n2}]")
    #expect(ScheduleDoubts(both.plan()).sentences.isEmpty)
  }

  @Test(arguments: ["delay: 61s", "bytes-per-second: 999", "stall-every: 2h, stall-for: 1s"])
  func conditionsBeyondTheProxiesAreAnnounced(conditions: String) throws {
    let slow = "{at: 1s, fault: slow-links, target: n1, conditions: {\(conditions)}}"
    let plan = try options(steps: "[\(slow), {at: 2s, fault: heal}]").plan()
    #expect(ScheduleDoubts(plan).sentences.count == 1)
  }
}
