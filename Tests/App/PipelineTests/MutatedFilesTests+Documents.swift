import CanonicalJSON
import Harness
import HistoryFormats
import Operations
import Report
import Scenarios
import Store
import TestNeeds
import TestSupport
import Testing
import Workloads
import YAMLDocuments

@testable import Planning
@testable import RunFiles
@testable import Judging

/// What people write and programs keep beside histories: whatever can be read can also be used.
extension MutatedFilesTests {
  /// A file that is no text.
  private struct NoText: Error {}

  private func text(of path: String) throws -> String {
    guard let text = String(validating: try SmallFile.read(path), as: UTF8.self) else {
      throw NoText()
    }
    return text
  }

  /// The clients of a plan, as a run makes them, and how long it may take.
  private func use(_ plan: TestPlan) throws {
    let workload = try #require(WorkloadCatalogue.named(plan.workload.name))
    _ = workload.init(seed: plan.seed, parameters: plan.workload.settings)
      .clients(nodes: plan.nodes, queues: plan.queueDescriptions)
    _ = try? RunLength([plan]).relayLifetime()
    #expect(try TestPlan(parsing: plan.canonicalText) == plan)
  }

  @Test(.needs(.time, gate: .extended), arguments: WorkloadCatalogue.all.map { $0.name })
  func plans(
    workload: String
  ) throws {
    var options = try PlanOptions(Scenario(yaml: StoredPlan.scenario, file: "every-step"))
    options.use(try #require(WorkloadCatalogue.named(workload)))
    let refused = try expectAnswers(
      "plan-\(workload).json", Array(options.plan().canonicalText.utf8),
      refuses: { $0 is PlanError || $0 is NoText }
    ) { path in try use(TestPlan(running: text(of: path), file: path)) }
    #expect(refused < Int(count))
  }

  /// The plan of a run is changed, and its history is not.
  @Test(.needs(.time, gate: .extended)) func plansOfRuns() throws {
    let run = RandomRun(seed: 1)
    let directory = RunDirectory(existing: scratch.path)
    try SmallFile.replace(directory.history, with: run.history.encoded())
    let refused = try expectAnswers(
      "plan.json", Array(run.plan.canonicalText.utf8), refuses: { $0 is PlanError }
    ) { _ in try show(CheckedHistory(ofDirectory: scratch.path).result) }
    #expect(refused < Int(count))
  }

  @Test(.needs(.time, gate: .extended)) func results() throws {
    let run = RandomRun(seed: 1)
    let directory = RunDirectory(existing: scratch.path)
    try SmallFile.replace(directory.plan, with: Array(run.plan.canonicalText.utf8))
    try SmallFile.replace(directory.history, with: run.history.encoded())
    let result = try CheckedHistory(ofDirectory: scratch.path).result
    let refused = try expectAnswers(
      "results.json", Array(ResultsFile.text(result).utf8),
      refuses: { $0 is JSONError || $0 is NoText }
    ) { path in try show(ResultsFile.read(text(of: path))) }
    #expect(refused < Int(count))
  }

  /// Every report of a result.
  private func show(_ result: CompareResult) throws {
    let texts = [
      RunReport(result).text(TerminalStyle(colour: false, width: 100)),
      RunReport(result).markdown, RunReport(result, traces: nil).html,
      JUnitReport([result]).text, CampaignTable([result]).text, CampaignReport([result]).markdown,
      CampaignReport([result]).html, ResultsFile.text(result),
    ]
    #expect(texts.allSatisfy { !$0.isEmpty })
  }

  @Test(.needs(.time, gate: .extended)) func schedules() throws {
    let refused = try expectAnswers(
      "schedule.yaml", Array(StoredPlan.scenario.utf8),
      refuses: { $0 is DocumentError || $0 is NoText }
    ) { path in
      let scenario = try Scenario(yaml: text(of: path), file: path)
      try use(PlanOptions(scenario).plan())
    }
    #expect(refused < Int(count))
  }
}
