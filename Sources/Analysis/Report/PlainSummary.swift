import Applications
import Environment
import Harness
import Judging
import Operations

/// The result in a paragraph that needs no prior knowledge.
struct PlainSummary {
  private let result: CompareResult
  private var run: RunResult { result.run }

  init(_ result: CompareResult) {
    self.result = result
  }

  /// The sentences in order.
  var sentences: [String] {
    let figures =
      ApplicationAnswer.all(in: [run]).first.map { [$0.text] } ?? [
        losses, duplicates, unavailability,
      ]
    return
      (figures + [MachineOverload.warning(about: [run]) ?? "", faults, control, unasked, verdict])
      .filter {
        !$0.isEmpty
      }
  }

  /// The paragraph.
  var text: String { sentences.joined(separator: " ") }

  /// Who lost how much, the worst first.
  var losses: String {
    let order = run.queueTypes.enumerated().sorted { a, b in
      let (mine, other) = (a.element.losses?.total ?? 0, b.element.losses?.total ?? 0)
      return mine == other ? a.offset < b.offset : mine > other
    }
    guard !order.isEmpty else { return "No queue was checked." }
    var unit = " confirmed messages"
    let clauses = order.map { clause(about: $0.element, unit: &unit) }
    return Readable.sentence(clauses.joined(separator: "; ")) + "."
  }

  /// What one queue type lost; the unit is said once.
  private func clause(about type: QueueTypeResult, unit: inout String) -> String {
    let name = type.name
    guard let confirmed = type.count(.confirmed) else {
      return "\(name) was not measured"
    }
    if confirmed == 0 { return "\(name) confirmed nothing" }
    guard let losses = type.losses else {
      return "what \(name) lost is not known"
    }
    let said = unit
    unit = ""
    if losses.total == 0, let doubt = run.doubtAboutMoreLosses(of: type.kind) {
      return "whether \(name) lost any of \(Readable.count(confirmed))\(said) is unknown: "
        + doubt + open(type)
    }
    let amount = losses.total == 0 ? "none" : Readable.count(losses.total)
    let kinds = losses.kinds.isEmpty ? "" : " (\(losses.kinds))"
    return "\(name) lost \(amount) of \(Readable.count(confirmed))\(said)\(kinds)"
      + AllowedLosses.qualifier(of: type.queues) + open(type)
  }

  /// What else of a queue type may be lost; of what was not confirmed nothing was promised.
  private func open(_ type: QueueTypeResult) -> String {
    let queues = type.queues.filter { $0.openConfirmed + $0.openUnconfirmed > 0 }
    guard let reason = queues.first?.openReason else { return "" }
    let confirmed: Int = queues.reduce(0) { $0 + $1.openConfirmed }
    let unconfirmed: Int = queues.reduce(0) { $0 + $1.openUnconfirmed }
    let counts = [(confirmed, "confirmed"), (unconfirmed, "unconfirmed")]
    let parts = counts.filter { $0.0 > 0 }.map { "\(Readable.count($0.0)) \($0.1)" }
    let noun = confirmed + unconfirmed == 1 ? "message" : "messages"
    return " (the outcome of \(Readable.list(parts)) \(noun) is unknown: \(reason))"
  }

  /// What came again without the mark, and what perhaps did.
  var duplicates: String {
    let clauses = run.queueTypes.compactMap { type -> String? in
      let sure = type.count(.unflagged) ?? 0
      let undecided = type.count(.undecided) ?? 0
      if sure + undecided == 0 { return nil }
      let open = undecided > 0 ? " and \(Readable.count(undecided)) undecided" : ""
      return "\(type.name) \(Readable.count(sure))\(open)"
    }
    if clauses.isEmpty { return "" }
    return "Duplicates without the redelivered flag: \(clauses.joined(separator: "; "))."
  }

  /// The longest time in which no publisher on any node got a confirm. The figure table has the
  /// times of single nodes.
  var unavailability: String {
    let clauses = run.queueTypes.compactMap { type -> String? in
      let outages = type.queues.compactMap { $0.duration(.longestUnavailability) }
      guard let outage = outages.max() else { return nil }
      let text = "\(type.name) \(type.outageBound)\(Readable.duration(outage))"
      guard let kept = type.queues.compactMap({ $0.duration(.longestWithoutKept) }).max() else {
        let isLossy = (type.losses?.total ?? 0) > 0
        return text + (isLossy ? " (counting confirms of lost messages)" : "")
      }
      guard kept > outage else { return text }
      return "\(text) (\(Readable.duration(kept)) ignoring confirms of lost messages)"
    }
    if clauses.isEmpty { return "" }
    return "Longest cluster-wide outage (no confirm on any node): \(Readable.list(clauses))."
  }

