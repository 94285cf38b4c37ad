import Environment
import Harness
import Judging
import Operations

extension TrackedFinding {
  /// The signature in words, such as `mirrored at-least-once`.
  var title: String { Readable.printable(signature.text) }

  /// That of its last sighting; nil if an earlier release recorded it.
  var explanation: FindingExplanation? {
    sightings.last?.record.outcome?.explanation(of: signature)
  }

  /// What happened, without the counterexample.
  var sentence: String {
    Readable.shortened(explanation?.sentence ?? sentenceOfEarlierRelease, to: 300)
  }

  private var sentenceOfEarlierRelease: String {
    let figures = sightings.last?.record.outcome?.figures.first {
      $0.queueType == signature.queueType
    }
    guard signature.guarantee == Guarantee.atLeastOnce.rawValue, !signature.isControl,
      let figures, figures.lost > 0
    else { return Readable.sentence("\(title): \(detail)") }
    return Readable.sentence(figures.queueType.displayName)
      + " queues lost \(Readable.count(figures.lost)) of "
      + Readable.counted(figures.confirmed, "confirmed message") + "."
  }

  /// Such as `intermittent (3 of 8 runs)` or `not seen again in 4 runs`.
  var statusText: String {
    let share = "\(Readable.count(failures)) of \(Readable.counted(runs, "run"))"
    switch status {
    case .new: return "first seen tonight (\(share))"
    case .stillFailing: return "still failing (\(share))"
    case .intermittent: return "intermittent (\(share))"
    case .notSeenAgain:
      let text = "not seen again in \(Readable.counted(runsSinceLastSeen, "run"))"
      return isOpen ? text : text + ", closed"
    case .notRetested: return isOpen ? "not retested" : "no longer in the matrix, dropped"
    }
  }

  /// Such as `Still failing (3 of 3 runs) in losing`.
  var occurrence: String {
    "\(Readable.sentence(statusText)) in \(Readable.shortened(cell.label, to: 80))"
  }

  /// The detail, and whether it is or was accepted.
  var detailWithAcceptance: String {
    let shown = Readable.shortened(detail, to: 300)
    if let acceptance { return "\(shown); accepted: \(Readable.shortened(acceptance, to: 80))" }
    if let expiredAcceptance { return "\(shown); its acceptance expired on \(expiredAcceptance)" }
    return shown
  }
}

extension TrackedFinding.Sighting {
  /// The run's report, relative to its night's directory; nil if the run has no directory.
  var reportInNight: String? { record.directory.map { "runs/\($0)/report.html" } }

  var directoryInStore: String? { record.directory.map { "nights/\(night)/runs/\($0)" } }
  var reportInStore: String? { directoryInStore.map { $0 + "/report.html" } }
}

extension NightSummary {
  /// The exit code in a word.
  var resultWord: String {
    switch exitCode {
    case 0: "passed"
    case 1: "failed"
    default: "incomplete"
    }
  }

  /// Whether the exit code passes over a finding that is open.
  var hasAcceptedFindings: Bool { findings.contains { $0.isOpen && $0.acceptance != nil } }

  /// The crashes that no fault explains, each once with its first cell.
  var crashes: [String] { crashes(in: night.countedRuns) }

  /// Without those that the cause of an inconclusive run names.
  var otherCrashes: [String] {
    crashes(
      in: night.countedRuns.filter { run in
        !(run.outcome?.details?.crashes ?? []).allSatisfy { run.advice?.cause.contains($0) == true }
      })
  }

  private func crashes(in runs: [CountedRun]) -> [String] {
    let all = runs.filter { $0.run.purpose != .canary }.flatMap { counted in
      (counted.outcome?.details?.crashes ?? []).map { (text: $0, cell: counted.run.cell) }
    }
    return all.grouped(by: \.text).map { same in
      let label = night.plan.cells.first { $0.id == same[0].cell }?.label ?? "\(same[0].cell)"
      return Readable.printable("\(label): \(same[0].text)")
    }
  }

