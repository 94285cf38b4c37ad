import Environment

/// Chooses the trials that shrink a failing case, and keeps the smallest case that has failed.
///
/// This is probabilistic delta debugging (Wang et al., 2021), extended to intermittent failures.
/// Each edit has a probability of losing the failure. A trial applies the set of edits with the
/// highest expected gain. If it passes, Bayes' rule raises their probabilities: a lot if the
/// failure reproduces reliably, and a little otherwise, so that the set is tried again.
package struct Reducer<Case: Shrinkable>: Sendable {
  /// A candidate to run.
  package struct Trial: Sendable {
    package let candidate: Case
    package let seed: UInt64
    package let edits: [Case.Edit]
    fileprivate let gain: Double
    fileprivate let keepsSeed: Bool
  }

  /// How trials behave, and when to give up on an edit.
  package enum Mode: Sendable {
    /// Trials are cheap, and case and seed decide the outcome. A candidate is retried with other
    /// seeds, and all edits are reconsidered until none is accepted.
    case deterministic
    /// Trials are expensive, and their outcome varies. All of them use the same seed.
    case intermittent
  }

  private typealias Option = Simplification<Case.Edit>

  /// The smallest case that has failed, and the seed with which it did.
  package private(set) var best: Case
  package private(set) var seed: UInt64

  private let mode: Mode
  private var options: [Option]
  private var beliefs = EditBeliefs<Case.Edit>()
  private var sameSeed = ReproductionRate(prior: 0.7, weight: 4, minimum: 0.25)
  private var otherSeeds = ReproductionRate(prior: 0.15, weight: 10, minimum: 0.02)
  /// The sets of edits of `best` that were proposed, with their results, and the invalid ones.
  private var proposed: [Set<Case.Edit>: Case] = [:]
  private var invalid: Set<Set<Case.Edit>> = []
  private var hasShrunkInPass = false
  private var seeds: SeededGenerator

  package init(_ failing: Case, seed: UInt64, mode: Mode) {
    best = failing
    options = failing.simplifications
    self.seed = seed
    self.mode = mode
    seeds = SeededGenerator(seed: seed, stream: 0x7368_726B)
  }

  /// Up to `count` trials to run side by side, most promising first; none if shrinking is done.
  /// Record their outcomes before the next call.
  ///
  /// They use only edits that are `allowed`, on top of those of `base`.
  package mutating func propose(
    _ count: Int, onTopOf base: Trial? = nil, allowed: (Case.Edit) -> Bool = { _ in true }
  ) -> [Trial] {
    // Each trial is chosen for the event that those before it pass.
    var assumed = beliefs
    var trials: [Trial] = []
    while trials.count < count {
      guard let chosen = mostPromising(given: assumed, allowed: allowed) else {
        guard trials.isEmpty, mode == .deterministic, hasShrunkInPass else { break }
        hasShrunkInPass = false
        beliefs = EditBeliefs()
        assumed = beliefs
        continue
      }
      let edits = chosen.map(\.edit)
      guard let candidate = proposed[Set(edits)] ?? best.applying(edits) else {
        // Sets grow in this order, so the shortest invalid prefix excludes all its extensions.
        let length = (1..<edits.count).first { best.applying(Array(edits.prefix($0))) == nil }
        invalid.insert(Set(edits.prefix(length ?? edits.count)))
        continue
      }
      let keepsSeed = self.keepsSeed(for: chosen)
      proposed[Set(edits)] = candidate
      assumed.recordPass(of: chosen, rate: rate(keepsSeed: keepsSeed))
      let all = (base?.edits ?? []) + edits
      guard let combined = base == nil ? candidate : best.applying(all) else { continue }
      let trialSeed = keepsSeed ? seed : seeds.draw(below: 1_000_000) + 1
      trials.append(
        Trial(
          candidate: combined, seed: trialSeed, edits: all,
          gain: Self.gain(of: chosen) + (base?.gain ?? 0), keepsSeed: keepsSeed))
    }
    return trials
  }

  /// Takes the outcomes of one proposal. Returns the index of the trial that became `best`, if any.
  package mutating func record(_ outcomes: [(trial: Trial, failed: Bool)]) -> Int? {
    var winner: Int?
    for (index, outcome) in outcomes.enumerated() {
      let trial = outcome.trial
      let chosen = options.filter { trial.edits.contains($0.edit) }
      let survival = beliefs.survival(of: chosen)
      if outcome.failed {
        beliefs.recordFailure(of: chosen)
        if winner.map({ outcomes[$0].trial.gain < trial.gain }) ?? true { winner = index }
      } else {
        beliefs.recordPass(of: chosen, rate: rate(keepsSeed: trial.keepsSeed))
      }
      if trial.keepsSeed {
        sameSeed.record(failed: outcome.failed, survival: survival)
      } else {
        otherSeeds.record(failed: outcome.failed, survival: survival)
      }
    }
    guard let winner else { return nil }
    seed = outcomes[winner].trial.seed
    hasShrunkInPass = true
    refine(outcomes[winner].trial.candidate)
    return winner
  }

  /// Takes the outcome of running `best` unchanged, with its seed.
  package mutating func recordRepetition(failed: Bool) {
    sameSeed.record(failed: failed, survival: 1)
  }

  /// Replaces `best` with the same case and what its run has shown.
  package mutating func refine(_ observed: Case) {
    best = observed
    options = observed.simplifications
    proposed = [:]
    invalid = []
  }

  private func keepsSeed(for chosen: [Option]) -> Bool {
    mode == .intermittent || proposed[Set(chosen.map(\.edit))] == nil
  }

  private func rate(keepsSeed: Bool) -> Double {
    keepsSeed ? sameSeed.estimate : otherSeeds.estimate
  }

  private static func gain(of chosen: [Option]) -> Double {
    chosen.reduce(0) { $0 + $1.gain }
  }

  /// The best of the single edits and of the sets that grow greedily from the safest one.
  private func mostPromising(given beliefs: EditBeliefs<Case.Edit>, allowed: (Case.Edit) -> Bool)
    -> [Option]?
  {
    let limit = mode == .deterministic ? 0.97 : 0.9
    let open = options.filter {
      allowed($0.edit) && beliefs.risk(of: $0) < limit && !invalid.contains([$0.edit])
    }
    let merits = open.map { $0.gain * (1 / beliefs.risk(of: $0) - 1) }
    let order = open.indices.sorted { (merits[$1], $0) < (merits[$0], $1) }
    var sets = open.map { [$0] }
    var growing: [Option] = []
    for option in order.map({ open[$0] }) {
      let gain = Self.gain(of: growing)
      guard (gain + option.gain) * (1 - beliefs.risk(of: option)) > gain,
        !invalid.contains(Set(growing.map(\.edit) + [option.edit]))
      else { continue }
      growing.append(option)
      if growing.count > 1 { sets.append(growing) }
    }
    let scores = sets.map { chosen in
      Self.gain(of: chosen) * beliefs.survival(of: chosen) * rate(keepsSeed: keepsSeed(for: chosen))
    }
    return scores.indices.max { scores[$0] < scores[$1] }.map { sets[$0] }
  }
}

