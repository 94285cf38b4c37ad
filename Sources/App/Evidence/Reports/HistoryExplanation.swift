package import RunFiles
import Checkers
import Harness
import HistoryFormats
package import Judging
import Linearizability
import Operations
package import Report
import Store

/// One violation of a history: the least that shows it, in words and as a drawing.
package struct HistoryExplanation: Sendable {
  /// With the verdict and the paths of its files, a brief explanation fills at most 35 lines.
  static let briefLimit = 24

  /// A name of its own for files: `at-least-once-0-orders`.
  package var name: String
  /// For a terminal, line by line.
  package var lines: [String]
  /// The same in at most `briefLimit` lines.
  package var briefLines: [String]
  /// The drawing as an SVG file.
  package var drawing: String
  /// The least of the history as a JSONL file; nil where there is none.
  package var excerpt: [UInt8]?
}

/// What there is to explain of a history.
package struct HistoryExplanations: Sendable {
  /// The violations that are explained, what is required first.
  package var explanations: [HistoryExplanation] = []
  /// How many others there are.
  package var omitted = 0
  /// What the explanations of that would be called which was judged and is not violated.
  package var refuted: [String] = []
}

extension HistoryCheck {
  /// How many violations of a history are explained.
  package static let explanationLimit = 12
  /// How many are followed in one reading: each keeps its own part of the history.
  private static let batch = 4

  /// The explanations of what some choices find violated in the history that was judged so.
  ///
  /// The history is read once more for every few violations.
  package func explanations(
    of choices: [CheckerChoice], in judged: Judged, style: TerminalStyle
  ) throws -> HistoryExplanations {
    let violated = judged.violations(of: choices)
    let shown = violated.prefix(Self.explanationLimit)
    var explanations: [HistoryExplanation] = []
    for start in stride(from: 0, to: shown.count, by: Self.batch) {
      var selectors = ExcerptSelector.selectors(
        header: reader.header, findings: Array(shown.dropFirst(start).prefix(Self.batch)))
      _ = try reader.forEachBatch { events in
        for number in selectors.indices { selectors[number].observe(events) }
      }
      explanations += selectors.map { explanation($0.finish(), judged.plan.criteria, style) }
    }
    return HistoryExplanations(
      explanations: explanations, omitted: violated.count - shown.count,
      refuted: judged.held(by: choices).map { name(ofGuarantee: $0.guarantee, $0.queue) })
  }

  /// The picture of each queue that lost messages, as an SVG file, the largest loss first.
  package func pictures(of judged: Judged) throws -> [(name: String, drawing: String)] {
    let lossy = judged.run.queues.filter { ($0.losses?.total ?? 0) > 0 }
      .sorted { ($0.losses?.total ?? 0) > ($1.losses?.total ?? 0) }
    if lossy.isEmpty { return [] }
    let header = reader.header
    let identity = RunIdentity(
      name: header.name, seed: header.seed, systemName: header.system, systemVersion: "",
      directory: path, planDigest: "", startedAtUnixNanoseconds: header.originUnixNanoseconds,
      duration: judged.length)
    let run = RunResult(judged, identity: identity, reproduce: "")
    var traces = RunTraces(of: run, queues: header.queues)
    _ = try reader.forEach { traces.observe($0) }
    var pictures: [(name: String, drawing: String)] = []
    for queue in lossy.prefix(Self.explanationLimit) {
      guard let file = PictureFile(of: queue, in: run, traces: traces) else { continue }
      pictures.append((name: "losses-\(queue.description.id)", drawing: file.text))
    }
    return pictures
  }

  private func explanation(
    _ excerpt: Excerpt, _ criteria: Criteria, _ style: TerminalStyle
  ) -> HistoryExplanation {
    let minimal = excerpt.minimalWitness(criteria: criteria)
    let names = HistoryNames(reader.imported)
    let text = ExplanationText(minimal, names: names, style: style)
    return HistoryExplanation(
      name: name(ofGuarantee: minimal.guarantee, minimal.queue), lines: text.lines,
      briefLines: text.lines(atMost: HistoryExplanation.briefLimit),
      drawing: DiagramDrawing(IntervalDiagram(minimal, names: names)).text,
      excerpt: minimal.history.linesWithEnd)
  }

  private func name(ofGuarantee guarantee: Guarantee, _ queue: QueueID) -> String {
    let name = reader.header.queues.first { $0.id == queue }?.name
    return "\(guarantee.rawValue)-\(queue)" + (name.map { "-\($0)" } ?? "")
  }
}

extension GeneralLine {
  /// Why the history is not linearizable; nil if it may be.
  package func explanation(style: TerminalStyle) -> HistoryExplanation? {
    guard let counterexample, let model = outcome.model else { return nil }
    let text = ExplanationText(counterexample, model: model, style: style)
    return HistoryExplanation(
      name: model.rawValue, lines: text.lines,
      briefLines: text.lines(atMost: HistoryExplanation.briefLimit),
      drawing: DiagramDrawing(IntervalDiagram(counterexample, model: model)).text)
  }
}
