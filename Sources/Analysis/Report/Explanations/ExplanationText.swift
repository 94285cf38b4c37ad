import Checkers
import Environment
import Harness
package import Judging
package import Linearizability
import Operations

/// What a terminal prints of one violation: what is violated, the witness, how far it was reduced,
/// the drawing and the steps in order.
package struct ExplanationText {
  /// The most steps.
  static let stepLimit = 80

  private let diagram: IntervalDiagram
  private let steps: [(label: String, text: String)]
  private let style: TerminalStyle
  /// What the short form keeps of the notes.
  private let evidence: [String]

  /// The text of a minimal witness.
  package init(
    _ minimal: MinimalWitness, names: HistoryNames = .own, style: TerminalStyle
  ) {
    diagram = IntervalDiagram(minimal, names: names)
    evidence = minimal.evidenceSentences
    self.style = style
    let columns = diagram.columns
    steps = ExplanationSteps(minimal, names: names).steps.map { step in
      let moment = step.at.text
      let column = columns.firstIndex(of: moment).map { String($0 + 1) } ?? ""
      return ("\(column.padded(to: 3))  \(moment)", step.text)
    }
  }

  /// The text of a counterexample of a general model.
  package init(_ example: CounterexampleReport, model: ModelName, style: TerminalStyle) {
    diagram = IntervalDiagram(example, model: model)
    evidence = Array(diagram.notes.dropFirst())
    let columns = diagram.columns
    steps = diagram.events.map { event in
      ("\(String(event.column + 1).padded(to: 3))  \(columns[event.column])", event.text)
    }
    self.style = style
  }

  /// Everything, line by line, within the width of the style.
  package var lines: [String] {
    [style.paint(wrap(diagram.title)[0], .bad)] + wrap(diagram.title).dropFirst()
      + wrap(diagram.meaning) + wrap(diagram.finding) + [""]
      + TextDiagram(diagram, style: style).lines + [""]
      + diagram.notes.flatMap { wrap($0) } + stepLines
  }

  /// At most `limit` lines: everything if it fits, else no steps and fewer rows of the drawing.
  package func lines(atMost limit: Int) -> [String] {
    let all: [String] = lines
    if all.count <= limit { return all }
    var head = wrap(diagram.title, lines: 2)
    head[0] = style.paint(head[0], .bad)
    head += wrap(diagram.meaning, lines: 2)
    head += wrap(diagram.finding, lines: 5)
    let notes = Array(evidence.flatMap { wrap($0) }.prefix(5))
    var count = diagram.lanes.flatMap(\.rows).count
    var shown: [String]
    repeat {
      let part = diagram.keeping(count)
      shown = head + [""]
      shown += TextDiagram(part, style: style).lines
      if part.omittedRows > 0 {
        shown.append("\(Readable.counted(part.omittedRows, "more row")) not shown.")
      }
      shown += notes
      count -= 1
    } while shown.count > limit && count > 0
    return Array(shown.prefix(limit))
  }

  private func wrap(_ text: String, lines limit: Int) -> [String] {
    let all = wrap(text)
    guard all.count > limit else { return all }
    return Array(all.prefix(limit - 1)) + [cut(all[limit - 1] + " …")]
  }

  private var stepLines: [String] {
    if steps.isEmpty { return [] }
    let shown = steps.prefix(Self.stepLimit)
    let width = shown.map(\.label.count).max() ?? 0
    var lines = ["", "Step by step:"]
    for step in shown {
      let label = step.label.padded(to: width) + "  "
      lines += TextWrapping.lines(step.text, width: style.width, first: label)
        .map { cut($0) }
    }
    if steps.count > shown.count {
      lines.append("\(Readable.counted(steps.count - shown.count, "more step")) not shown.")
    }
    return lines
  }

  private func wrap(_ text: String) -> [String] {
    TextWrapping.lines(MarkupText.bounded(text), width: style.width).map { cut($0) }
  }

  private func cut(_ line: String) -> String {
    line.count <= style.width ? line : line.prefix(style.width - 1) + "…"
  }
}

extension String {
  fileprivate func padded(to width: Int) -> String {
    String(repeating: " ", count: max(0, width - count)) + self
  }
}
