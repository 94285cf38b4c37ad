import Environment
import Exploration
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

  private var finding: TrackedFinding { group.first }
  private var lastNight: NightID? { finding.sightings.last?.night }
  private var explanation: FindingExplanation? { finding.explanation }

  /// Without the path of the `store`, commands are relative to it.
  init(_ group: FindingGroup, store: String? = nil) {
    self.group = group
    run = group.first.sightings.last?.directoryInStore.map { (store.map { $0 + "/" } ?? "") + $0 }
    isInStore = store == nil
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

  /// Where RabbitMQ documents it, for a reader who has only the summary.
  var source: RichText? {
    guard explanation?.kind == .documented, finding.signature.queueType == .mirrored else {
      return nil
    }
    let pages = ["partitions", "ha"].map {
      RichText.code(VendorPromise.address(of: $0, hasMirroredQueues: true))
    }
    return .text("RabbitMQ's documentation: ") + RichText(joining: pages, separator: " and ")
  }

  /// Why it is of that kind.
  var reason: String? {
    explanation.map { explanation in
      let queues = finding.signature.queueType.map { " of \($0.displayName) queues" } ?? ""
      let remedy = finding.signature.queueType == .mirrored ? " Quorum queues avoid it." : ""
      return switch explanation.kind {
      case .documented: "RabbitMQ documents this behaviour\(queues) under such faults." + remedy
      case .knownBug: explanation.bugs.map { "It matches \($0)." }.joined(separator: " ")
      case .unexplained:
        Self.account(of: explanation.queues) ?? explanation.lead
          ?? "It matches no documented behaviour and no known bug."
      }
    }
  }

  /// Says which queues to look at, if known bugs explain the others.
  private static func account(of queues: [QueueCause]) -> String? {
    let open = queues.filter { !$0.isExplained }.map(\.queue)
    guard !open.isEmpty else { return nil }
    let bugs = queues.flatMap(\.bugNames).uniqued()
    return "Known bugs explain \(queues.count - open.count) of its \(queues.count) queues, but not "
      + "\(Readable.list(open)). The queues have the signs of \(Readable.list(bugs))."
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
      case .replay: ("replay", "known bug", " on a version with the fix")
      case .accept:
        ("accept", explanation?.kind == .documented ? "documented failure" : "known bug", "")
      }
    }
  }

  /// What to do, in words that introduce the `commands`.
  var instruction: String {
    guard let step else {
      let acceptance = finding.acceptance.map { " Accepted: " + Readable.shortened($0, to: 200) }
      return "Nothing to do." + (acceptance ?? "")
    }
    let place = isInStore ? ", from the store's directory" : ""
    let text =
      switch step {
      case .shrink: "Shrink it to a small scenario and a bug report" + place
      case .rerun: "Run it again, and read its report"
      case .replay: "Replay it on a version with the fix before you upgrade" + place
      case .accept where finding.sightings.last?.record.outcome?.inconclusive != nil:
        "Its run was also inconclusive, so nights pass only with its scenario under \"exclude\" in "
          + "the matrix. To keep running it, add this to \"accepted\" in the nightly file"
      case .accept:
        "Accept it, so that nights pass. Add this to \"accepted\" in the nightly file, write your "
          + "own reason into it"
          + (lastNight.map { ", and repeat the command with --night \($0)" } ?? "")
      }
    let expiry = finding.expiredAcceptance.map { "Its acceptance expired on \($0). " } ?? ""
    let excess =
      finding.exceedsAcceptance
      ? "Its entry under \"accepted\" covers another cause; \"cause: any\" would cover all. " : ""
    return expiry + excess + text + ":"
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
    case .accept?:
      let bugs = (explanation?.bugNames ?? []).map { "bug: " + $0 }
      // The next seed meets the same bug in another cell, where its finding has another ID.
      if !bugs.isEmpty, finding.sightings.last?.record.outcome?.scope?.behaviours.isEmpty == false {
        return bugs.map { "{\($0), reason: \(kind ?? "")}" }
      }
      let causes = bugs.isEmpty ? ["cause: \(explanation?.kind.rawValue ?? "")"] : bugs
      return group.findings.flatMap { finding in
        causes.map { "{finding: \"\(finding.id)\", \($0), reason: \(kind ?? "")}" }
      }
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
  /// Such as `To do: accept 2 known bugs.`; nil if the night has not passed, and neither a finding
  /// nor an error is the reason.
  var tasks: String? {
    let advice = FindingGroup.all(of: findings).map { FindingAdvice($0) }
    var tasks = advice.compactMap(\.task).grouped { [$0.verb, $0.subject] }.map { alike in
      "\(alike[0].verb) \(Readable.counted(alike.count, alike[0].subject))\(alike[0].place)"
    }
    if night.countedRuns.contains(where: \.couldNotRun) {
      tasks.append("fix what kept the test from running, then repeat the command")
    }
    if tasks.isEmpty { return exitCode == 0 && rulesWarning == nil ? "Nothing to do." : nil }
    return "To do: \(tasks.joined(separator: "; "))."
  }
}
