import Harness
import Operations
import SystemControl
import TestSupport
import Testing

@testable import Judging
@testable import Report

struct ChangeListTests {
  private static let changes = [
    SetupChange(.operatorStep, "removed n2"), SetupChange(.erlang, "used Erlang 29"),
  ]

  private var result: CompareResult {
    var result = SampleResult.compare
    result.run.recordedChanges = Self.changes
    return result
  }

  @Test func everyFormatNamesEveryChange() {
    let style = TerminalStyle(colour: false)
    let (report, series) = (RunReport(result), CampaignReport([result]))
    let texts = [
      TerminalSummary(result, style: style).text, report.text(style), report.markdown, report.html,
      JUnitReport([result]).text, series.markdown, series.html, CampaignTable([result]).text,
    ]
    for (place, text) in texts.enumerated() {
      #expect(Self.changes.allSatisfy { text.contains($0.text) }, "format \(place)")
    }
  }

  @Test func theListSurvivesItsFile() throws {
    #expect(try ResultsFile.read(ResultsFile.text(result)).run.changes == Self.changes)
  }

  @Test func theFixtureOfVersion1Opens() throws {
    let folder = "Tests/Fixtures/changes-1/"
    let run = try ResultsFile.read(ProjectFiles.text(folder + "results.json")).run
    #expect(run.recordedChanges?.map(\.kind) == [.witness, .netTick])
    let plan = try TestPlan(parsing: ProjectFiles.text(folder + "plan.json"))
    #expect(plan.cluster.configuration.netTick == .seconds(20))
  }

  @Test func aRunWithoutTheListStillNamesItsNetTick() {
    #expect(SampleResult.faulted.changes.map(\.kind) == [.netTick])
  }

  @Test(
    arguments: [(5, nil, true), (60, nil, false), (20, 20, false), (60, 20, true)]
      as [(Int, Int?, Bool)])
  func theNetTickIsComparedWithTheUsers(tick: Int, configured: Int?, isChanged: Bool) {
    var cluster = SampleResult.cluster
    cluster.netTick = .seconds(tick)
    cluster.configuration.netTick = configured.map { .seconds($0) }
    #expect((SetupChange(netTickOf: cluster) != nil) == isChanged)
  }
}
