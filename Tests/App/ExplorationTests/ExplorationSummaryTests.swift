import Capabilities
import Coverage
import Planning
import CanonicalJSON
import Generation
import Harness
import Judging
import Operations
import Testing
import Workloads

@testable import Diagnosis
@testable import Exploration

/// How a summary lists the situations that no run reported.
@Suite struct ExplorationSummaryTests {
  private static let snapshots = ["snapshot-taken", "snapshot-installed"]
  private static let cases: [(SystemSpec.Broker, [String])] = [
    (.rabbitmq, snapshots), (.embedded, ["election", "election-won"] + snapshots),
    (.simulated, []), (.attached, []),
  ]

  private func makeSummary(on broker: SystemSpec.Broker) -> ExplorationSummary {
    let target = GenerationTarget(
      profile: .simulator, kinds: [.quorum], workloads: WorkloadCatalogue.fixed)
    return ExplorationSummary(
      settings: SearchSettings(system: SystemSpec(broker), target: target), directory: "explore",
      ending: .runs, time: SearchTime(), tally: SearchTally(), findings: [], keptRuns: [],
      corpusFile: nil)
  }

  @Test(arguments: cases)
  func unobservableSituationsAreNotCalledUnreached(broker: SystemSpec.Broker, names: [String]) {
    let summary = makeSummary(on: broker)
    let unreached = summary.unreached.map(\.situation.name)
    #expect(summary.unmeasured.map(\.situation.name) == names)
    #expect(unreached.filter { names.contains($0) } == [])
    #expect(unreached.contains("snapshot-taken") == (broker == .simulated))
    #expect(summary.terminalText.contains("Not measured") == !names.isEmpty)
  }

  @Test func aSearchWithoutRunsOpensWithTheReason() {
    var summary = makeSummary(on: .embedded)
    summary.ending = .budget
    #expect(
      summary.terminalText.hasPrefix("No run fitted")
        && !summary.terminalText.contains("Never reached"))
  }

  @Test func theReportsListRabbitMQSnapshotsAsNotMeasured() throws {
    let summary = makeSummary(on: .rabbitmq)
    #expect(summary.terminalText.contains("Not measured: a replica took a snapshot; a follower"))
    let sections = summary.markdown.split(separator: "## Not measured")
    try #require(sections.count == 2)
    #expect(sections[0].contains("`memory-alarm`") && !sections[0].contains("`snapshot-taken`"))
    #expect(sections[1].contains("- `snapshot-taken`: a replica took a snapshot"))
    let json = String(decoding: summary.json.bytes(), as: UTF8.self)
    #expect(json.contains(#""not_measured":["snapshot-taken","snapshot-installed"]"#))
  }
}
