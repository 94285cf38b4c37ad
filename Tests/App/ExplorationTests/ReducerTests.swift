import Environment
import Generation
import Testing

/// The reducer against predicates whose minimal failing case is known.
@Suite struct ReducerTests {
  /// A list from which any element can be removed, except `fixed`.
  private struct Numbers: Shrinkable {
    var elements: [Int]
    var fixed: Int?

    var simplifications: [Simplification<Int>] {
      elements.map { Simplification($0, gain: 1, risk: 0.25) }
    }

    func applying(_ edits: [Int]) -> Numbers? {
      if let fixed, edits.contains(fixed) { return nil }
      return Numbers(elements: elements.filter { !edits.contains($0) }, fixed: fixed)
    }
  }

  private struct Reduction {
    var elements: [Int]
    var seed: UInt64
    var trials = 0
    /// The number of trials after which the result was reached.
    var trialsToBest = 0
  }

  private func reduce(
    _ numbers: Numbers, mode: Reducer<Numbers>.Mode, jobs: Int = 1,
    fails: ([Int], UInt64) -> Bool
  ) -> Reduction {
    var reducer = Reducer(numbers, seed: 1, mode: mode)
    var result = Reduction(elements: numbers.elements, seed: 1)
    while result.trials < 20_000 {
      let trials = reducer.propose(jobs)
      if trials.isEmpty { break }
      result.trials += trials.count
      let outcomes = trials.map { (trial: $0, failed: fails($0.candidate.elements, $0.seed)) }
      if reducer.record(outcomes) != nil { result.trialsToBest = result.trials }
    }
    result.elements = reducer.best.elements
    result.seed = reducer.seed
    return result
  }

  private static let causes: [[Int]] = [[], [0], [7], [2, 5], [0, 3, 7], Array(0..<8)]

  @Test(arguments: causes, [1, 3])
  func exactlyTheCausesRemain(causes: [Int], jobs: Int) {
    for mode in [Reducer<Numbers>.Mode.deterministic, .intermittent] {
      let result = reduce(Numbers(elements: Array(0..<8)), mode: mode, jobs: jobs) { elements, _ in
        causes.allSatisfy { elements.contains($0) }
      }
      #expect(result.elements == causes)
      #expect(result.trials < 20_000)
    }
  }

  @Test func twoCausesAmongEightTakeAtMostTwentyTrials() {
    let result = reduce(Numbers(elements: Array(0..<8)), mode: .intermittent, jobs: 2) {
      elements, _ in elements.contains(2) && elements.contains(5)
    }
    #expect(result.elements == [2, 5])
    #expect(result.trialsToBest <= 20)
  }

  @Test func anElementIsRemovedOnceNothingDependsOnIt() {
    let result = reduce(Numbers(elements: Array(0..<6)), mode: .deterministic) { elements, _ in
      elements.contains(3) && (elements.contains(0) || !elements.contains(5))
    }
    #expect(result.elements == [3])
  }

  @Test func invalidCasesAreNeverRun() {
    var ranInvalid = false
    let result = reduce(Numbers(elements: Array(0..<20), fixed: 1), mode: .intermittent) {
      elements, _ in
      if !elements.contains(1) { ranInvalid = true }
      return elements.contains(9)
    }
    #expect(result.elements == [1, 9])
    #expect(!ranInvalid)
  }

  @Test func anIntermittentFailureKeepsItsCausesAndLosesMostOfTheRest() {
    var surplus = 0
    for seed in UInt64(1)...20 {
      var random = SeededGenerator(seed: seed)
      let result = reduce(Numbers(elements: Array(0..<8)), mode: .intermittent, jobs: 2) {
        elements, _ in random.draw(below: 10) < 6 && elements.contains(2) && elements.contains(5)
      }
      #expect(result.elements.contains(2) && result.elements.contains(5))
      surplus += result.elements.count - 2
    }
    #expect(surplus <= 12)
  }

  @Test func theResultFailsWithItsSeedWhenEveryChangePerturbsTheRun() {
    func fails(_ elements: [Int], _ seed: UInt64) -> Bool {
      let mask = elements.reduce(UInt64(0)) { $0 | (1 << UInt64($1)) }
      var random = SeededGenerator(seed: seed, stream: mask)
      return elements.contains(4) && elements.contains(11) && random.draw(below: 4) == 0
    }
    let result = reduce(Numbers(elements: Array(0..<16)), mode: .deterministic, fails: fails)
    #expect(result.elements == [4, 11])
    #expect(fails(result.elements, result.seed))
  }
}
