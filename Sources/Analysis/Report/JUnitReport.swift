import Applications
import Environment
import Harness
package import Judging
import Operations

/// Verdicts as JUnit XML, for systems that show tests: junit.xml.
///
/// A run is a test suite, its control run one of its own. Each guarantee that the plan requires of
/// a queue is a test case, and so is the run as a whole. A violation is a `failure`. What is
/// unknown or was not exercised is an `error`, not `skipped`: the verdict is not valid then, and a
/// skipped test does not keep a build from passing. An added guarantee is a test case even if the
/// verdict does not depend on it; it is then `skipped` unless it held.
///
/// Where somebody said beforehand what was to be expected, each term of that is a test case of a
/// suite of its own. If all were met, what did not hold is `skipped` with its message: the outcome
/// is the one that was expected, and a known loss does not fail every night.
///
/// A run without results is a suite of one case: `skipped` if it was not started, else an `error`.
package struct JUnitReport {
  private let suites: [Suite]

  /// A report of these results, the control run of each before the run itself.
  package init(_ results: [CompareResult], unfinished: [UnfinishedRun] = []) {
    let names = JUnitNames(results.map(\.run), unfinished: unfinished)
    var suites: [Suite] = []
    for (result, name) in zip(results, names.finished) {
      let outcomes = result.outcomes
      let isExpected = outcomes?.allSatisfy(\.isMet) ?? false
      let uncovered = isExpected ? Self.uncoveredViolations(in: result) : []
      if let control = result.control {
        suites.append(
          Suite(
            control, named: name + ".control", isExpected: isExpected,
            uncovered: uncovered.filter(\.isControl)))
      }
      suites.append(
        Suite(
          result.run, named: name, isExpected: isExpected,
          uncovered: uncovered.filter { !$0.isControl }))
      if let outcomes {
        let cases = outcomes.map { JUnitCase($0, suite: name + ".expected") }
        suites.append(Suite(name: name + ".expected", run: result.run, cases: cases))
      }
    }
    for (run, name) in zip(unfinished, names.unfinished) {
      suites.append(Suite(name: name, cases: [JUnitCase(unfinished: run, suite: name)]))
    }
    self.suites = suites
  }

  /// The violations that are neither expected nor documented.
  private static func uncoveredViolations(in result: CompareResult) -> [FindingSignature] {
    func failing(_ purpose: RunFindings.Purpose) -> [FindingSignature] {
      RunFindings(result, for: purpose).violations.filter { $0.exemption == nil }.map(\.signature)
    }
    return failing(.test(isExpectationExplicit: true)).filter(failing(.assessment).contains)
  }

  /// A report of one suite of arbitrary cases.
  package init(suite name: String, cases: [JUnitCase], duration: Duration) {
    suites = [Suite(name: name, cases: cases, duration: duration)]
  }

  /// The document, with a newline at its end.
  package var text: String {
    let all = Suite(
      name: "stoat", cases: suites.flatMap(\.cases),
      duration: suites.reduce(.zero) { $0 + $1.duration })
    let content = suites.map { Markup(trusted: "\n  ") + $0.markup }
    let root = Markup.tag("testsuites", all.attributes, joining: content + [Markup(trusted: "\n")])
    return "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n" + root.source + "\n"
  }

  /// Seconds with milliseconds: `214.000`.
  fileprivate static func seconds(_ duration: Duration) -> String {
    let milliseconds = max(0, duration.nanoseconds) / 1_000_000
    return "\(milliseconds / 1000)." + String(1000 + milliseconds % 1000).dropFirst()
  }
}

/// A run as a test suite.
private struct Suite {
  let name: String
  /// Nil for a run without results.
  var run: RunResult?
  let cases: [JUnitCase]
  /// Zero unless it is the run itself.
  var duration = Duration.zero
}

extension Suite {
  init(_ run: RunResult, named name: String, isExpected: Bool, uncovered: [FindingSignature]) {
    func excusing(_ test: JUnitCase, _ guarantees: [String] = [], of kind: QueueKind? = nil)
      -> JUnitCase
    {
      let isUncovered = uncovered.contains { signature in
        guarantees.contains(signature.guarantee) && (kind == nil || signature.queueType == kind)
      }
      let stays = !isExpected || (test.isFailure && isUncovered)
      return stays ? test : test.skipping("in a run that came out as expected")
    }
    self.run = run
    self.name = name
    duration = run.identity.duration
    let added = run.addedGuarantees
    let judged = run.queues.flatMap { queue -> [JUnitCase] in
      let deciding = queue.deciding.map {
        excusing(JUnitCase($0, of: queue, in: run, suite: name), [$0.rawValue], of: queue.kind)
      }
      let others = added.filter { queue.finding($0) != nil && !queue.decides($0) }
      return deciding
        + others.map { JUnitCase($0, of: queue, in: run, suite: name).skipping("not required") }
    }
    var cases = judged + [excusing(JUnitCase(wholeOf: run, suite: name))]
    if let failures = run.judgement.application?.findings(.invalid) {
      let lines = failures.map { "\($0.clause): \($0.example)" }
      var state = JUnitCase.State.passed
      if let first = failures.first {
        state = .failed(kind: first.kind.rawValue, message: first.clause, lines: lines)
      } else if run.verdict != .valid, let answer = ApplicationAnswer.all(in: [run]).first {
        state =
          run.verdict == .unknown
          ? .open(kind: "unknown", message: answer.text, lines: run.doubts)
          : .skipped(message: answer.text)
      }
      let test = JUnitCase(className: name, name: "application", state: state)
      cases.append(excusing(test, failures.map(\.kind.signature)))
    }
    self.cases = cases
  }

