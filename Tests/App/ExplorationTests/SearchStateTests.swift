import Harness
import Judging
import Operations
import Scenarios
import Testing

@testable import Diagnosis
@testable import Exploration

/// What a search plans, given the results that it has seen.
@Suite struct SearchStateTests {
  private let draft = ScenarioDraft(
    name: "sample", summary: "One queue.", groups: [QueueGroup(id: 0, kinds: [.quorum])],
    load: .seconds(5))
  private let loss = FindingSignature(queueType: .quorum, guarantee: "at-least-once")

  private func search(
    _ corpus: Corpus = Corpus(), runs: Int,
    outcome: (Int, inout DraftResult) -> Void
  ) -> (state: SearchState, candidates: [Candidate]) {
    var state = SearchState(corpus: corpus, seed: 1, isSimulated: false)
    var candidates: [Candidate] = []
    for index in 0..<runs {
      let candidate = state.next()
      var result = DraftResult()
      outcome(index, &result)
      let trial = FinishedCandidate(candidate: candidate, draft: draft, result: result)
      _ = state.record(trial, at: SearchTime())
      candidates.append(candidate)
    }
    return (state, candidates)
  }

  @Test func aResumedSearchContinuesWithNewSeeds() {
    let whole = search(runs: 20) { _, _ in }
    let first = search(runs: 10) { _, _ in }
    let second = search(first.state.corpus, runs: 10) { _, _ in }
    let seeds: [UInt64] = (first.candidates + second.candidates).map { $0.seed }
    let expected: [UInt64] = whole.candidates.map { $0.seed }
    #expect(seeds == expected)
    #expect(Set(seeds).count == 20)
  }

  @Test func aFrequentFindingIsRerunFourTimes() throws {
    let (state, candidates) = search(runs: 50) { index, result in
      if index != 10 { result.findings = [TrialFinding(loss, detail: "lost")] }
    }
    let finding = try #require(state.findings.first)
    #expect(state.findings.count == 1)
    #expect([finding.reproductions, finding.reruns, finding.sightings] == [3, 4, 46])
    #expect(candidates.filter { $0.seed == finding.seed }.map(\.number) == [0, 5, 10, 15, 20])
  }

  @Test func documentedLossesAndErrorsAreNoFindings() {
    let (state, _) = search(runs: 4) { index, result in
      result.documented = [FindingSignature(queueType: .mirrored, guarantee: "at-least-once")]
      if index == 0 { result = DraftResult(error: "no boot") }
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
    for number in 0..<Corpus.regressionLimit + 5 {
      let signature = FindingSignature(queueType: .quorum, guarantee: "guarantee-\(number)")
      corpus.remember(Corpus.Regression(signature: signature, draft: draft, seed: 7))
    }
    #expect(corpus.regressions.count == Corpus.regressionLimit)
  }
}