  /// A warning if the rules of some verdicts have been corrected since; nil if all are today's.
  var rulesWarning: String? {
    let outcomes = night.records.filter { $0.run.purpose != .canary }.compactMap(\.outcome)
    guard outcomes.contains(where: { $0.rules ?? .possibility < .current }) else { return nil }
    return "Runs of this night were checked under rules that have since been corrected, so a pass "
      + "may be wrong. Run stoat verify on the night to see which verdicts change."
  }

  /// Whether errors or host failures ended every run that started.
  private var isUntested: Bool {
    let started = night.countedRuns.filter { $0.run.purpose != .canary && $0.record != nil }
    return !started.isEmpty && started.allSatisfy(\.couldNotRun)
  }

  /// The errors and host failures that the night got over, each once.
  var setbacks: [String] {
    let runs = night.countedRuns.filter { $0.progress == .finished && !$0.couldNotRun }
    let causes = runs.compactMap(\.record?.errors.first).grouped(by: \.self)
    return causes.prefix(3).map { same in
      "\(Readable.counted(same.count, "run")) could not run at first, and finished later: "
        + same[0].firstSentence
    }
  }

  /// The answer in one sentence, most serious part first.
  var composedHeadline: String {
    let finished = cells.reduce(0) { $0 + $1.finished }
    let planned = cells.reduce(0) { $0 + $1.planned }
    let runs = Readable.counted(finished, "run")
    let causes = FindingGroup.all(of: findings).map(\.first)
    let failing = causes.filter(\.failsNight)
    let accepted = causes.count { $0.isSeenTonight && $0.acceptance != nil }
    let gone = findings.count { $0.status == .notSeenAgain && $0.acceptance == nil }
    var clauses: [String] = []
    if canary == .missed {
      clauses.append("the harness missed a planted bug, so passing runs prove nothing")
    }
    if !failing.isEmpty {
      let new = failing.count { $0.status == .new }
      let recurring = failing.count - new
      let change =
        new == 0
        ? "nothing new: \(Readable.counted(recurring, "failure")) recurred"
        : "\(Readable.counted(new, "failure")) appeared"
          + (recurring > 0 ? " and \(Readable.count(recurring)) recurred" : "")
      let failed = Readable.count(cells.reduce(0) { $0 + $1.failing })
      clauses.append("\(change) in \(failed) of \(runs)")
      if accepted > 0 {
        clauses.append("\(Readable.counted(accepted, "other is", "others are")) accepted")
      }
    } else if isUntested {
      clauses.append("the test could not run, which says nothing about the broker")
    } else if finished == 0 {
      clauses.append(planned == 0 ? "no runs were planned" : "no run finished")
    } else if accepted > 0 {
      clauses.append("\(Readable.counted(accepted, "accepted failure")) and no others in \(runs)")
    } else {
      clauses.append("no findings in \(runs)")
    }
    if gone > 0 { clauses.append("\(Readable.counted(gone, "earlier finding")) not seen again") }
    let waiting = causes.count {
      $0.isOpen && !$0.isSeenTonight && ($0.status == .notRetested || $0.acceptance != nil)
    }
    if waiting > 0 {
      clauses.append(
        "\(Readable.counted(waiting, "earlier failure is", "earlier failures are")) still open")
    }
    let inconclusive = cells.reduce(0) { $0 + $1.inconclusive }
    let share =
      inconclusive > 0 ? ", with " + Readable.counted(inconclusive, "inconclusive run") : ""
    if !gaps.isEmpty, !isUntested || !failing.isEmpty {
      clauses.append("the night is incomplete" + share)
    }
    return Readable.sentence(clauses.joined(separator: "; ")) + "."
  }
}

extension String {
  /// The cause in an error message, without the advice that follows it.
  fileprivate var firstSentence: String {
    let causes = textLines.map { $0.split(separator: ". ").first ?? "" }
    let text = Readable.shortened(Readable.printable(causes.joined(separator: "; ")), to: 300)
    return text.hasSuffix(".") ? text : text + "."
  }
}