  var markup: Markup {
    var parts = cases.map(\.markup)
    if let run {
      parts.insert(Self.properties(of: run), at: 0)
      let summary = PlainSummary(CompareResult(run: run)).text
      parts.append(
        Markup.tag(
          "system-out", [:], Markup(summary), Markup(trusted: "\n"), "Reproduce: ",
          Markup(whole: run.reproduce)))
    }
    let content = parts.map { Markup(trusted: "\n    ") + $0 }
    return .tag("testsuite", attributes, joining: content + [Markup(trusted: "\n  ")])
  }

  var attributes: Markup.Attributes {
    [
      "name": name, "tests": "\(cases.count)", "failures": "\(cases.count(where: \.isFailure))",
      "errors": "\(cases.count(where: \.isError))", "skipped": "\(cases.count(where: \.isSkipped))",
      "time": JUnitReport.seconds(duration), "timestamp": timestamp,
    ]
  }

  /// The beginning of the run as ISO 8601 in UTC, without a zone, as the format wants it.
  private var timestamp: String? {
    guard let run else { return nil }
    let time = Readable.time(unixNanoseconds: run.identity.startedAtUnixNanoseconds)
    return time.split(separator: " ").prefix(2).joined(separator: "T")
  }

  private static func properties(of run: RunResult) -> Markup {
    let identity = run.identity
    let facts =
      [
        ("seed", identity.seedText), ("system", identity.system), ("schedule", run.schedule.name),
        ("verdict", run.verdict.rawValue), ("directory", identity.directory),
        ("reproduce", run.reproduce),
      ] + identity.digests.map { ($0.name, $0.value) }
      + ChangeList([run]).clauses.map { ("changed", $0) }
    return .tag(
      "properties", [:],
      joining: facts.map { .tag("property", ["name": $0.0, "value": $0.1]) })
  }
}

/// A test case, and what is wrong with it.
package struct JUnitCase {
  /// Its outcome; `open` is written as an `error`.
  package enum State {
    case passed
    case failed(kind: String, message: String, lines: [String])
    case open(kind: String, message: String, lines: [String])
    case skipped(message: String)
  }

  private let className: String
  private let name: String
  private var state: State

  package init(className: String, name: String, state: State) {
    self.className = className
    self.name = name
    self.state = state
  }

  /// A guarantee that is required of a queue.
  init(_ guarantee: Guarantee, of queue: QueueResult, in run: RunResult, suite: String) {
    // CI tracks a case by its name, so this is the stored name of the type, not the displayed one.
    let isAlone = run.queues.count(where: { $0.kind == queue.kind }) == 1
    className = "\(suite).\(isAlone ? queue.kind.rawValue : queue.description.name)"
    name = guarantee.rawValue
    switch run.judgement.judgement(of: guarantee, for: queue) {
    case .held?: state = .passed
    case .violated?:
      let finding = queue.finding(guarantee)
      let violation = finding.map { Violation(queue: queue, finding: $0).sentence }
      let witnesses = (finding?.witnesses ?? []).map(\.text)
      state = .failed(
        kind: "violated", message: violation ?? "violated",
        lines: witnesses + ["Reproduce: \(run.reproduce)"])
    case let open?:
      let message = open.reason.isEmpty ? open.reportedName : open.reason
      state = .open(kind: open.name, message: message, lines: [])
    case nil: state = .open(kind: "not judged", message: "not checked", lines: [])
    }
  }

  /// What keeps the run as a whole from being valid, whatever its queues did.
  init(wholeOf run: RunResult, suite: String) {
    className = suite
    name = "run"
    let doubts = run.doubts
    state = doubts.first.map { .open(kind: "unknown", message: $0, lines: doubts) } ?? .passed
  }

  init(unfinished run: UnfinishedRun, suite: String) {
    className = suite
    name = "run"
    let lines = run.directory.map { [$0] } ?? []
    state =
      run.state == .notStarted
      ? .skipped(message: run.line)
      : .open(kind: run.state.rawValue, message: run.line, lines: lines)
  }

  /// A term of an expectation.
  init(_ outcome: ExpectationOutcome, suite: String) {
    className = suite
    name = outcome.term
    state =
      outcome.isMet
      ? .passed : .failed(kind: "not met", message: outcome.line, lines: [])
  }

  /// The same with a failure or an error turned into a skip.
  func skipping(_ excuse: String) -> JUnitCase {
    var excused = self
    switch state {
    case .passed, .skipped: break
    case .failed(let kind, let message, _), .open(let kind, let message, _):
      excused.state = .skipped(message: "\(kind), \(excuse): \(message)")
    }
    return excused
  }

  var isSkipped: Bool {
    if case .skipped = state { true } else { false }
  }

  var isFailure: Bool {
    if case .failed = state { true } else { false }
  }

  var isError: Bool {
    if case .open = state { true } else { false }
  }

  var markup: Markup {
    .tag("testcase", ["classname": className, "name": name, "time": "0"], outcome)
  }

  private var outcome: Markup {
    switch state {
    case .passed: Markup()
    case .failed(let kind, let message, let lines):
      .tag("failure", Self.attributes(kind, message), Self.text(lines))
    case .open(let kind, let message, let lines):
      .tag("error", Self.attributes(kind, message), Self.text(lines))
    case .skipped(let message): .tag("skipped", ["message": MarkupText.bounded(message)])
    }
  }

  private static func attributes(_ kind: String, _ message: String) -> Markup.Attributes {
    ["type": kind, "message": MarkupText.bounded(message)]
  }

  private static func text(_ lines: [String]) -> Markup {
    Markup(
      joining: lines.map { Markup(whole: MarkupText.bounded($0)) }, separator: Markup(trusted: "\n")
    )
  }
}
