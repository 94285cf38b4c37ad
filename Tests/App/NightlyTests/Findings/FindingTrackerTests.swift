import CanonicalJSON
import Harness
import Judging
import Operations
import Testing

@testable import Nightly

struct FindingTrackerTests {
  private static let cell = sampleCell("losing")

  /// One run per letter: `p` passes, `l` loses messages, `u` is inconclusive, `e` fails with an
  /// error and `-` does not start.
  private static func night(_ number: Int, _ runs: String) -> Night {
    var records: [RunRecord] = []
    var missing: [PlannedRun] = []
    for (index, letter) in runs.enumerated() {
      let findings: [RunFinding] = letter == "l" ? [sampleLoss] : []
      var record = sampleRecord(cell, seed: UInt64(index), findings: findings)
      if letter == "u" {
        record.outcome?.verdict = .unknown
        record.outcome?.inconclusive = "the run ended early"
      } else if letter == "e" {
        record.state = .failed
        record.outcome = nil
        record.errors = ["no port", "no port"]
      }
      if letter == "-" { missing.append(record.run) } else { records.append(record) }
    }
    var night = sampleNight(number, cells: [cell], records: records)
    night.plan.runs += missing
    return night
  }

  private static func summary(_ night: Night) -> NightSummary {
    var tracker = FindingTracker()
    return tracker.add(night)
  }

  @Test(
    arguments: [
      (["p", "l", "p"], [0, 1, 0], "not seen again in 1 run"),
      (["lp"], [1], "first seen tonight (1 of 2 runs)"),
      (["l", "ll"], [1, 1], "still failing (3 of 3 runs)"),
      (["l", "pp", "lu"], [1, 0, 1], "intermittent (2 of 4 runs)"),
      (["l", "ue-"], [1, 2], "not retested"),
      (["l", "ppppppppp"], [1, 0], "not seen again in 9 runs"),
      (["l", "ppppp", "ppppp"], [1, 0, 0], "not seen again in 10 runs, closed"),
      (["l", "pppppppppp", "l"], [1, 0, 1], "first seen tonight (1 of 1 run)"),
      (["lppp", "ppppppppppp"], [1, 0], "not seen again in 11 runs"),
      (["lppp", "pppppppppppp"], [1, 0], "not seen again in 12 runs, closed"),
    ] as [([String], [Int32], String)])
  func statuses(nights: [String], exitCodes: [Int32], status: String) {
    var tracker = FindingTracker()
    var summaries: [NightSummary] = []
    for (index, runs) in nights.enumerated() {
      summaries.append(tracker.add(Self.night(index + 1, runs)))
    }
    let last: [TrackedFinding] = summaries.last?.findings ?? []
    #expect(summaries.map(\.exitCode) == exitCodes)
    #expect(last.map(\.statusText) == [status])
    #expect(tracker.open.isEmpty == status.hasSuffix("closed"))
  }

  @Test(
    arguments: [
      ("pp", .passed, 0), ("pl-", .failing, 1), ("--", .notRun, 1), ("e", .notRun, 1),
      ("pu", .incomplete, 1), ("pue-", .incomplete, 3),
    ] as [(String, NightSummary.CellTally.State, Int)])
  func cellStates(runs: String, state: NightSummary.CellTally.State, gaps: Int) {
    let summary = Self.summary(Self.night(1, runs))
    #expect(summary.cells.map(\.state) == [state])
    #expect(summary.cells.map(\.planned) == [runs.count])
    #expect(summary.gaps.count == gaps)
    #expect(summary.retries == (runs.contains("e") ? 1 : 0))
  }

  @Test(arguments: [(1, 15), (30, 15), (0, nil)] as [(Int, Int?)])
  func aFindingOutlivesNightsWithoutItsCell(daysApart: Int, dropped: Int?) {
    var tracker = FindingTracker()
    let first = tracker.add(Self.night(1, "l")).night.plan.started
    var found: Int?
    for number in 2...20 where found == nil {
      var night = sampleNight(number, cells: [], records: [])
      night.plan.started = first + (number - 1) * daysApart * 86_400
      let summary = tracker.add(night)
      #expect(summary.findings.count == 1)
      if tracker.open.isEmpty { found = number }
    }
    #expect(found == dropped)
  }

  @Test(
    arguments: [(nil, 0), ("2026-03-01", 0), ("2026-02-28", 1)] as [(String?, Int32)])
  func acceptanceExpires(expires: String?, exitCode: Int32) throws {
    var entry = AcceptedFinding(reason: "known")
    entry.queueType = .mirrored
    entry.settings = [Cell.Setting("scenario", "losing")]
    entry.expires = expires
    var night = Self.night(1, "l")
    night.plan.accepted = [entry]
    let summary = Self.summary(night)
    let finding = try #require(summary.findings.first)
    #expect(summary.exitCode == exitCode)
    #expect(finding.expiredAcceptance == (exitCode == 1 ? expires : nil))
    #expect(summary.unusedAcceptances.isEmpty)
  }

