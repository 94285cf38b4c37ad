import Environment
import Program
import Harness
import Judging

extension NightSummary {
  /// Tallies a night's counted runs, given its tracked findings.
  init(of night: Night, runs: [CountedRun], findings: [TrackedFinding]) {
    let canaryRun = runs.first { $0.run.purpose == .canary }
    let tests = runs.filter { $0.run.purpose != .canary }
    let canary = Self.canaryState(canaryRun?.outcome)
    var gaps = Self.gapSentences(of: night, runs: tests)
    if canary == .notRun, canaryRun != nil || night.status.shard == nil {
      gaps.append(Self.canaryGap(canaryRun))
    }
    var exitCode: Int32 = gaps.isEmpty ? 0 : ExitStatus.unknown
    if canary == .missed || findings.contains(where: \.failsNight) { exitCode = 1 }
    var retries = 0
    for record in runs.compactMap(\.record) {
      retries += max(0, record.errors.count - (record.state == .failed ? 1 : 0))
    }
    self.init(
      night: night, headline: "", exitCode: exitCode, findings: findings,
      cells: Self.tallies(of: night, runs: tests, findings: findings), canary: canary,
      retries: retries, gaps: gaps)
    headline = composedHeadline
  }

  private static func canaryState(_ outcome: RunOutcome?) -> NightSummary.Canary {
    guard let outcome else { return .notRun }
    if outcome.verdict == .valid { return .missed }
    let hasViolation = outcome.findings.contains {
      $0.signature.guarantee != FindingSignature.expectation
    }
    return outcome.verdict == .invalid && hasViolation ? .detected : .notRun
  }

  private static func canaryGap(_ run: CountedRun?) -> String {
    switch run?.progress {
    case .finished: sentence("The canary was inconclusive", run?.outcome?.inconclusive)
    case .failed: sentence("The canary failed with an error", run?.record?.errors.last)
    case .interrupted, .notStarted, nil: "The canary did not run."
    }
  }

  private static func gapSentences(of night: Night, runs: [CountedRun]) -> [String] {
    func place(_ run: CountedRun) -> String {
      let label = night.plan.cells.first { $0.id == run.run.cell }?.label ?? "\(run.run.cell)"
      return "\(label), seed \(run.run.seed)"
    }
    var gaps: [String] = []
    let status = night.status
    switch status.phase {
    case .running: gaps.append("The night is still running, or its process was killed.")
    case .interrupted: gaps.append(sentence("The night was interrupted", status.reason))
    case .ended: break
    }
    let missing = runs.count { $0.progress == .notStarted || $0.progress == .interrupted }
    if missing > 0 {
      let share = "\(Readable.count(missing)) of \(Readable.counted(runs.count, "planned run"))"
      gaps.append(sentence("\(share) did not run", status.phase == .ended ? status.reason : nil))
    }
    let causes = runs.filter(\.couldNotRun).map {
      $0.outcome?.inconclusive ?? $0.record?.errors.last ?? "no reason was recorded"
    }.grouped(by: \.self)
    gaps += causes.prefix(3).map { same in
      sentence(
        "\(Readable.counted(same.count, "run")) could not run", same[0].replacing("\n", with: "; "))
    }
    if causes.count > 3 {
      gaps.append(
        "\(Readable.counted(causes.dropFirst(3).joined().count, "more run")) could not run.")
    }
    let undecided = runs.filter { $0.isInconclusive && !$0.couldNotRun }
    let doubts = undecided.grouped { [$0.run.cell.description, $0.advice?.step] }
    gaps += doubts.prefix(5).map { same in
      let text = same.count == 1 ? "was inconclusive" : "were inconclusive, such as"
      let count = "\(Readable.counted(same.count, "run")) \(text)"
      guard let advice = same[0].advice else {
        return sentence(
          count, "\(same[0].outcome?.inconclusive ?? "no reason was recorded") (\(place(same[0])))")
      }
      return Readable.printable("\(count) (\(place(same[0]))). \(advice.cause) \(advice.step)")
    }
    if doubts.count > 5 {
      let more = Readable.counted(
        doubts.dropFirst(5).joined().count, "more run was", "more runs were")
      gaps.append("\(more) inconclusive; the night's page gives each cause.")
    }
    return gaps
  }

  private static func sentence(_ text: String, _ reason: String?) -> String {
    guard let reason, !reason.isEmpty else { return text + "." }
    return Readable.printable("\(text): \(reason)") + (reason.hasSuffix(".") ? "" : ".")
  }

  private static func tallies(
    of night: Night, runs: [CountedRun], findings: [TrackedFinding]
  ) -> [CellTally] {
    let runsByCell = Dictionary(grouping: runs, by: \.run.cell)
    let seenByCell = Dictionary(grouping: findings.filter(\.isSeenTonight), by: \.cell.id)
    var tallies: [CellTally] = []
    for cell in night.plan.cells {
      let own = runsByCell[cell.id] ?? []
      if own.isEmpty, night.status.shard != nil { continue }
      let seen = seenByCell[cell.id] ?? []
      let failing = Set(seen.filter(\.failsNight).map(\.signature))
      var tally = CellTally(cell: cell, state: .passed)
      tally.planned = own.count
      tally.finished = own.count { $0.progress == .finished }
      tally.errors = own.count { $0.progress == .failed }
      tally.notRun = tally.planned - tally.finished - tally.errors
      tally.inconclusive = own.count { $0.isInconclusive }
      tally.failing = own.compactMap(\.outcome).count { outcome in
        outcome.findings.contains { !outcome.isExcused($0) && failing.contains($0.signature) }
      }
      if tally.failing > 0 {
        tally.state = .failing
      } else if tally.finished == 0 {
        tally.state = .notRun
      } else if tally.finished < tally.planned || tally.inconclusive > 0 {
        tally.state = .incomplete
      } else if !seen.isEmpty {
        tally.state = .accepted
      }
      tallies.append(tally)
    }
    return tallies
  }
}

extension CountedRun {
  fileprivate var isInconclusive: Bool {
    progress == .finished && (outcome == nil || outcome?.inconclusive != nil)
  }
}
