import Harness
import Operations
import Testing

@testable import Judging
@testable import Report

/// The reports about many runs count what the runs say, no more and no less.
extension RouteAgreementTests {
  func together(_ results: [CompareResult]) {
    let summary = CampaignSummary(results)
    #expect(summary.results.count == results.count && summary.doubles == 0)
    let documents = [CampaignReport(results).markdown, CampaignReport(results).html]
    for verdict in Verdict.allCases {
      let count = results.count { $0.verdict == verdict }
      for text in documents where count > 0 {
        #expect(text.contains("\(verdict.rawValue) in \(count)"), "\(text.prefix(2_000))")
      }
    }
    var lost = 0
    for kind in QueueKind.defaults {
      for cohort in summary.cohorts { lost += losses(kind, cohort.results, documents) }
    }
    cells(of: summary)
    #expect(lost > 0, "the runs are all alike")
    let failures = results.reduce(0) { $0 + JUnitReport([$1]).text.count(of: "<failure ") }
    #expect(failures > 0 && JUnitReport(results).text.count(of: "<failure ") == failures)
  }

  /// Sure losses count whatever else a run cannot tell, and none only where it can; how many.
  private func losses(
    _ kind: QueueKind, _ results: [CompareResult], _ documents: [String]
  ) -> Int {
    let faulted = results.map(\.run).filter {
      !$0.schedule.steps.isEmpty && !$0.queues(of: kind).isEmpty
    }
    let totals = faulted.map { $0.losses(of: kind)?.total ?? 0 }
    let lost = totals.reduce(0, +)
    let telling = zip(faulted, totals).count { run, total in
      total > 0 || run.losses(of: kind) != nil && run.doubtAboutMoreLosses(of: kind) == nil
    }
    let words =
      "lost confirmed messages in \(totals.count { $0 > 0 }) of "
      + "\(Readable.counted(telling, "run")) with faults: \(Readable.count(lost)) of "
    // Of a kind of which no run can tell anything there are no figures.
    if telling == 0 { return lost }
    for text in documents { #expect(text.contains(words), "\(words): \(text.prefix(2_000))") }
    return lost
  }

  /// A cell counts the runs in which its guarantee failed.
  private func cells(of summary: CampaignSummary) {
    let table = summary.claims()
    for column in table.columns {
      for guarantee in Guarantee.allCases {
        let failed = summary.results.filter { $0.run.identity.system == column.broker.stored }.count
        { result in
          (result.run.queues + (result.control?.queues ?? [])).contains {
            $0.kind == column.kind && $0.violates(guarantee)
          }
        }
        let cell = table.cell(.guarantee(guarantee), in: column)
        #expect(
          (cell.map { $0.count(.violated) + $0.count(.notPromised) } ?? 0) == failed, "\(guarantee)"
        )
      }
    }
  }
}

extension String {
  /// How often another text is in this one.
  fileprivate func count(of part: String) -> Int { ranges(of: part).count }
}
