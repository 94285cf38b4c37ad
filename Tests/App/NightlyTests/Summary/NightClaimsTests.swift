import CanonicalJSON
import Judging
import Operations
import Report
import Testing

@testable import Nightly

@Suite struct NightClaimsTests {
  private let cell = sampleCell("losing")

  private func record(_ seed: UInt64, losing kinds: [QueueKind], isKnown: Bool = true) -> RunRecord
  {
    let losses = kinds.map {
      RunFinding(FindingSignature(queueType: $0, guarantee: "at-least-once"), detail: "")
    }
    var record = sampleRecord(cell, seed: seed, findings: losses)
    let answers = [QueueKind.mirrored, .quorum].map {
      RunOutcome.Scope.Answers(
        queueType: $0, knowsLosses: isKnown, linearizable: kinds.contains($0) ? .no : .yes)
    }
    record.outcome?.scope = RunOutcome.Scope(
      hosts: ["mq1", "<b>"], faults: ["kill"], answers: answers)
    if !isKnown { record.outcome?.held = [] }
    return record
  }

  @Test(arguments: [
    ([QueueKind.mirrored], true, "Quorum queues were safer"),
    ([.quorum], true, "Mirrored queues were safer"),
    ([.mirrored, .quorum], true, "both lost confirmed"),
    ([], true, "rank neither"), ([], false, "No run could tell"),
  ])
  func everySummaryOpensWithTheAnswer(lossy: [QueueKind], isKnown: Bool, answer: String) {
    var tracker = FindingTracker()
    let summary = tracker.add(
      sampleNight(1, cells: [cell], records: [record(1, losing: lossy, isKnown: isKnown)]))
    let page = NightPage(summary, directory: "").text
    for text in [summary.markdown, summary.terminalText(store: "s"), page] {
      #expect(text.contains(answer) && text.contains("RabbitMQ 3.13.7 on mq1"))
    }
    #expect(!page.contains("<b>"))
  }

  @Test(arguments: [false, true]) func everySummaryWarnsOfOverload(isOverloaded: Bool) {
    var (tracker, run) = (FindingTracker(), record(1, losing: []))
    run.outcome?.isOverloaded = isOverloaded
    let summary = tracker.add(sampleNight(1, cells: [cell], records: [run]))
    let page = NightPage(summary, directory: "").text
    for text in [summary.markdown, summary.terminalText(store: "s"), page] {
      #expect(text.contains("overloaded") == isOverloaded)
    }
  }

  @Test func onlyRunsOfOnePlanAreCompared() {
    func part(_ name: String, _ kind: QueueKind, seed: UInt64) -> (cell: Cell, record: RunRecord) {
      var cell = sampleCell("\(name)-\(kind.rawValue)")
      cell.settings = [Cell.Setting("scenario", name), Cell.Setting("queue-types", kind.rawValue)]
      var record = sampleRecord(cell, seed: seed)
      record.outcome?.figures.removeAll { $0.queueType != kind }
      record.outcome?.held.removeAll { $0.queueType != kind }
      return (cell, record)
    }
    let parts = [
      part("crash", .mirrored, seed: 1), part("crash", .quorum, seed: 1),
      part("blackout", .quorum, seed: 1),
    ]
    let records =
      parts.map(\.record) + [
        part("crash", .quorum, seed: 2).record, record(1, losing: [.mirrored]),
        record(2, losing: [], isKnown: false),
      ]
    var tracker = FindingTracker()
    let summary = tracker.add(sampleNight(1, cells: parts.map(\.cell) + [cell], records: records))
    func runs(_ groups: [PlanComparison.Group]) -> [String] {
      groups.map { "\($0.scenario) \($0.entries.map(\.runs))" }.sorted()
    }
    let comparison = summary.claims().comparison
    #expect(runs(comparison.compared) == ["crash [1, 1]", "losing [1, 1]"])
    #expect(runs(comparison.others) == ["blackout [1]", "crash [1]", "losing [1, 1]"])
    #expect(
      summary.comparison.entries.map(\.totals.runs) == [2, 4], "the key comparison still pools")
  }

  @Test func anAcceptedBugKeepsItsConsequenceAndFixOnLaterPages() throws {
    let signature = FindingSignature(queueType: .quorum, guarantee: "state-machine-safety")
    var failing = sampleRecord(
      cell, seed: 1, findings: [RunFinding(signature, detail: "committed alone")])
    var explanation = FindingExplanation(
      signature: signature, kind: .knownBug, sentence: "It committed alone.")
    explanation.bugNames = ["outdated-ack"]
    failing.outcome?.explanations = [explanation]
    var clean = sampleRecord(cell, seed: 2)
    clean.outcome?.held.append(signature)
    var (tracker, entry) = (FindingTracker(), AcceptedFinding(reason: "We upgrade in March."))
    entry.bug = "outdated-ack"
    for (number, record) in [failing, clean].enumerated() {
      var night = sampleNight(number + 1, cells: [cell], records: [record])
      night.plan.accepted = [entry]
      let summary = tracker.add(night)
      #expect(
        summary.exitCode == 0 && summary.claims().lossAnswers.map(\.kind) == [.noneFound, .atRisk])
      let page = NightPage(summary, directory: "").text
      for text in [summary.markdown, summary.terminalText(store: "s"), page] {
        for fact in [
          "lose confirmed messages", "4.3.3", "reports/outdated-ack.md", "violated",
        ] {
          #expect(text.contains(fact), "\(fact) in night \(number + 1)")
        }
        #expect(!text.contains("Nothing to do"))
      }
    }
  }

  @Test(arguments: [([1], 36), ([1, 2, 3], 36), ([1, 8, 15], 180), ([1, 2, 9, 10], 36)])
  func theNextNightIsDueAfterTheUsualInterval(days: [Int], hours: Int) throws {
    let nights = days.map { sampleNight($0, cells: [], records: []) }
    let last = try #require(nights.last)
    #expect(DueNotice(nights: nights).deadline == last.plan.started + hours * 3_600)
  }

  @Test func pairsAddUpOverNights() throws {
    let nights = [
      ["nack-requeues", "purges"], ["nack-requeues", "resends"], ["purges", "nack-requeues"],
    ].enumerated()
      .map { number, names in
        var run = record(1, losing: [])
        run.outcome?.scope?.behaviours = names.map {
          BehaviourTally(name: $0, queues: 1, occurrences: 1)
        }
        run.outcome?.details = RunDetails(combinations: [names])
        return sampleNight(number + 1, cells: [cell], records: [run])
      }
    let version = try #require(CoverageHistory(nights).versions.first)
    #expect(version.pairs.covered == 2 && version.nights["nack-requeues"]?.count == 3)
  }
}
