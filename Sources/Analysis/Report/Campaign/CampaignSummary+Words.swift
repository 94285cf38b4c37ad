import Checkers
import Harness
import Judging
import Operations

extension CampaignSummary {
  /// What the summary is about, in a line.
  var title: String {
    let systems = results.map(\.run.identity.system).reduce(into: [String]()) { systems, system in
      if !systems.contains(system) { systems.append(system) }
    }
    let schedules = faults.count
    let scope = schedules > 0 ? " under \(Readable.counted(schedules, "fault schedule"))" : ""
    return "\(Readable.counted(results.count, "run")) of \(Readable.list(systems))\(scope)"
  }

  /// What all runs come to, a sentence each.
  var conclusions: [String] {
    kinds.map { conclusion($0) } + [unasked, verdicts, proofs, repeats].filter { !$0.isEmpty }
  }

  private func conclusion(_ kind: QueueKind) -> String {
    let runs = losses(kind, under: nil)
    let lossy = runs.filter { $0.lost > 0 }
    let all = runsWithFaults(kind)
    let name = Readable.sentence(kind.rawValue)
    if all == 0 { return "\(name): there was no run with faults." }
    if runs.isEmpty {
      return "\(name) queues were not seen to lose anything, and none of "
        + "\(Readable.counted(all, "run")) with faults can tell."
    }
    let silent = all - runs.count
    let rest = silent == 0 ? "" : "; \(Readable.counted(silent, "more run")) cannot tell"
    let lost = lossy.reduce(0) { $0 + $1.lost }
    let confirmed = runs.reduce(0) { $0 + $1.confirmed }
    return "\(name) queues lost confirmed messages in "
      + "\(lossy.count) of \(Readable.counted(runs.count, "run")) with faults: "
      + "\(Readable.count(lost)) of \(Readable.count(confirmed))\(rest)."
      + bound(lossy: lossy.count, of: runs.count)
  }

  /// What so many runs say of others like them: at least so many lose something, or at most.
  private func bound(lossy: Int, of runs: Int) -> String {
    // Of fewer nobody can conclude anything, and runs of several schedules are no sample of one.
    guard runs > 2, faults.count == 1 else { return "" }
    if lossy == 0 {
      let most = ExactBinomial.upperBound(events: 0, runs: runs)
      return " At most \(Readable.share(most)) of such runs do (95 % confidence)."
    }
    let least = ExactBinomial.lowerBound(events: lossy, runs: runs)
    return " At least \(Readable.share(least)) of such runs do (95 % confidence)."
  }

  /// What was violated though no verdict depends on it.
  var unasked: String {
    let clauses = kinds.flatMap { kind in
      Guarantee.allCases.compactMap { guarantee -> String? in
        let count = results.count { result in
          result.run.queues(of: kind).contains {
            $0.finding(guarantee)?.judgement == .violated && !$0.decides(guarantee)
          }
        }
        if count == 0 { return nil }
        return "\(kind.rawValue) \(guarantee.rawValue) in \(Readable.counted(count, "run"))"
      }
    }
    return clauses.isEmpty
      ? "" : "Violated, though nothing requires it: \(Readable.list(clauses))."
  }

  private var verdicts: String {
    let words = Verdict.allCases.compactMap { verdict -> String? in
      let count = results.filter { $0.verdict == verdict }.count
      return count > 0 ? "\(verdict.rawValue) in \(count)" : nil
    }
    return words.isEmpty ? "" : "The verdict was \(Readable.list(words))."
  }

  /// How many seeds the runs have, where some repeat one, and what was named more than once.
  private var repeats: String {
    let seeds = Set(results.map { RunSeed($0) }).count
    var sentences: [String] = []
    if seeds < results.count {
      sentences.append(
        "The \(Readable.counted(results.count, "run")) have "
          + "\(Readable.counted(seeds, "plan")): the others repeat one of them.")
    }
    if doubles > 0 {
      sentences.append(
        doubles == 1
          ? "One run was named more than once and counts once."
          : "Runs were named \(Readable.count(doubles)) times more than once; each counts once.")
    }
    return sentences.joined(separator: " ")
  }

  private var proofs: String {
    let doubtful = results.filter { !$0.run.faultCourses.allSatisfy(\.isProved) }
    if doubtful.isEmpty { return faults.isEmpty ? "" : "Every planned fault was proved." }
    return "In \(Readable.counted(doubtful.count, "run")) not every planned fault was proved; they "
      + "count as not exercised, unless something was violated."
  }
}
