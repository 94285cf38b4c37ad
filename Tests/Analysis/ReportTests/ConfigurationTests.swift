import Harness
@testable import Judging
import Operations
import Testing

@testable import Report

/// Reports about several runs pool only runs of one configuration.
struct ConfigurationTests {
  private static func result(
    seed: UInt64 = 1, _ change: (inout RunResult) -> Void = { _ in }
  ) -> CompareResult {
    var run = SampleResult.faulted
    run.identity.seed = seed
    run.identity.directory = "runs/\(seed)"
    change(&run)
    return CompareResult(run: run)
  }

  private static let changes: [(label: String, change: @Sendable (inout RunResult) -> Void)] = [
    ("losing (5 nodes)", { $0.cluster.nodes = 5 }),
    ("losing (partition handling autoheal)", { $0.cluster.partitionHandling = .autoheal }),
    ("losing (rabbitmq 3.13.7)", { $0.identity.systemVersion = "3.13.7" }),
    ("losing (planted M1)", { $0.environment.append(EnvironmentSetting("planted bugs", "M1")) }),
    ("losing (erlang 26.2)", { $0.environment[0].value = "26.2" }),
    ("losing (queues mirrored+quorum)", { $0.queues.remove(at: 0) }),
    ("losing (quorum:prefetch required)", { $0.queues[2].required.append(.prefetch) }),
  ]

  @Test func aLabelNamesWhatDiffersAndNothingIsAddedUp() {
    for (label, change) in Self.changes {
      let summary = CampaignSummary([Self.result(), Self.result(change)])
      #expect(summary.labels.last == label)
      #expect(summary.cohorts.map(\.results.count) == [1, 1], "\(label)")
      #expect(summary.repeatedLosses.isEmpty, "\(label)")
      #expect(summary.claims().comparison.compared.map(\.scenario) == summary.labels)
      let sentences = summary.conclusions + CampaignTable(summary.results).totals.map(\.plainText)
      #expect(sentences.count(where: { $0.contains("97 of 2,030") }) == 4, "\(sentences)")
    }
  }

  @Test func seedsAndMeasurementsAreNoSettings() {
    let other = Self.result(seed: 2) { run in
      run.schedule.steps[0].at = .seconds(6)
      run.environment.append(EnvironmentSetting("addresses", "127.9.x.y"))
    }
    let summary = CampaignSummary([Self.result(), other])
    #expect(summary.labels == ["losing", "losing"])
    #expect(summary.cohorts.map(\.title) == [""])
  }

  @Test func controlsOfDifferentClustersHaveTheirOwnColumns() {
    var larger = SampleResult.compare
    larger.run.cluster.nodes = 5
    larger.control?.cluster.nodes = 5
    let summary = CampaignSummary([SampleResult.compare, larger])
    #expect(
      summary.columns == [
        "no fault (3 nodes)", "losing (3 nodes)", "no fault (5 nodes)", "losing (5 nodes)",
      ])
    #expect(summary.faults == ["losing (3 nodes)", "losing (5 nodes)"])
  }

  @Test(arguments: [
    ("a b/report.html", "a%20b/report.html"), ("javascript:x", "javascript%3Ax"),
    ("../\"><é#?", "../%22%3E%3C%C3%A9%23%3F"),
  ])
  func aLinkIsAPath(path: String, href: String) {
    let page = CampaignReport([Self.result()], links: ["runs/1": path]).html
    #expect(page.contains("<a href=\"\(href)\">runs/1</a>"))
  }

  @Test func junitNamesAreUnique() throws {
    let results = [
      Self.result(), Self.result(), Self.result(seed: 2), Self.result { $0.cluster.nodes = 5 },
    ]
    let suites = try ParsedXML(JUnitReport(results).text).all("testsuite")
    #expect(
      suites.compactMap { $0.attributes["name"] } == [
        "stoat.losing.3-nodes.seed-1", "stoat.losing.3-nodes.seed-1.run-2",
        "stoat.losing.3-nodes.seed-2", "stoat.losing.5-nodes.seed-1",
      ])
    let ofSeries = Self.result(seed: 7) { run in
      run.environment += [
        EnvironmentSetting("series", "run 2 of 2"), EnvironmentSetting("repeat", "2"),
      ]
    }
    #expect(JUnitNames([ofSeries.run], unfinished: []).finished == ["stoat.losing.seed-7.repeat-2"])
  }

  @Test(arguments: [0, 1])
  func everyFormatListsUnfinishedRuns(finished: Int) throws {
    var unfinished = [UnfinishedRun(schedule: "calm", seed: 1, interruptedIn: "runs/cut")]
    for seed in [2, 3, 4, 9] as [UInt64] {
      unfinished.append(
        UnfinishedRun(schedule: "calm", seed: seed, state: .notStarted, reason: "budget"))
    }
    let results = [CompareResult](repeating: Self.result(), count: finished)
    let texts = [
      CampaignTable(results, unfinished: unfinished).text,
      CampaignReport(results, unfinished: unfinished).markdown,
      CampaignReport(results, unfinished: unfinished).html,
    ]
    for text in texts {
      for fact in ["5 of \(5 + finished) runs", "runs/cut", "interrupted", "2..4,9"] {
        #expect(text.contains(fact), "\(fact)")
      }
    }
    let root = try ParsedXML(JUnitReport(results, unfinished: unfinished).text).elements[0]
    #expect(root.attributes["errors"] == "1" && root.attributes["skipped"] == "4")
  }
}
