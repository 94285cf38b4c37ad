import Checkers
package import Environment
package import Harness
import HistoryFormats
package import Operations

/// What came of one history: the findings about each queue, the verdict, what each checker said.
package struct Judged: Sendable {
  /// Queues, timeline, warnings, doubts, verdict; all that results.json keeps.
  @Boxed package private(set) var run: RunJudgement
  /// By which plan it was judged.
  @Boxed package private(set) var plan: TestPlan
  /// Whether the run had that plan.
  package let isPlanKnown: Bool
  /// The history's header.
  @Boxed package private(set) var header: HistoryHeader
  /// How long the history is.
  package let length: Duration
  /// What each checker said, in the words of whoever recorded the history.
  package let answers: [SuiteReport.Answer]
  /// What an imported history was imported from.
  @Boxed private(set) var imported: JepsenImport?
  /// What the checkers found, with the numbers of the history.
  let ownFindings: [Finding]

  /// The verdict on the run.
  package var verdict: Verdict { run.verdict }

  /// What is missing at the history's end; nil if nothing is.
  package var truncation: String? { run.warnings.first { $0.kind == .truncated }?.text }

  /// Whether the verdict depends on a guarantee for a queue.
  package func isRequired(_ guarantee: Guarantee, of queue: QueueID) -> Bool {
    run.queues.first { $0.description.id == queue }?.decides(guarantee) ?? false
  }

  /// What a choice of checkers says, as a line about a file.
  package func line(about file: String, of choice: CheckerChoice) -> CheckLine {
    let names = choice.checkers.map { $0.name }
    return CheckLine(
      file: file, checker: choice.name, run: run, queues: queues(judgedBy: choice),
      measures: answers.filter { names.contains($0.checker) }.flatMap(\.report.measures),
      name: { message in imported?.value(of: message) ?? message.description })
  }

  /// What a choice says of each queue, and by which of its guarantees it is judged.
  ///
  /// They are those that the plan of the run requires, and those that it claims and that were
  /// violated. If there are none of them, or the plan is not known, they are those that were
  /// exercised; of an imported history those of them that it
  /// says enough of.
  private func queues(judgedBy choice: CheckerChoice) -> [CheckLine.Queue] {
    let described = Dictionary(
      header.queues.map { ($0.id, $0) }, uniquingKeysWith: { first, _ in first })
    let knowledge = ImportedKnowledge(header)
    let answers = run.queues.map { queue in
      let description = described[queue.description.id] ?? queue.description
      let applicable = choice.guarantees.filter { $0.applies(to: description) }
      let required = isPlanKnown ? applicable.filter(queue.decides) : []
      if !required.isEmpty { return CheckLine.Queue(result: queue, guarantees: required) }
      let judged = applicable.filter { guarantee in
        knowledge?.judgeable.contains(guarantee) ?? true
      }
      let exercised = judged.filter { guarantee in
        if case .notExercised = queue.finding(guarantee)?.judgement { false } else { true }
      }
      return CheckLine.Queue(
        result: queue, guarantees: exercised.isEmpty ? judged : exercised)
    }
    // A queue that cannot promise anything of the kind is not asked, if another one can.
    let asked = answers.filter { !$0.guarantees.isEmpty }
    return asked.isEmpty ? answers : asked
  }
}

extension Judged {
  /// What some choices find violated, with the numbers of the history: required things first. The
  /// logs are those of the nodes, so that only the first queue's finding about them is there.
  package func violations(of choices: [CheckerChoice]) -> [Finding] {
    var logs = 0
    let violated = asked(of: choices).filter { finding in
      guard finding.judgement == .violated, isTold(finding) else { return false }
      if finding.guarantee == .cleanLogs { logs += 1 }
      return finding.guarantee != .cleanLogs || logs == 1
    }
    return violated.filter { isRequired($0.guarantee, of: $0.queue) }
      + violated.filter { !isRequired($0.guarantee, of: $0.queue) }
  }

  /// What some choices find held; nothing is in a history that is not whole.
  package func held(by choices: [CheckerChoice]) -> [Finding] {
    truncation == nil ? asked(of: choices).filter { $0.judgement == .held && isTold($0) } : []
  }

  /// Whether the run is told so, too: a harness that was late measures no times, and a fault that
  /// met no traffic puts nothing to the test.
  private func isTold(_ finding: Finding) -> Bool {
    guard let queue = run.queues.first(where: { $0.description.id == finding.queue }) else {
      return false
    }
    return run.judgement(of: finding.guarantee, for: queue) == finding.judgement
  }

  private func asked(of choices: [CheckerChoice]) -> [Finding] {
    let guarantees = Set(choices.flatMap(\.guarantees))
    let knowledge = ImportedKnowledge(header)
    return ownFindings.filter { finding in
      guard guarantees.contains(finding.guarantee),
        let queue = header.queues.first(where: { $0.id == finding.queue })
      else { return false }
      return finding.guarantee.applies(to: queue)
        && knowledge?.judgeable.contains(finding.guarantee) ?? true
    }
  }
}
