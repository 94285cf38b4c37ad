import Diagnosis
import Environment
import Harness
import Judging
import Scenarios

/// Decides what to run next, and counts the results. It has no clock and no I/O.
struct SearchState: Sendable {
  /// What a result changed.
  struct Effect: Sendable {
    /// The indices of the findings that it showed first.
    var newFindings: Range<Int>
    /// The findings of earlier searches that a retest did not show.
    var cleared: [FindingSignature] = []
    /// Whether it violated a guarantee that no earlier run did, if only beside a known finding.
    var hasNewViolation = false
  }

  static let findingLimit = 100
  /// At most one run in this many is a rerun or a retest.
  static let repetitionPeriod = 5
  /// Seeds are from 1 to this, so that they are easy to type.
  private static let largestSeed: UInt64 = 999_999_999
  private static let stream: UInt64 = 0x6578_706C

  private(set) var corpus: Corpus
  private(set) var tally = SearchTally()
  private(set) var findings: [ExploredFinding] = []
  private(set) var planned = 0
  private let seed: UInt64
  private let isSimulated: Bool
  /// Whether a rerun has the seed of its finding.
  private let reusesSeeds: Bool
  private var violated: Set<FindingSignature> = []
  private var retests: [Corpus.Regression] = []
  /// By finding.
  private var plannedReruns: [Int] = []

  /// A night needs `distinctSeeds`, because it stores its runs by seed.
  init(corpus: Corpus, seed: UInt64, isSimulated: Bool, distinctSeeds: Bool = false) {
    // In the simulator the same seed always gives the same result.
    reusesSeeds = !isSimulated && !distinctSeeds
    self.corpus = corpus
    self.seed = seed
    self.isSimulated = isSimulated
    for regression in corpus.regressions
    where !retests.contains(where: { $0.seed == regression.seed }) {
      retests.append(regression)
    }
  }

  private var rerunLimit: Int { isSimulated ? 10 : 4 }

  mutating func next() -> Candidate {
    let number = corpus.runs
    var random = SeededGenerator(seed: seed, stream: Self.stream, index: UInt64(number))
    var candidate = Candidate(
      number: number, seed: 1 + random.draw(below: Self.largestSeed), origin: .generated)
    let mayRepeat = planned % Self.repetitionPeriod == 0
    corpus.runs += 1
    planned += 1
    if mayRepeat { planRepetition(&candidate) }
    return candidate
  }

  private mutating func planRepetition(_ candidate: inout Candidate) {
    if let regression = retests.popLast() {
      candidate.seed = regression.seed
      candidate.origin = .retest(regression.draft)
      return
    }
    guard let fewest = plannedReruns.min(), fewest < rerunLimit,
      let index = plannedReruns.firstIndex(of: fewest)
    else { return }
    plannedReruns[index] += 1
    if reusesSeeds { candidate.seed = findings[index].seed }
    candidate.origin = .rerun(findings[index].draft, finding: index)
  }

  /// `time` is when the result arrived.
  mutating func record(_ trial: FinishedCandidate, at time: SearchTime) -> Effect {
    let (candidate, result) = (trial.candidate, trial.result)
    tally.add(result)
    let known = findings.count
    var cleared: [FindingSignature] = []
    var rerun: Int?
    switch candidate.origin {
    case .rerun(_, let index):
      rerun = index
      if result.error == nil { findings[index].reruns += 1 }
      if result.shows(findings[index].signature) { findings[index].reproductions += 1 }
    case .retest:
      if result.inconclusive == nil {
        cleared = corpus.retested(seed: candidate.seed, result: result)
      }
    case .generated: break
    }
    for found in result.findings {
      // A rerun may show its finding behind another guarantee.
      if let rerun, found.shows(findings[rerun].signature),
        found.signature.crashSite == nil || found.repeats(findings[rerun].first)
      {
        continue
      }
      count(found, in: trial, at: time)
    }
    let before = violated.count
    violated.formUnion(result.findings.flatMap(\.signatures))
    return Effect(
      newFindings: known..<findings.count, cleared: cleared,
      hasNewViolation: violated.count > before)
  }

  private mutating func count(
    _ found: TrialFinding, in trial: FinishedCandidate, at time: SearchTime
  ) {
    if let index = findings.firstIndex(where: { found.repeats($0.first) }) {
      findings[index].sightings += 1
      return
    }
    guard findings.count < Self.findingLimit else { return }
    let seed = trial.candidate.seed
    findings.append(
      ExploredFinding(
        first: found, draft: trial.draft, seed: seed,
        sharesRun: trial.result.findings.count > 1 || !trial.result.documented.isEmpty,
        firstRun: tally.runs, firstSeen: time))
    plannedReruns.append(0)
    corpus.remember(Corpus.Regression(signature: found.signature, draft: trial.draft, seed: seed))
  }

  mutating func setVersions(_ counts: [VersionCount], ofFinding index: Int) {
    findings[index].versions = counts
  }

  mutating func setFiles(ofFinding index: Int, directory: String?, scenario: String?) {
    findings[index].directory = directory
    findings[index].scenarioFile = scenario
  }
}
