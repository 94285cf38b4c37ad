import Applications
import Environment
import Harness
import Judging
import Operations

/// Whether the application survived on one queue type. Every report on its runs opens with this.
struct ApplicationAnswer {
  let kind: QueueKind
  private let runs: [RunResult]

  /// One answer for each queue type on which an application ran.
  static func all(in runs: [RunResult]) -> [ApplicationAnswer] {
    QueueKind.allCases.compactMap { kind in
      let own = runs.filter { $0.applicationKind == kind }
      return own.isEmpty ? nil : ApplicationAnswer(kind: kind, runs: own)
    }
  }

  var text: String {
    let failed = runs.filter { $0.verdict == .invalid }
    let open = runs.filter { $0.verdict == .unknown }
    func share(_ some: [RunResult]) -> String {
      runs.count == 1 ? "" : " in \(some.count) of \(runs.count) runs"
    }
    let answer: String
    if !failed.isEmpty, failed.allSatisfy(\.isOnlyBrokerFailure) {
      answer =
        "the broker failed\(share(failed)): " + Self.failures(of: failed, namingBroker: false)
    } else if !failed.isEmpty {
      answer = "the application did not survive\(share(failed)): " + Self.failures(of: failed)
    } else if let first = open.first {
      answer = "it is unknown whether the application survived\(share(open)): " + Self.doubt(first)
    } else {
      let accepted = Self.merged(runs.flatMap(\.applicationFindings).filter(\.isAccepted))
      let followed = Readable.counted(runs.reduce(0) { $0 + $1.followedMessages }, "message")
      let clauses = accepted.map { $0.clause(in: runs[0].judgement.application) }
      let intended = accepted.isEmpty ? "" : "as intended, \(Readable.list(clauses)); otherwise "
      let promised = runs.compactMap(\.judgement.application?.summary?.promised)
      if promised.count == runs.count {
        let ids = Readable.counted(promised.reduce(0, +), "ID")
        answer =
          "the application survived\(share(runs)): \(intended)it completed all \(ids) "
          + "promised during the load"
      } else if runs.allSatisfy(\.hasApplicationCheck) {
        answer = "the application survived\(share(runs)): \(intended)its check passed"
      } else {
        answer =
          "\(intended)nothing was lost on the wire\(share(runs)) (\(followed)); processing was not "
          + "checked"
      }
    }
    return Readable.printable("On \(kind.displayName) queues, \(answer).\(overruledLosses)")
  }

  /// A sentence about the losses on the wire that end-to-end evidence kept from failing a run.
  private var overruledLosses: String {
    let passed = runs.filter { $0.verdict != .invalid }
    let losses = Self.merged(passed.flatMap(\.applicationFindings).filter(\.isOverruledLoss))
    if losses.isEmpty { return "" }
    let hasIDs = passed.allSatisfy { $0.judgement.application?.summary?.promised != nil }
    let clauses = losses.map { $0.clause(in: runs[0].judgement.application) }
    return " \(hasIDs ? "The completed IDs" : "The check") overruled what the wire showed: "
      + "\(Readable.list(clauses))."
  }

  private static func merged(_ findings: [ApplicationFinding]) -> [ApplicationFinding] {
    findings.reduce(into: []) { $0.add($1.kind, of: $1.program, count: $1.count, "") }
  }

  private static func failures(of runs: [RunResult], namingBroker: Bool = true) -> String {
    let findings = merged(runs.flatMap(\.applicationFindings).filter { $0.verdict == .invalid })
    var clauses = findings.prefix(3).map { $0.clause(in: runs[0].judgement.application) }
    if findings.count > 3 { clauses.append(Readable.counted(findings.count - 3, "more finding")) }
    let lost = runs.reduce(0) { $0 + $1.lostByBroker }
    if lost > 0 {
      clauses.insert("the broker lost " + Readable.counted(lost, "confirmed message"), at: 0)
    }
    let others = runs.flatMap(Violation.all).filter { $0.isRequired && !$0.isLoss }
    clauses += others.prefix(1).map { (namingBroker ? "in the broker, " : "") + $0.clause }
    return clauses.joined(separator: "; ")
  }

  private static func doubt(_ run: RunResult) -> String {
    let idle = !run.judgement.traffic.allSatisfy(run.judgement.isTested)
    let finding = run.applicationFindings.first { $0.verdict == .unknown }
    if let finding, !idle || finding.kind.preventsTest {
      let clause = finding.clause(in: run.judgement.application)
      return finding.kind == .unsupportedProtocol ? "\(clause) (\(finding.example))" : clause
    }
    return run.doubts.first ?? run.problems.first ?? "nothing was checked"
  }
}

extension RunResult {
  /// The queue type that was tested; nil unless an application ran.
  var applicationKind: QueueKind? {
    judgement.application == nil ? nil : origin?.plan.application?.kind ?? kinds.last
  }

  /// Whether a failed run has neither a loss nor a failure of a program.
  fileprivate var isOnlyBrokerFailure: Bool {
    lostByBroker == 0 && judgement.application?.verdict != .invalid
  }

  var hasApplicationCheck: Bool { origin?.plan.application?.options.checks.isEmpty == false }

  var applicationFindings: [ApplicationFinding] { judgement.application?.findings ?? [] }

  /// A message counts once for each queue that it was published to.
  var followedMessages: Int { queues.compactMap { $0.count(.attempts) }.reduce(0, +) }

  var lostByBroker: Int { queues.compactMap(\.losses?.total).reduce(0, +) }

  /// The figures of an application's run, with their labels.
  var applicationFigures: [(label: String, cell: TextTable.Cell)] {
    func cell(_ count: Int?, isLoss: Bool = false) -> TextTable.Cell {
      guard let count else { return TextTable.Cell(text: Readable.absent) }
      return TextTable.Cell(text: Readable.count(count), tone: isLoss && count > 0 ? .bad : .plain)
    }
    func count(_ kind: ApplicationFinding.Kind) -> Int {
      applicationFindings.filter { $0.kind == kind }.reduce(0) { $0 + $1.count }
    }
    let application = judgement.application
    return [
      ("published", cell(application?.programs.reduce(0) { $0 + $1.published })),
      ("confirmed", cell(queues.compactMap { $0.count(.confirmed) }.reduce(0, +))),
      ("lost by the application", cell(application?.lost, isLoss: true)),
      ("lost by the broker", cell(lostByBroker, isLoss: true)),
      ("unknown outcome", cell(count(.unknownOutcome))),
      ("retried or delayed", cell(application?.summary?.retried)),
      ("delivered twice", cell(count(.deliveredTwice))),
      ("backlog drained by Stoat", cell(application?.summary?.backlog)),
      ("verdict", TextTable.Cell(text: verdict.rawValue, tone: verdict.tone)),
    ]
  }
}

extension DataTable {
  /// One row for each run of an application, after a cell that names it.
  init(applicationRuns runs: [(name: RichText, run: RunResult)]) {
    let labels = runs.first?.run.applicationFigures.map(\.label) ?? []
    let rows = runs.map { name, run -> [RichText] in
      [name, .text(run.applicationKind?.displayName ?? "")]
        + run.applicationFigures.map { RichText($0.cell) }
    }
    self.init("", ["run", "queue type"] + labels.map { .figure($0) }, rows: rows)
  }
}
