import Environment
import Checkers
import Harness
import Judging
import Operations

extension CampaignSummary {
  /// What the summary is about, in a line.
  var title: String {
    let systems = results.map(\.run.identity.systemText).uniqued()
    let rest = unfinished.isEmpty ? "" : "; \(Readable.count(unfinished.count)) did not finish"
    if results.isEmpty { return "No run has results" + rest }
    let schedules = Set(faults.compactMap { runs(under: $0).first?.schedule.name }).count
    let scope = schedules > 0 ? " under \(Readable.counted(schedules, "scenario"))" : ""
    return "\(Readable.counted(results.count, "run")) of \(Readable.list(systems))\(scope)\(rest)"
  }

  /// What all runs come to, a sentence each.
  var conclusions: [String] {
    var sentences = [incompleteness, configurations]
    for cohort in cohorts {
      let present = cohort.faults.isEmpty && cohorts.count > 1 ? [] : cohort.kinds
      let own: [String] = present.map { conclusion($0, in: cohort) } + [unasked(in: cohort)]
      sentences += own.filter { !$0.isEmpty }.map { cohort.prefix + $0 }
    }
    sentences += [
      verdicts, proofs, repeats, MachineOverload.warning(about: results.map(\.run)) ?? "",
    ]
    return sentences.filter { !$0.isEmpty }
  }

  /// `links` leads to the report of each run.
  func claims(links: RunReportLinks = RunReportLinks(paths: [:])) -> ClaimTable {
    ClaimTable(zip(results, labels).map { ClaimRun($0, scenario: $1, link: links.url(of: $0)) })
  }

  /// The cause and the next step of each inconclusive run, each once.
  var doubts: [String] {
    let all = zip(results, labels).compactMap { result, label in
      result.verdict == .unknown ? DoubtAdvice(result).map { (label: label, advice: $0) } : nil
    }
    return all.grouped { [$0.label, $0.advice.step] }.map { same in
      "Inconclusive in \(Readable.counted(same.count, "run")) of \(same[0].label). "
        + "\(same[0].advice.cause) \(same[0].advice.step)"
    }
  }

  /// How many runs have no results; empty if all have.
  var incompleteness: String {
    if unfinished.isEmpty { return "" }
    let all = Readable.counted(results.count + unfinished.count, "run")
    return "Incomplete: \(Readable.count(unfinished.count)) of \(all) did not finish."
  }

  private var configurations: String {
    if cohorts.count < 2 { return "" }
    let count = Readable.counted(Set(labels).count, "configuration")
    return "The runs have \(count), which are counted separately."
  }

  private func conclusion(_ kind: QueueKind, in cohort: Cohort) -> String {
    let faulted = cohort.results.map(\.run).filter {
      !$0.schedule.steps.isEmpty && !$0.queues(of: kind).isEmpty
    }
    if faulted.isEmpty {
      return "\(Readable.sentence(kind.displayName)): there was no run with faults."
    }
    var totals = QueueTypeTotals(kind)
    for losses in faulted.map({ RunLosses($0, kind) }) {
      totals.add(lost: losses?.lost, of: losses?.confirmed ?? 0)
    }
    // Runs of several schedules are no sample of one.
    let limit = cohort.faults.count == 1 ? bound(lossy: totals.lossyRuns, of: totals.runs) : ""
    let allowed = AllowedLosses.qualifier(of: faulted.flatMap { $0.queues(of: kind) })
    return totals.sentence(qualifier: allowed) + limit
  }

  /// What so many runs say of others like them: at least so many lose something, or at most.
  private func bound(lossy: Int, of runs: Int) -> String {
    // Of fewer nobody can conclude anything.
    guard runs > 2 else { return "" }
    if lossy == 0 {
      let most = ExactBinomial.upperBound(events: 0, runs: runs)
      return " At most \(Readable.share(most)) of such runs lose messages (95 % confidence)."
    }
    let least = ExactBinomial.lowerBound(events: lossy, runs: runs)
    return " At least \(Readable.share(least)) of such runs lose messages (95 % confidence)."
  }

  /// What was violated though no verdict depends on it.
  func unasked(in cohort: Cohort) -> String {
    let guarantees = Guarantee.all(including: results.flatMap(\.run.guarantees))
    let clauses = kinds.flatMap { kind in
      guarantees.compactMap { guarantee -> String? in
        let count = cohort.results.count { result in
          result.run.queues(of: kind).contains {
            $0.finding(guarantee)?.judgement == .violated && !$0.decides(guarantee)
          }
        }
        if count == 0 { return nil }
        return "\(kind.displayName) \(guarantee.rawValue) in \(Readable.counted(count, "run"))"
      }
    }
    return clauses.isEmpty
      ? "" : "Violated but not required: \(Readable.list(clauses))."
  }

  private var verdicts: String {
    results.isEmpty ? "" : "The verdict was \(results.map(\.verdict).tally)."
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
          : "Some runs were named more than once; each counts once.")
    }
    return sentences.joined(separator: " ")
  }

  private var proofs: String {
    let doubtful = results.filter { $0.run.faultCourses.contains(where: \.isInDoubt) }
    if doubtful.isEmpty { return faults.isEmpty ? "" : "Every planned fault was verified." }
    return "In \(Readable.counted(doubtful.count, "run")) a planned fault was not verified; such "
      + "runs count as not tested unless they found a violation."
  }
}

extension CampaignSummary.Cohort {
  /// The queue types that its runs have.
  var kinds: [QueueKind] {
    QueueKind.allCases.filter { kind in results.contains { !$0.run.queues(of: kind).isEmpty } }
  }

  /// What precedes a sentence about it.
  var prefix: String { title.isEmpty ? "" : title + ": " }
}

extension [Verdict] {
  /// `valid in 2 and invalid in 1`.
  var tally: String {
    let present = Verdict.allCases.filter(contains)
    return Readable.list(
      present.map { verdict in "\(verdict.rawValue) in \(count { $0 == verdict })" })
  }
}

extension CampaignSummary {
  /// The answer for each queue type, and the figures of each run; nil unless every run is of an
  /// application.
  var applicationBlocks: [Block]? {
    let runs = results.map(\.run)
    guard !runs.isEmpty, runs.allSatisfy({ $0.applicationKind != nil }) else { return nil }
    let named = runs.map {
      (RichText.text("\($0.schedule.name), seed \($0.identity.seedText)"), $0)
    }
    return [
      .list(texts: ApplicationAnswer.all(in: runs).map(\.text)),
      .table(DataTable(applicationRuns: named)),
    ]
  }
}
