import Environment
import Harness
import Judging
import Operations

extension Violation {
  /// Whom it is about, as people call it: a queue, or for what the logs say all nodes.
  func subject(in run: RunResult) -> String {
    finding.guarantee == .cleanLogs && !isRequired ? "all nodes" : run.label(of: queue)
  }

  /// The behaviours or else the settings of the queue's group, the longest wording first. Empty
  /// without either, and for what concerns all nodes.
  func groupWordings(in run: RunResult) -> [String] {
    if finding.guarantee == .cleanLogs || finding.guarantee == .clusterRecovers { return [] }
    let behaviours = run.behaviourWordings(of: queue)
    guard behaviours.isEmpty else { return behaviours }
    return run.groupSettings(of: queue.description).map { ["In \($0)"] } ?? []
  }

  /// What it means, in plain words.
  var sentence: String {
    if finding.guarantee == .exactlyOnceEffect, let text = queue.effectViolations { return text }
    if finding.guarantee == .integrity, queue.kind == .stream {
      let count = Readable.counted(max(1, finding.violations), "message was", "messages were")
      return "\(count) corrupt, never published, or stored twice without a failure."
    }
    let lost = queue.count(.lost) ?? finding.violations
    return finding.guarantee.violationSentence(
      max(1, finding.violations), undelivered: lost >= finding.violations && queue.kind != .stream)
  }
}

/// A guarantee that was not judged for some queues, for the same reason.
struct OpenFinding: Hashable {
  /// The queues as people call them.
  var queues: [String]
  var guarantee: Guarantee
  /// The judgement; nil if no checker judged it although it is required.
  var judgement: Judgement?
  /// Whether the verdict depends on it.
  var isRequired: Bool
  /// Whether a violation would have counted.
  var isClaimed: Bool

  /// `unknown` or `not tested`.
  var words: String { judgement?.reportedName ?? "unknown" }

  /// Why.
  var reason: String { judgement.map(\.reason) ?? "no checker covered it" }

  /// The queues, the guarantee and the reason.
  var text: String {
    let mark = isRequired ? "*" : isClaimed ? "+" : ""
    return "\(Readable.list(queues)): \(guarantee.rawValue)\(mark) \(words)"
      + (reason.isEmpty ? "" : ", \(reason)")
  }
}

extension RunResult {
  /// What clients tried while a fault was in force: `plain 312 publishes, 4 deliveries; …`; empty
  /// where nobody counted.
  func trafficWords(of fault: FaultID) -> String {
    guard let traffic = judgement.traffic.first(where: { $0.fault == fault }) else { return "" }
    return queues.map { queue in
      guard let found = traffic.queues.first(where: { $0.queue == queue.description.id }) else {
        return "\(label(of: queue)) none"
      }
      return "\(label(of: queue)) \(Readable.counted(found.publishes, "publish", "publishes")), "
        + Readable.counted(found.deliveries, "delivery", "deliveries")
    }.joined(separator: "; ")
  }

  /// What was violated: required things first, then by queue and guarantee.
  var violations: [Violation] {
    var hasLogs = false
    let guarantees = self.guarantees
    let all = queues.flatMap { queue in
      guarantees.compactMap { queue.finding($0) }
        .filter { $0.judgement == .violated }
        .filter { finding in
          // All queues are told of the same logs.
          guard finding.guarantee == .cleanLogs else { return true }
          defer { hasLogs = true }
          return !hasLogs || queue.decides(.cleanLogs)
        }
        .map { Violation(queue: queue, finding: $0) }
    }
    return all.filter(\.isRequired) + all.filter { !$0.isRequired }
  }

  /// What was not judged: required things first, then by guarantee; equal ones together.
  var openFindings: [OpenFinding] {
    var open: [OpenFinding] = []
    for guarantee in guarantees {
      for queue in queues {
        guard var finding = queue.openFinding(guarantee) else { continue }
        let equal = open.firstIndex { known in
          finding.queues = known.queues
          return known == finding
        }
        finding.queues = [label(of: queue)]
        if let equal { open[equal].queues += finding.queues } else { open.append(finding) }
      }
    }
    return open.filter(\.isRequired) + open.filter { !$0.isRequired }
  }

  /// The open findings for a report. Generated queues have many, so those that are not required
  /// become one for each guarantee and result.
  var condensedOpenFindings: [OpenFinding] {
    let open = openFindings
    guard hasBehaviours else { return open }
    let others = open.filter { !$0.isRequired }.grouped { [$0.guarantee.rawValue, $0.words] }
    return open.filter(\.isRequired)
      + others.map { alike in
        var merged = alike[0]
        let count = alike.flatMap(\.queues).count
        if count > 1 { merged.queues = ["\(count) queues, such as \(merged.queues[0])"] }
        return merged
      }
  }

  /// What keeps a run from being valid, one line each.
  var problems: [String] {
    violations.filter(\.isRequired).map { "\(label(of: $0.queue)): \($0.sentence)" }
      + openFindings.filter(\.isRequired).map(\.text) + doubts
  }
}

extension QueueResult {
  func openFinding(_ guarantee: Guarantee) -> OpenFinding? {
    let judgement = finding(guarantee)?.judgement
    switch judgement {
    case .held, .violated: return nil
    case nil where !required.contains(guarantee): return nil
    case .unknown, .notExercised, nil:
      return OpenFinding(
        queues: [], guarantee: guarantee, judgement: judgement,
        isRequired: required.contains(guarantee), isClaimed: claimed.contains(guarantee))
    }
  }
}