/// What the trials so far say about each edit, as a factor on its prior odds of losing the failure.
private struct EditBeliefs<Edit: Hashable & Sendable>: Sendable {
  private var factors: [Edit: Double] = [:]

  func risk(of option: Simplification<Edit>) -> Double {
    let odds = Self.odds(option.risk) * (factors[option.edit] ?? 1)
    return odds / (1 + odds)
  }

  /// The probability that the failure survives all of the edits.
  func survival(of chosen: [Simplification<Edit>]) -> Double {
    chosen.reduce(1) { $0 * (1 - risk(of: $1)) }
  }

  /// `rate` is the probability that a trial shows a failure that has survived; below 1.
  mutating func recordPass(of chosen: [Simplification<Edit>], rate: Double) {
    let passing = 1 - rate * survival(of: chosen)
    for option in chosen {
      let posterior = min(0.999, risk(of: option) / passing)
      factors[option.edit] = Self.odds(posterior) / Self.odds(option.risk)
    }
  }

  /// The edits are almost certainly safe, also if another trial of the proposal wins.
  mutating func recordFailure(of chosen: [Simplification<Edit>]) {
    for option in chosen { factors[option.edit] = 0.05 }
  }

  private static func odds(_ probability: Double) -> Double { probability / (1 - probability) }
}

/// How often a trial shows a failure that has survived its edits.
private struct ReproductionRate: Sendable {
  private var failures: Double
  private var opportunities: Double
  private let minimum: Double

  /// The prior counts as much as `weight` trials.
  init(prior: Double, weight: Double, minimum: Double) {
    failures = prior * weight
    opportunities = weight
    self.minimum = minimum
  }

  var estimate: Double { min(0.9, max(minimum, failures / opportunities)) }

  mutating func record(failed: Bool, survival: Double) {
    opportunities += failed ? 1 : survival
    if failed { failures += 1 }
  }
}