  @Test func noEntryAcceptsAFindingOfTheControlRun() throws {
    var control = sampleLoss
    control.signature.isControl = true
    var night = Self.night(1, "l")
    night.records[1].outcome?.findings.append(control)
    night.records[1] = try RunRecord(JSONReader(night.records[1].json, path: "record"))
    night.plan.accepted = [AcceptedFinding(reason: "known")]
    let summary = Self.summary(night)
    #expect(summary.exitCode == 1)
    #expect(summary.findings.map(\.acceptance) == [nil, "known"])
    #expect(Set(summary.findings.map(\.id)).count == 2)
  }

  @Test func everyFieldOfAnEntryHasToMatch() {
    var entries = [AcceptedFinding](repeating: AcceptedFinding(reason: "other"), count: 5)
    entries[0].queueType = .quorum
    entries[1].guarantee = "integrity"
    entries[2].crash = "gm"
    entries[3].settings = [Cell.Setting("scenario", "kill-leader")]
    entries[4].finding = "00000000"
    var night = Self.night(1, "l")
    night.plan.accepted = entries
    let summary = Self.summary(night)
    #expect(summary.exitCode == 1)
    #expect(summary.unusedAcceptances == entries)
    // Only an entry without further fields makes the advice to accept its bug needless.
    for (entry, isGeneral) in entries.map({ ($0, false) }) + [(AcceptedFinding(reason: "a"), true)]
    {
      night.plan.accepted = [entry]
      night.plan.accepted[0].bug = "outdated-ack"
      let everywhere = ["outdated-ack", "two-leaders"].filter(Self.summary(night).acceptsEverywhere)
      #expect(everywhere == (isGeneral ? ["outdated-ack"] : []))
    }
  }

  @Test func anExpectedViolationIsAcceptedUnlessAnotherRunDoesNotExpectIt() {
    var expected = sampleLoss
    expected.isExpected = true
    var records = [sampleRecord(Self.cell, seed: 2, findings: [expected])]
    let accepted = Self.summary(sampleNight(1, cells: [Self.cell], records: records))
    #expect(accepted.exitCode == 0)
    #expect(accepted.cells.map(\.state) == [.accepted])
    records.insert(sampleRecord(Self.cell, seed: 1, findings: [sampleLoss]), at: 0)
    let mixed = Self.summary(sampleNight(1, cells: [Self.cell], records: records))
    #expect(mixed.exitCode == 1)
    #expect(mixed.cells.map(\.failing) == [1])
    #expect(mixed.findings.first?.sightings.last?.record.run.seed == 1)
  }

  @Test(
    arguments: [(.invalid, .detected, 0), (.valid, .missed, 1), (.unknown, .notRun, 2)]
      as [(Verdict, NightSummary.Canary, Int32)])
  func theCanaryIsNeverAFinding(verdict: Verdict, state: NightSummary.Canary, exitCode: Int32) {
    var night = Self.night(1, "p")
    night.records[0].outcome?.verdict = verdict
    let summary = Self.summary(night)
    #expect(summary.canary == state)
    #expect(summary.exitCode == exitCode)
    #expect(summary.findings.isEmpty)
    #expect(summary.headline.contains("missed a planted bug") == (state == .missed))
  }

  @Test func anOpenEndedNightOwesOnlyItsFirstRound() {
    var night = Self.night(1, "p-")
    night.plan.runs[2].round = 1
    #expect(Self.summary(night).exitCode == 2)
    night.plan.isOpenEnded = true
    #expect(Self.summary(night).exitCode == 0)
    night.status.phase = .interrupted
    #expect(Self.summary(night).exitCode == 2)
  }

  @Test func shardsCountOnlyTheirOwnRuns() {
    let cells = ["a", "b", "c", "d"].map { sampleCell($0) }
    let whole = sampleNight(1, cells: cells, records: cells.map { sampleRecord($0, seed: 1) })
    var planned = 0
    for index in 1...2 {
      let shard = Shard(index: index, count: 2)
      var night = whole
      night.status.shard = shard
      night.records = whole.records.filter { shard.owns($0.run, in: whole.plan) }
      let summary = Self.summary(night)
      #expect(summary.exitCode == 0)
      for tally in summary.cells { planned += tally.planned }
    }
    #expect(planned == 4)
  }
}
