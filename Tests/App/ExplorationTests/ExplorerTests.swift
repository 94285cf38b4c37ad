import CanonicalJSON
import Capabilities
import Coverage
import Evidence
import Execution
import Planning
import Program
import Generation
import Harness
import Judging
import Operations
import Scenarios
import TestNeeds
import TestSupport
import Testing
import Workloads

@testable import Diagnosis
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
      profile: .simulator, kinds: [.quorum], workloads: WorkloadCatalogue.fixed)
    var settings = SearchSettings(system: system, target: target)
    settings.runLimit = runs
    settings.runsDirectory = scratch.file(name)
    settings.corpusDirectory = scratch.file(name + "-corpus")
    return settings
  }

  private func outcome(
    of settings: SearchSettings
  ) async throws -> (corpus: Corpus, situations: [SituationName: Int]) {
    let summary = try await Explorer(settings).run()
    #expect(summary.exitCode == 0 && summary.ending == .runs, "\(summary.terminalText)")
    let path = try #require(summary.corpusFile)
    let corpus = try CorpusFile.read(path)
    return (corpus, summary.tally.situations)
  }

  @Test(.needs(.time, gate: .extended)) func aSkippedStepDoesNotShiftTheLaterOnes() async throws {
    let yaml = """
      name: skipped
      summary: The first step waits for an election that does not come.
      groups: [{types: [quorum]}]
      tail: 3s
      steps:
        - {when: leader change of quorum, within: 1s, fault: restart, target: n1, optional: true}
        - {at: 3s, fault: restart, target: n2}
      """
    var run = DraftRun(
      draft: try ScenarioDraft(yaml: yaml, file: "a.yaml"), seed: 1, system: SystemSpec(.simulated))
    run.isRecorded = true
    let result = await RunPool(runsDirectory: scratch.file("runs")).results(of: [run])[0]
    let steps = try FailingRun(in: #require(result.directory, "\(result)")).steps
    #expect(steps.first?.index == 1 && steps.first?.nodes == [NodeID(2)], "\(steps)")
  }

  /// At full size, there are more runs than the search plans ahead.
  @Test(.needs(.time, gate: .extended)) func theResultDoesNotDependOnTheNumberOfJobs() async throws
  {
    let runs = Repetitions.choose(short: 12, full: 80)
    var parallel = settings("parallel", runs: runs)
    parallel.jobs = 3
    let first = try await outcome(of: settings("serial", runs: runs))
    let second = try await outcome(of: parallel)
    #expect(!first.situations.isEmpty)
    #expect(second.situations == first.situations)
    #expect(second.corpus == first.corpus)
    #expect(Paths.readableEntries(of: parallel.runsDirectory) == ["explore"])
  }

  @Test(.needs(.time, gate: .extended)) func aSearchResumesFromItsCorpus() async throws {
    let first = try await outcome(of: settings("runs", runs: 3))
    let second = try await outcome(of: settings("runs", runs: 3))
    let whole = try await outcome(of: settings("whole", runs: 6))
    #expect([first.corpus.runs, second.corpus.runs] == [3, 6])
    let resumed = first.situations.merging(second.situations) { $0 + $1 }
    #expect(resumed == whole.situations)
  }

  static let storageBugs = [
    ("sync-not-stored", "durable mirror"), ("promotion-duplicates", "inherited messages"),
    ("stale-tail", "recoverable state"), ("letter-forgotten", "dead-letter handover"),
    ("early-mirror-confirm", "durable mirror"), ("expiry-lost", "inherited messages"),
    ("members-not-stored", "recoverable state"), ("acks-not-stored", "recoverable state"),
  ]

  @Test(
    .needs(.time, gate: .extended),
    arguments: storageBugs.prefix(Repetitions.choose(short: 2, full: .max)))
  func aBugInStorageOrSuccessionIsFound(bug: String, guarantee: String) async throws {
    var search = settings("runs", runs: 300, bugs: [bug])
    search.target.kinds = QueueKind.defaults
    search.stopsAtFirstFinding = true
    #expect(try await Explorer(search).run().findings.first?.signature.guarantee == guarantee)
  }

  @Test(.needs(.time, gate: .extended)) func theSummaryHasEveryKeyOfItsFormat() async throws {
    func keys(_ value: JSONValue?) -> [String] {
      if case .array(let all)? = value { return keys(all.first) }
      guard case .object(let members)? = value else { return [] }
      return members.map(\.name).sorted()
    }
    var search = settings("runs", runs: 50, bugs: ["early-answer"])
    search.stopsAtFirstFinding = true
    let written = try await Explorer(search).run().json
    let first = try JSONValue(parsing: ProjectFiles.text("Tests/Fixtures/explore-1.json"))
    #expect(Set(keys(written)).isSuperset(of: keys(first)))
    let stored = try JSONValue(parsing: ProjectFiles.text("Tests/Fixtures/explore-2.json"))
    #expect(keys(written) == keys(stored) && written["version"] == stored["version"])
    #expect(keys(written["findings"]) == keys(stored["findings"]))
  }

  @Test(.needs(.time, gate: .extended)) func aPlantedBugIsFoundAndItsRunIsKept() async throws {
    var search = settings("runs", runs: 500, bugs: ["early-answer"])
    search.stopsAtFirstFinding = true
    let summary = try await Explorer(search).run()
    #expect(summary.exitCode == 1 && summary.ending == .found)
    let finding = try #require(summary.findings.first)
    #expect(finding.firstRun == summary.tally.runs)
    let directory = try #require(finding.directory)
    let stored = try ResultsFile.read(Paths.text(of: directory + "/results.json"))
    #expect(DraftResult(stored).shows(finding.signature))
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

  @Test(.needs(.time, gate: .extended)) func theRunsOfAKilledSearchAreRemoved() async throws {
    let search = settings("runs", runs: 1)
    for name in ["", "/abandoned", "/kept", "/explore", "/explore/old", "/explore/old/active"] {
      try Paths.makeDirectory(search.runsDirectory + name)
    }
    _ = try scratch.write("runs/explore/old/active/abandoned", "")
    _ = try await Explorer(search).run()
    #expect(Paths.readableEntries(of: search.runsDirectory) == ["explore", "kept"])
  }
}