  private var faults: String {
    let courses = run.faultCourses
    if courses.isEmpty {
      return run.isImported
        ? "The history records no verified faults." : "No faults were injected."
    }
    let failed = courses.filter { $0.last?.event.stage == .failed }
    let done = courses.filter { $0.began != nil && $0.last?.event.stage != .failed }.map(\.deed)
    let doubtful = courses.filter { !$0.isProved }.count
    var text = done.isEmpty ? "None of the planned faults was injected." : ""
    if !done.isEmpty { text = "Faults: \(done.joined(separator: ", "))." }
    if !failed.isEmpty {
      let labels = failed.map { "\($0.label) (\($0.last?.event.displayDetail ?? ""))" }
      text += " Failed to inject: \(Readable.list(labels))."
    }
    text +=
      doubtful == 0
      ? " All were verified."
      : " \(doubtful) of \(courses.count) could not be verified."
    let skipped = run.judgement.stepCourses.count - courses.count
    if skipped > 0 { text += " Optional steps skipped: \(skipped)." }
    let idle = courses.compactMap { course -> String? in
      let queues = run.judgement.queuesWithoutTraffic(of: course.step.id)
      if queues.isEmpty { return nil }
      return "fault \(course.step.id) (\(course.step.name)) met no traffic of "
        + Readable.list(queues.map { run.label(of: $0) })
    }
    return idle.isEmpty ? text : text + " But \(Readable.list(idle))."
  }

  /// What was violated though nothing depends on it, and what is claimed and cannot be told: a
  /// valid run is not free of them.
  var unasked: String {
    let clauses =
      violatedUnasked(run)
      + (result.control.map { violatedUnasked($0).map { "\($0) in the control run" } } ?? [])
    let doubtful = run.openFindings.filter { $0.isClaimed && $0.words == "unknown" }.map { open in
      "\(Readable.list(open.queues)) \(open.guarantee.rawValue)"
    }
    var text = ""
    if !clauses.isEmpty {
      text = "Violated, but not required: \(Readable.list(clauses))."
    }
    if doubtful.isEmpty { return text }
    return text + (text.isEmpty ? "" : " ")
      + "Claimed, but unknown: \(Readable.list(doubtful))."
  }

  private func violatedUnasked(_ run: RunResult) -> [String] {
    Self.subjects(of: run.violations.filter { !$0.isRequired }, in: run).map { subject, alike in
      let count = Readable.counted(alike.reduce(0) { $0 + max(1, $1.violations) }, "time")
      return "\(subject) \(alike[0].guarantee.rawValue) (\(count))"
    }
  }

  /// Whom each violation is about. Many queues that violated one guarantee are only counted.
  private static func subjects(of violations: [Violation], in run: RunResult)
    -> [(subject: String, findings: [Finding])]
  {
    let counts = Dictionary(grouping: violations, by: \.finding.guarantee).mapValues(\.count)
    let groups = violations.indices.grouped { index -> String in
      let guarantee = violations[index].finding.guarantee
      return counts[guarantee, default: 0] > 4 ? guarantee.rawValue : "\(index)"
    }
    return groups.map { indices in
      let subject =
        indices.count == 1
        ? violations[indices[0]].subject(in: run) : Readable.counted(indices.count, "queue")
      return (subject, indices.map { violations[$0].finding })
    }
  }

  var control: String {
    guard let control = result.control else { return "" }
    return "The control run without faults was \(control.verdict.rawValue)."
  }

  private var verdict: String {
    let (link, clause) = reason
    return "Verdict: \(result.verdict.rawValue)\(link)\(clause)."
  }

  /// Why the verdict is what it is, as a sentence of its own.
  var verdictReason: String { run.sentence(reason.clause) + "." }

  /// The same as a part of a sentence, and what links it to the verdict.
  private var reason: (link: String, clause: String) {
    if let control = result.control, control.verdict > run.verdict {
      return (", ", "because of the control run: \(clause(control.problems))")
    }
    var broken = Self.subjects(of: run.violations.filter(\.isRequired), in: run).map {
      "\($0.subject) violated “\($0.findings[0].guarantee.facts.promise)”"
    }
    broken += run.judgement.application?.findings(.invalid).prefix(3).map(\.clause) ?? []
    if !broken.isEmpty { return (", because ", Readable.list(broken)) }
    if run.verdict == .valid { return ("; ", "everything that was required held") }
    return (": ", clause(run.problems))
  }

  /// The first of several problems as part of a sentence.
  private func clause(_ problems: [String]) -> String {
    let first = problems.first ?? "nothing was checked"
    return first.hasSuffix(".") ? String(first.dropLast()) : first
  }
}

extension FaultCourse {
  /// What was done, to whom and when: `n1 isolated at 5.0 s`.
  var deed: String {
    let subject = nodes.isEmpty ? step.target : nodes.map(\.description).joined(separator: "+")
    let time = began.map { " at " + Readable.offset($0 - .zero) } ?? ""
    switch step.name {
    case "isolate": return "\(subject) isolated\(time)"
    case "heal":
      let isOfLinks = last?.event.evidence.map { $0.figure(.ways) != nil } ?? true
      return "\(isOfLinks ? "links" : "fault") healed\(time)"
    case "kill": return "\(subject) killed\(time)"
    case "start": return "\(subject) started\(time)\(arrival)"
    default: return "\(step.name)\(subject.isEmpty ? "" : " " + subject)\(time)"
    }
  }

  /// When a node that was started served clients, where that took its time.
  private var arrival: String {
    guard isProved, let began, let end = last?.at, end - began >= .seconds(1) else { return "" }
    return " and up at \(Readable.offset(end - .zero))"
  }
}
