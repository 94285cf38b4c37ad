import Diagnosis
import Environment
import Judging
import Operations
import Program
import Report

/// What every summary of a night says about a cause of findings: whether it is known, and what to
/// do next.
struct FindingAdvice {
  enum Step {
    case shrink, rerun, replay, accept
  }

  private let group: FindingGroup
  /// The directory of the last sighting, as the commands name it.
  private let run: String?
  private let isInStore: Bool
  private let violation: ClaimViolation?

  private var finding: TrackedFinding { group.first }
  private var lastNight: NightID? { finding.sightings.last?.night }
  private var explanation: FindingExplanation? { finding.explanation }

  /// Without the path of the `store`, commands are relative to it.
  init(_ group: FindingGroup, store: String? = nil) {
    self.group = group
    run = group.first.sightings.last?.directoryInStore.map { (store.map { $0 + "/" } ?? "") + $0 }
    isInStore = store == nil
    violation = group.violation()
  }

  /// Nil if it is not known.
  var kind: String? {
    explanation.map {
      switch $0.kind {
      case .documented: "Documented behaviour"
      case .knownBug: "Known bug"
      case .unexplained: "Unexplained"
      }
    }
  }

  /// What it means for a user; nil if it violates no claim.
  var consequence: String? { violation?.consequence }

  /// Its cause, with the fixed version and the report.
  var causeLines: [RichText] {
    violation?.causeLines
      ?? [explanation?.queueAccount ?? explanation?.lead].compactMap { $0.map(RichText.text) }
  }

  /// Nil unless the finding fails the night.
  var step: Step? {
    guard finding.failsNight else { return nil }
    guard let explanation else { return .rerun }
    return switch explanation.kind {
    case .documented: .accept
    case .knownBug: explanation.fixedVersion != nil && run != nil ? .replay : .accept
    case .unexplained: explanation.selector != nil && run != nil ? .shrink : .rerun
    }
  }

  /// The step in a few words, for the opening of a summary.
  fileprivate var task: (verb: String, subject: String, place: String)? {
    step.map {
      switch $0 {
      case .shrink: ("shrink", "unexplained failure", "")
      case .rerun: ("repeat", "failed run", "")
      case .replay: ("replay", "explained failure", " on a version with the fix")
      case .accept:
        (
          "until then, accept",
          explanation?.kind == .documented ? "documented failure" : "explained failure",
          " to let nights pass"
        )
      }
    }
  }

  /// What to do, in words that introduce the `commands`.
  var instruction: String {
    guard let step else {
      let remedy = finding.isOpen ? violation.map { "To remove it, \($0.remedy)." } : nil
      let acceptance = finding.acceptance.map {
        "It does not fail the night, because it is accepted: " + Readable.shortened($0, to: 200)
      }
      let texts = [remedy, acceptance].compactMap(\.self)
      return texts.isEmpty ? "Nothing to do." : texts.joined(separator: " ")
    }
    let place = isInStore ? ", from the store's directory" : ""
    let text =
      switch step {
      case .shrink: "Shrink it to a small scenario and a bug report" + place
      case .rerun: "Run it again, and read its report"
      case .replay: "Replay it on a version with the fix before you upgrade" + place
      case .accept: "Accepting it changes only the exit code. To do so, " + howToAccept
      }
    let expiry = finding.expiredAcceptance.map { "Its acceptance expired on \($0). " } ?? ""
    let excess =
      finding.exceedsAcceptance
      ? "Its entry under \"accepted\" covers another cause; \"cause: any\" would cover all. " : ""
    let remedy = step == .accept ? violation.map { "To remove it, \($0.remedy). " } : nil
    return expiry + excess + (remedy ?? "") + text + ":"
  }

  private var howToAccept: String {
    "add this to \"accepted\" in the nightly file, write your own reason into it"
      + (lastNight.map { ", and repeat the command with --night \($0)" } ?? "")
  }

  /// How to let nights pass until an upgrade brings the fix; nil for the other steps.
  var interimAcceptance: (instruction: String, entries: [String])? {
    guard step == .replay else { return nil }
    return ("To accept it until you upgrade, \(howToAccept):", acceptedEntries)
  }

  private var acceptedEntries: [String] {
    let bugs = (explanation?.bugNames ?? []).map { "bug: " + $0 }
    // The next seed meets the same bug in another cell, where its finding has another ID.
    if !bugs.isEmpty, finding.sightings.last?.record.outcome?.scope?.behaviours.isEmpty == false {
      return bugs.map { "{\($0), reason: \(kind ?? "")}" }
    }
    let causes = bugs.isEmpty ? ["cause: \(explanation?.kind.rawValue ?? "")"] : bugs
    return group.findings.flatMap { finding in
      causes.map { "{finding: \"\(finding.id)\", \($0), reason: \(kind ?? "")}" }
    }
  }

  /// A shell command, or the entries for the nightly file.
  var commands: [String] {
    let directory = ShellWord.quoted(run ?? "")
    switch step {
    case .shrink?:
      let selector = ShellWord.quoted(explanation?.selector ?? "")
      return ["stoat shrink \(directory) --finding \(selector) --output \(finding.id).yaml"]
    case .replay?:
      let version = ShellWord.quoted(explanation?.fixedVersion ?? "")
      let replay = "stoat replay \(directory) --rabbitmq \(version)"
      return ["stoat rabbitmq install \(version) && " + replay]
    case .accept?: return acceptedEntries
    case .rerun?:
      guard let command = finding.sightings.last?.record.outcome?.reproduce else { return [] }
      let expectation = finding.cell.settings.first { $0.name == "expect" }?.value
      let isUnmet = finding.signature.guarantee == FindingSignature.expectation
      // Commands that were stored before 0.5.0 lack the option.
      guard isUnmet, let expectation, !command.contains(" --expect ") else { return [command] }
      return ["\(command) --expect \(ShellWord.quoted(expectation))"]
    case nil: return []
    }
  }
}

extension NightSummary {
  /// Such as `To do: upgrade to RabbitMQ 4.3.3 or later.`; nil if the night has not passed, and no
  /// run is the reason.
  var tasks: String? {
    let advice = FindingGroup.all(of: findings).map { FindingAdvice($0) }
    // Accepting a violation does not remove it, so its remedy stays.
    let violations = claims().violations
    var tasks = ClaimViolation.remedies(
      of: violations.filter { $0.cause?.kind ?? .unexplained != .unexplained })
    if tasks.count > 3 { tasks = tasks.prefix(2) + ["see the other findings"] }
    let open = FindingGroup.all(of: findings.filter { $0.isOpen && !$0.failsNight })
    tasks += open.compactMap { $0.violation() }.filter {
      $0.cause?.kind ?? .unexplained == .unexplained
    }
    .prefix(1).map(\.remedy)
    tasks += advice.compactMap(\.task).grouped { [$0.verb, $0.subject] }.map { alike in
      "\(alike[0].verb) \(Readable.counted(alike.count, alike[0].subject))\(alike[0].place)"
    }
    if night.countedRuns.contains(where: \.couldNotRun) {
      tasks.append("fix what kept the test from running, then repeat the command")
    }
    if night.countedRuns.contains(where: { !$0.couldNotRun && $0.outcome?.inconclusive != nil }) {
      tasks.append("take the next step of each inconclusive run, then start a new night")
    }
    if !crashes.isEmpty, exitCode == 0 { tasks.append("look into the crashes in the broker logs") }
    if tasks.isEmpty {
      return exitCode == 0 && rulesWarning == nil
        ? "Nothing to do for the faults that were tested." : nil
    }
    return "To do: \(tasks.joined(separator: "; "))."
  }
}
