import Campaign
import Generation
import Judging
import Operations
import Scenarios
import TestSupport
import Testing
import Workloads

@testable import Exploration

/// Searches of the simulated broker.
@Suite struct ExplorerTests {
  private let scratch: ScratchDirectory

  init() throws {
    scratch = try ScratchDirectory()
  }

  private func settings(_ name: String, runs: Int, bugs: [String] = []) -> SearchSettings {
    var system = SystemSpec(.simulated)
    system.plantedBugs = bugs
    let target = GenerationTarget(
      profile: .simulator, kinds: [.quorum], workloads: WorkloadCatalogue.all)
    var settings = SearchSettings(system: system, target: target)
    settings.runLimit = runs
    settings.runsDirectory = scratch.file(name)
    settings.corpusDirectory = scratch.file(name + "-corpus")
    return settings
  }

  private func corpus(after settings: SearchSettings) async throws -> Corpus {
    let summary = try await Explorer(settings).run()
    #expect(summary.exitCode == 0 && summary.ending == .runs, "\(summary.terminalText)")
    return try CorpusFile.read(try #require(summary.corpusFile))
  }

  /// Mutations begin after the first 64 runs.
  @Test func theResultDoesNotDependOnTheNumberOfJobs() async throws {
    var parallel = settings("parallel", runs: 80)
    parallel.jobs = 3
    let first = try await corpus(after: settings("serial", runs: 80))
    #expect(first.entries.contains { $0.uses > 0 })
    #expect(try await corpus(after: parallel) == first)
    #expect(Paths.readableEntries(of: parallel.runsDirectory) == ["explore"])
  }

  @Test func aSearchResumesFromItsCorpus() async throws {
    let first = try await corpus(after: settings("runs", runs: 3))
    let second = try await corpus(after: settings("runs", runs: 3))
    #expect([first.runs, second.runs] == [3, 6])
    #expect(!first.entries.isEmpty && second.entries.starts(with: first.entries))
    #expect(Set(second.entries.map(\.draft)).count == second.entries.count)
  }

  @Test func aPlantedBugIsFoundAndItsRunIsKept() async throws {
    var search = settings("runs", runs: 500, bugs: ["early-answer"])
    search.stopsAtFirstFinding = true
    let summary = try await Explorer(search).run()
    #expect(summary.exitCode == 1 && summary.ending == .found)
    let finding = try #require(summary.findings.first)
    #expect(finding.firstRun == summary.tally.runs)
    let directory = try #require(finding.directory)
    let stored = try ResultsFile.read(Paths.text(of: directory + "/results.json"))
    #expect(TrialResult(stored).shows(finding.signature))
    #expect(try RunVerification(of: directory).isGood == true)
    #expect(
      Paths.readableEntries(of: summary.directory)?.filter { $0.hasPrefix("explore") }
        == ["explore.json", "explore.md"])
    let scenario = try #require(finding.scenarioFile)
    #expect(try Paths.text(of: scenario) == finding.draft.yaml)
  }

  @Test func aCancelledSearchIsInconclusive() async throws {
    let explorer = Explorer(settings("runs", runs: 3))
    explorer.cancel()
    let summary = try await explorer.run()
    #expect(summary.ending == .interrupted && summary.exitCode == 2)
  }

  @Test func theRunsOfAKilledSearchAreRemoved() async throws {
    let search = settings("runs", runs: 1)
    for name in ["", "/abandoned", "/kept", "/explore", "/explore/old", "/explore/old/active"] {
      try Paths.makeDirectory(search.runsDirectory + name)
    }
    _ = try scratch.write("runs/explore/old/active/abandoned", "")
    _ = try await Explorer(search).run()
    #expect(Paths.readableEntries(of: search.runsDirectory) == ["explore", "kept"])
  }
}
