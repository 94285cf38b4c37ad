import Harness
import Judging
import Operations
import Scenarios
import Testing

@testable import Exploration

/// What a search plans, given the results that it has seen.
@Suite struct SearchStateTests {
  private let draft = ScenarioDraft(
    name: "sample", summary: "One queue.", groups: [QueueGroup(id: 0, kinds: [.quorum])],
    load: .seconds(5))
  private let loss = FindingSignature(queueType: .quorum, guarantee: "at-least-once")

  private func search(
    _ corpus: Corpus = Corpus(), strategy: SearchStrategy = .guided, runs: Int,
    outcome: (Int, inout TrialResult) -> Void
  ) -> (state: SearchState, candidates: [Candidate]) {
    var state = SearchState(corpus: corpus, seed: 1, strategy: strategy, isSimulated: false)
    var candidates: [Candidate] = []
    for index in 0..<runs {
      let candidate = state.next()
      var result = TrialResult()
      outcome(index, &result)
      let trial = FinishedTrial(candidate: candidate, draft: draft, result: result)
      _ = state.record(trial, at: SearchTime())
      candidates.append(candidate)
    }
    return (state, candidates)
  }

  @Test(arguments: [(SearchStrategy.guided, 10), (SearchStrategy.random, 0)])
  func onlyNewSituationsEnterTheCorpus(strategy: SearchStrategy, entries: Int) {
    let (state, candidates) = search(strategy: strategy, runs: 60) { index, result in
      result.situations.record(SituationName("situation-\(index % 10)"))
    }
    #expect(state.corpus.entries.map(\.id) == Array(0..<entries))
    #expect(candidates.contains { $0.parent != nil } == (strategy == .guided))
  }

  @Test func aFrequentFindingIsRerunFourTimesAndNeverMutated() throws {
    let (state, candidates) = search(runs: 50) { index, result in
      result.situations.record(SituationName("situation-\(index)"))
      if index != 10 { result.findings = [TrialFinding(loss, detail: "lost")] }
    }
    let finding = try #require(state.findings.first)
    #expect(state.findings.count == 1)
    #expect([finding.reproductions, finding.reruns, finding.sightings] == [3, 4, 46])
    #expect(candidates.filter { $0.seed == finding.seed }.map(\.number) == [0, 5, 10, 15, 20])
    #expect(state.corpus.entries.isEmpty)
  }

  @Test func documentedLossesAndErrorsAreNoFindings() {
    let (state, _) = search(runs: 4) { index, result in
      result.documented = [FindingSignature(queueType: .mirrored, guarantee: "at-least-once")]
      if index == 0 { result = TrialResult(error: "no boot") }
    }
    #expect(state.findings.isEmpty)
    #expect(state.tally.documented == ["mirrored at-least-once": 3])
    #expect([state.tally.conclusive, state.tally.errors] == [3, 1])
  }

  @Test func aFindingIsRetestedUntilItHasPassedTenTimes() {
    var corpus = Corpus()
    corpus.remember(Corpus.Regression(signature: loss, draft: draft, seed: 7))
    var retests = 0
    for _ in 0..<12 {
      let (state, candidates) = search(corpus, runs: 6) { _, _ in }
      retests += candidates.count(where: { $0.seed == 7 })
      corpus = state.corpus
    }
    #expect(retests == 10)
    #expect(corpus.runs == 72)
  }

  @Test func theCorpusIsBounded() {
    var corpus = Corpus()
    for id in 0..<Corpus.entryLimit + 5 { corpus.add(draft, id: id, features: ["feature-\(id)"]) }
    #expect(corpus.entries.count == Corpus.entryLimit)
  }
}
