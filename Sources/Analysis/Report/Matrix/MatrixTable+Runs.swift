import Environment
import Harness
package import Judging
import Operations

extension MatrixTable {
  /// The matrix of a comparison: the control run without faults, if there was one, and the run,
  /// whose cells point to its violations on the page.
  package init(_ result: CompareResult) {
    let runs = [result.control, result.run].compactMap(\.self)
    let shown = runs.flatMap { FigureTable($0).guarantees }
    let guarantees = Guarantee.all(including: shown).filter { shown.contains($0) }
    self.init(
      groups: runs.map { Group($0) },
      rows: guarantees.map { guarantee in
        Row(
          guarantee,
          cells: runs.enumerated().map { place, run in
            run.queueTypes.map { type in
              Cell(guarantee, of: type, in: run, isLinked: place == runs.count - 1)
            }
          })
      })
  }
}

extension MatrixTable.Group {
  /// The faults of a run, all together: a run cannot tell which of them broke what.
  init(_ run: RunResult) {
    let faults = run.faultCourses.filter { !$0.step.isUndo }
    let title = faults.map(\.label).joined(separator: " + ")
    let spans = run.faultSpans
    self.init(
      title: faults.isEmpty ? "no faults" : title,
      faults: faults.map { course in
        let span = spans.first { $0.fault == course.step.id }
        let end = span?.undone.map { " to " + Readable.offset($0 - .zero) } ?? ""
        let rest = span?.aftermath ?? ""
        let time = span.map { ", \(Readable.offset($0.from - .zero))\(end)\(rest)" } ?? ""
        return MatrixTable.FaultMention(
          course.label + time, shortcoming: course.isProved ? nil : course.shortcoming)
      },
      queues: run.kinds.map(\.displayName))
  }
}

extension MatrixTable.Cell {
  /// The most serious cell among the queues of a type, with the violations of all of them.
  init(_ guarantee: Guarantee, of type: QueueTypeResult, in run: RunResult, isLinked: Bool) {
    let cells = type.queues.map {
      MatrixTable.Cell(guarantee, of: $0, in: run, isLinked: isLinked)
    }
    let order: [MatrixTable.Mark] = [.violated, .unknown, .held, .notExercised]
    let worst = order.first { mark in cells.contains { $0.mark == mark } }
    let candidates = cells.filter { $0.mark == worst }
    self = candidates.first(where: \.isRequired) ?? candidates.first ?? MatrixTable.Cell(.notJudged)
    if mark == .violated, let finding = type.finding(guarantee) {
      note = Readable.count(max(1, finding.violations))
    }
  }

  /// How a guarantee of a queue came out.
  init(_ guarantee: Guarantee, of queue: QueueResult, in run: RunResult, isLinked: Bool) {
    let isRequired = queue.decides(guarantee)
    switch run.judgement.judgement(of: guarantee, for: queue) {
    case nil: self.init(.notJudged)
    case .violated:
      let violations = queue.finding(guarantee)?.violations
      // All queues share one section about the logs.
      let sharesSection = isLinked && guarantee == .cleanLogs && !isRequired
      let shared = sharesSection ? run.violations.first { $0.finding.guarantee == guarantee } : nil
      self.init(
        .violated, note: violations.map { Readable.count(max(1, $0)) } ?? "",
        isRequired: isRequired,
        target: isLinked
          ? PageAnchor.violation(guarantee, of: (shared?.queue ?? queue).description) : nil)
    case .held:
      self.init(
        .held, isRequired: isRequired, reason: queue.finding(guarantee)?.exerciseWords ?? "")
    case .unknown(let reason):
      self.init(.unknown, isRequired: isRequired, reason: reason)
    case .notExercised(let reason):
      self.init(.notExercised, isRequired: isRequired, reason: reason)
    }
  }
}

extension MatrixTable.Mark {
  /// The word for it, never left out: neither colour nor symbol is the only signal.
  package var word: String {
    switch self {
    case .held: "held"
    case .violated: "violated"
    case .unknown: "unknown"
    case .notExercised: "not tested"
    case .notJudged: "not checked"
    }
  }

  /// A symbol that can be told apart without colour.
  package var symbol: String {
    switch self {
    case .held: "✓"
    case .violated: "✗"
    case .unknown: "?"
    case .notExercised: "○"
    case .notJudged: "–"
    }
  }
}

/// The ids of places on the page.
enum PageAnchor {
  /// The section about a violated guarantee of a queue.
  static func violation(_ guarantee: Guarantee, of queue: QueueDescription) -> String {
    "violated-\(guarantee.rawValue)-\(queue.id)"
  }
}
