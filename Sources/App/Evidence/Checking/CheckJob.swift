import Diagnosis
import Program
package import RunFiles
import CanonicalJSON
import Checkers
package import Harness
package import Judging
import Linearizability
package import Report
import Store

/// What is to be said of each of several histories.
package struct CheckJob: Sendable {
  /// The name of the checker that takes histories of anything that has a model.
  package static let general = "general"

  /// What is asked of each.
  package enum Task: Sendable {
    /// The report for people.
    case report
    /// What each of some checkers says.
    case answer([CheckerChoice])
    /// What every checker says; only what is required decides.
    case answerAll
    /// Whether it is linearizable.
    case general(GeneralHistoryCheck)

    fileprivate var isOfWholeRun: Bool {
      switch self {
      case .report, .answerAll: true
      case .answer, .general: false
      }
    }
  }

  private let task: Task
  let style: TerminalStyle
  package var json = false
  package var partial = false
  package var updates = false
  package var explains = false
  /// Whether there are several histories.
  package var isOneOfMany = false
  /// Where queues put what is given back, if somebody said it.
  package var requeuePolicy: RequeuePolicy?
  /// Whether the full report is printed instead of the summary.
  package var isVerbose = false
  /// The new names of a Jepsen history's functions.
  package var functionNames: [String: String] = [:]
  /// Checks a history file that the queue checkers refuse because it is not about a queue.
  package var fallback: GeneralHistoryCheck?

  /// Checks the directory of a rehearsal, and returns nil for any other.
  package var rehearsal: @Sendable (String) throws -> (text: String, verdict: Verdict)? = { _ in nil
  }

  package init(_ task: Task, style: TerminalStyle) {
    self.task = task
    self.style = style
  }

  /// The answer about the history, run or bundle at `path`.
  package func answer(_ path: String) -> CheckAnswer {
    var answer = CheckAnswer()
    var opened: HistoryArgument?
    do {
      let input = try HistoryArgument(path, acceptsRehearsal: true)
      opened = input
      if updates, input.isBundle {
        throw CommandFailure.usage(
          "--update cannot change the bundle \(path); unpack it first (tar xzf)")
      }
      answer.status = try verdict(on: input, &answer).exitCode
    } catch {
      let failure = CommandFailure(error)
      answer.complaints.append(failure.message)
      answer.status = failure.status
    }
    if let opened, opened.isBundle {
      let name = Readable.printable(path)
      answer.text = answer.text.map { $0.replacing(opened.location, with: name) }
      answer.complaints = answer.complaints.map { opened.naming($0) }
    }
    return answer
  }

  private func verdict(on input: HistoryArgument, _ answer: inout CheckAnswer) throws -> Verdict {
    if input.isRun, let (text, verdict) = try rehearsal(input.location) {
      if updates || explains || !task.isOfWholeRun {
        throw CommandFailure.usage(
          "\(input.name) is a rehearsal; for these options, name one of its runs, such as run-1")
      }
      answer.text.append(text)
      return verdict
    }
    if input.isRun, let warning = HistoryCheck.applicationWarning(about: input.location) {
      answer.complaints.append("warning: " + warning)
    }
    do {
      switch task {
      case .report: return try report(input, &answer)
      case .answer(let choices): return try self.answer(input, choices, &answer)
      case .answerAll: return try answerAll(input, &answer)
      case .general(let check): return add(try check.line(about: input.name), input, &answer)
      }
    } catch let error as StoreError {
      guard case .history = error, !input.isRun, !StreamSpool.isStream(input.name),
        let line = try fallback?.lineUnlessQueue(about: input.name)
      else { throw error }
      return add(line, input, &answer)
    }
  }

  /// The report for people.
  private func report(_ input: HistoryArgument, _ answer: inout CheckAnswer) throws -> Verdict {
    let checked = try checked(input, updating: updates)
    var result = checked.result
    let foreign = checked.check.foreignGuarantees
    if !foreign.isEmpty {
      let note = ForeignGuarantees.note(about: foreign)
      if updates {
        throw CommandFailure(
          ExitStatus.unavailable, "\(input.name): --update would discard findings: \(note)")
      }
      result.run.warnings.insert(RunWarning(.other, note), at: 0)
    }
    if input.isRun, !updates,
      let stored = try? StoredResults.read(in: RunDirectory(existing: input.location))
    {
      result.run.environment += MachineOverload.settings(among: stored.run.environment)
    }
    if input.isBundle {
      result.run.reproduce = "\(ProgramName.quoted) check \(input.name)"
      result.control?.reproduce = "\(ProgramName.quoted) check \(input.name)"
    }
    let warnings = [result.control, result.run].compactMap(\.self).flatMap(\.warnings)
    try refuse(warnings.first { $0.kind == .truncated }?.text)
    if input.isRun { result.causes = RunDiagnosis.causes(of: result, in: input.location) }
    // Of several reports each says which file it is about.
    if isOneOfMany { answer.text.append(Readable.printable("== \(input.name)")) }
    answer.text.append(text(of: result, about: input))
    if updates, input.isRun {
      answer.writings.append { [result] in ResultFiles.write(result) }
    }
    let missing = explains ? try checked.check.missingMessages() : []
    if !missing.isEmpty {
      answer.text.append(missing.joined(separator: "\n"))
    } else if explains {
      try explain(input, checked.check, checked.judged, CheckerSuite.choices, &answer)
    }
    noteUnknownSystem(of: checked.check, result.verdict, &answer)
    return result.verdict
  }

  private func text(of result: CompareResult, about input: HistoryArgument) -> String {
    if isVerbose { return RunReport(result).text(style) }
    // The explanation needs the rest of the screen.
    if explains { return TerminalSummary(result, style: style).brief }
    // The verdict alone decides the exit code of `check`.
    var checked = result
    checked.expectation = nil
    let footer = SummaryFooter(about: input.name, exitCode: result.verdict.exitCode)
    let reserved = isOneOfMany ? 1 : 0
    return TerminalSummary(checked, style: style, footer: footer, reserved: reserved).text
  }

  /// What each checker says.
  private func answer(
    _ input: HistoryArgument, _ choices: [CheckerChoice], _ answer: inout CheckAnswer
  ) throws -> Verdict {
    let path = input.location
    let check = try self.check(input)
    let judged = try check.judged(for: choices)
    let control = try (input.isRun ? HistoryCheck.control(of: path) : nil)
      .map { ($0.path, try $0.judged(for: choices)) }
    try refuse(judged.truncation ?? control?.1.truncation)
    var verdicts: [Verdict] = []
    for (path, judged) in [control, (path, judged)].compactMap(\.self) {
      let name = input.naming(path)
      let lines = choices.map { judged.line(about: name, of: $0) }
      add(lines, about: name, to: &answer)
      verdicts += lines.map(\.verdict)
    }
    if explains { try explain(input, check, judged, choices, &answer) }
    let verdict = verdicts.max() ?? .unknown
    noteUnknownSystem(of: check, verdict, &answer)
    return verdict
  }

  /// What every checker says; only what is required decides, in the run and in its control.
  private func answerAll(_ input: HistoryArgument, _ answer: inout CheckAnswer) throws -> Verdict {
    let path = input.location
    let checked = try checked(input, updating: false)
    try refuse(checked.judged.truncation ?? checked.control?.judged.truncation)
    let foreign = checked.check.foreignGuarantees.map { CheckerChoice(foreign: $0) }
    let choices = CheckerSuite.choices + foreign
    for (path, judged) in [checked.control, (path, checked.judged)].compactMap(\.self) {
      let name = input.naming(path)
      add(choices.map { judged.line(about: name, of: $0) }, about: name, to: &answer)
    }
    noteUnknownSystem(of: checked.check, checked.result.verdict, &answer)
    return checked.result.verdict
  }

  private func noteUnknownSystem(
    of check: HistoryCheck, _ verdict: Verdict, _ answer: inout CheckAnswer
  ) {
    guard verdict != .valid, let note = check.unknownSystemNote else { return }
    answer.complaints.append("\(check.path): \(note)")
  }

  private func add(_ lines: [CheckLine], about path: String, to answer: inout CheckAnswer) {
    for line in lines {
      answer.text.append(json ? line.json.text() : line.plainText)
      guard json else { continue }
      answer.complaints += line.reasons.map { "\(path): \(line.checker): \($0)" }
    }
  }

  /// Adds the result of the general checker.
  private func add(
    _ line: GeneralLine, _ input: HistoryArgument, _ answer: inout CheckAnswer
  ) -> Verdict {
    let path = input.name
    answer.text.append(json ? line.json.text() : line.plainText)
    if explains {
      let explanations = line.explanation(style: style).map { [$0] } ?? []
      let models: [String] = line.outcome.model.map { [$0.rawValue] } ?? []
      let refuted = line.verdict == .valid ? models : []
      add(explanations, about: input, refuted: refuted, to: &answer)
    }
    if json, let reason = line.reason {
      answer.complaints.append(Readable.printable("\(path): general: \(reason)"))
    }
    return line.verdict
  }

  private func checked(_ input: HistoryArgument, updating: Bool) throws -> CheckedHistory {
    let path = input.location
    return try input.isRun
      ? CheckedHistory(
        ofDirectory: path, updating: updating ? StoredResults.read(named: path) : nil,
        requeuePolicy: requeuePolicy)
      : CheckedHistory(ofHistory: path, requeuePolicy: requeuePolicy, functionNames: functionNames)
  }

  private func check(_ input: HistoryArgument) throws -> HistoryCheck {
    var check =
      try input.isRun
      ? HistoryCheck(ofDirectory: input.location)
      : HistoryCheck(ofHistory: input.location, functionNames: functionNames)
    check.requeuePolicy = requeuePolicy
    return check
  }

  private func refuse(_ truncation: String?) throws {
    guard let truncation, !partial else { return }
    throw CommandFailure(ExitStatus.corrupt, "\(truncation) (--partial checks what is readable)")
  }
}

/// What is to be said of one history.
package struct CheckAnswer: Sendable {
  /// For standard output, a paragraph each.
  package var text: [String] = []
  /// For standard error.
  package var complaints: [String] = []
  package var status: Int32 = 0
  /// What writes files besides, and returns what went wrong.
  package var writings: [@Sendable () -> String?] = []
}
