import CanonicalJSON
import Environment
import Harness
@testable import Judging
import Operations
import TestSupport
import Testing

@testable import Report

/// The first screen and the table of queues of an assessment's page.
@Suite struct AssessmentOverviewTests {
  private typealias Sample = AssessmentReportTests

  private static func group(
    _ id: Int, _ names: [String], type: String = "mirrored", concern: String? = nil,
    untested: String? = nil
  ) -> JSONValue {
    let concerns: [JSONValue] = [concern].compactMap(\.self).map {
      ["severity": .string($0), "key": "some-key", "text": "Why.", "source": .null]
    }
    let members: JSONValue = [
      "vhost": "shop", "policy": .null, "operator_policy": .null, "effective_policy": [:],
      "names": .texts(names),
    ]
    let readiness = ["blocker": "blocked", "change": "needs-changes"][concern ?? ""]
    return [
      "id": .count(id), "queues": .count(names.count), "type": .string(type), "replicated": true,
      "migration": .string(type == "quorum" ? "not-needed" : readiness ?? "unchanged"),
      "settings": [:], "concerns": .array(concerns), "members": [members],
      "untested_because": untested.map(JSONValue.string) ?? .null,
    ]
  }

  /// Group 1 runs, and also stands for group 2.
  private static func assessment(quorum: Judgement = .held, first: [String] = ["a", "<b>b</b>"])
    throws -> Assessment
  {
    var result = Sample.result("a", mirrored: .violated, quorum: quorum)
    for (index, queue) in result.run.queues.enumerated() {
      result.run.queues[index].description.name = "stoat.a.g1.\(queue.kind.rawValue)"
    }
    var assessment = Sample.assessment([Sample.scenario([result])])
    assessment.scenarios[1].testsGroups = true
    let installation: JSONValue = [
      "queues": .count(first.count + 5), "rabbitmq_version": "3.13.7", "target_version": "4.2.5",
      "groups": [
        group(1, first), group(2, ["c"]), group(3, ["d"], untested: "it is small"),
        group(4, ["e"], concern: "change"), group(5, ["f"], concern: "blocker"),
        group(6, ["g"], type: "quorum"),
      ],
    ]
    assessment.migration = try AssessedMigration(
      JSONReader(["warnings": [], "proposal": .null, "installation": installation], path: ""))
    assessment.migration.sharedTests = [
      SharedTest(tested: 1, others: [2], values: ["message-ttl": .integer(600)])
    ]
    assessment.migration.rehearsal = "stoat rehearse --definitions d.json"
    return assessment
  }

  @Test(arguments: [(Judgement.held, [3, 0, 1, 1, 1, 1]), (.violated, [0, 3, 1, 1, 1, 1])])
  func eachQueueHasOneAction(quorum: Judgement, counts: [Int]) throws {
    let actions = try #require(QueueActions(Self.assessment(quorum: quorum)))
    #expect(QueueActions.Action.allCases.map(actions.count) == counts)
    #expect(actions.total == 7 && actions.tested == 3)
  }

  @Test func theRehearsalGetsExactlyTheQueuesThatCanMove() throws {
    let selection = try Self.assessment(first: ["a", "b"]).rehearsalSelection
    #expect(selection == ["--queue", "a@shop", "--queue", "b@shop", "--queue", "c@shop"])
    let many = try Self.assessment(first: (0..<20).map { "q\($0)" })
    #expect(many.rehearsalSelection == ["--group", "1,2"])
  }

  @Test func theTableNamesEachQueueAndTheTestedLimit() throws {
    let page = try Sample.page(Self.assessment())
    let cells = page.all("td").map(\.text)
    #expect(cells.filter { $0.hasSuffix("@shop") }.count == 7)
    #expect(cells.contains("<b>b</b>@shop") && page.all("b").isEmpty)
    #expect(cells.count { $0 == "Yes, with message-ttl=600" } == 3)
    #expect(cells.contains("No: it is small"))
    let header = try #require(page.all("header").first).text
    #expect(header.contains("move 3 of 7 queues") && header.contains("lost 97 confirmed"))
    #expect(page.all("pre").map(\.text) == ["stoat rehearse --definitions d.json"])
    let ids = page.values(of: "id")
    for link in page.values(of: "href") where link.hasPrefix("#") {
      #expect(ids.contains(String(link.dropFirst())), "\(link)")
    }
  }

  @Test func aLongTableCountsTheQueuesThatItOmits() throws {
    let page = try Sample.page(Self.assessment(first: (1...299).map { "q\($0)" }))
    #expect(page.all("td").contains { $0.text.hasPrefix("100 more queues") })
  }

  @Test func theChartAddsLossesByKindOfFaultAndKeepsAnUnknown() {
    let runs = [
      Sample.result("a", mirrored: .violated, faults: ["isolate"]),
      Sample.result("b", mirrored: .violated, faults: ["isolate", "kill"]),
      Sample.result("c", quorum: .unknown("?"), faults: ["kill"]),
    ]
    let chart = BeforeAfterChart(Sample.assessment(runs.map { Sample.scenario([$0]) }))
    #expect(chart.rows.map(\.fault) == [.partition, .restart])
    #expect(chart.rows.map { $0.figures.map { $0?.lost } } == [[194, 0], [0, nil]])
  }

  @Test func theCostIsTheMedianWithoutFaultsAndTheLargestRiseWithThem() throws {
    func timed(_ name: String, _ fault: String, _ milliseconds: [Int]) -> CompareResult {
      var result = Sample.result(name, faults: [fault])
      for (index, time) in milliseconds.map(Duration.milliseconds).enumerated() {
        result.run.queues[index].latency = QueueLatency(
          confirm: LatencyPercentiles(
            count: 500, p50: time / 2, p90: time, p95: time, p99: time, p999: time, max: time),
          endToEnd: nil)
      }
      return result
    }
    let runs = [timed("a", "kill", [9_000, 9_500]), timed("b", "isolate", [5_000, 8_000])]
    var assessment = Sample.assessment(runs.map { Sample.scenario([$0]) })
    assessment.scenarios[0].results = [timed("none", "", [4, 10])]
    let cost = try #require(LatencyCost(assessment))
    #expect(cost.median == .init(before: .milliseconds(2), after: .milliseconds(5)))
    #expect(cost.worst?.fault == .partition && cost.worst?.p99.after == .seconds(8))
    let overload = EnvironmentSetting("processor time used", "990 ‰")
    assessment.scenarios[2].results[0].run.environment.append(overload)
    #expect(LatencyCost(assessment)?.worst?.fault == .restart)
    assessment.scenarios[0].results[0].run.environment.append(overload)
    #expect(LatencyCost(assessment) == nil)
  }

  @Test func aRunCallsItsQueuesByTheNamesOfTheUser() throws {
    let assessment = try Self.assessment()
    var run = assessment.scenarios[1].results[0].run
    let names = try #require(assessment.migration.queueNames(testedAs: 1))
    run.environment.append(.userQueues(names, ofGroup: 1))
    #expect(
      run.queues.map(run.label) == ["a@shop and 2 more (mirrored)", "a@shop and 2 more (quorum)"])
  }
}
