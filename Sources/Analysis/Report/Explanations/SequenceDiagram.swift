import Checkers
import Environment
import Harness
import Judging
import Operations

/// Draws the steps of a queue's replicas: one column for each replica, and one row for each step.
///
/// An arrow shows the message that a step received. The text beside the row says what the replica
/// did with it.
struct SequenceDiagram {
  private static let rowHeight = 38.0
  private static let top = 34.0
  private static let timeWidth = 84.0
  private static let columnsWidth = 190.0
  private static let width = 920.0
  private static let maxCharacters = 104

  let excerpt: StepExcerpt
  let nodes: [NodeID]

  private var steps: [ReplicaStep] { excerpt.steps }
  /// The last row has a third line if its step broke a rule.
  private var height: Double { Self.top + Self.rowHeight * (Double(steps.count) + 0.4) }

  /// One sentence for each step, for formats without drawings.
  var lines: [String] { steps.map { "\(time(of: $0)): \($0.sentence)\(verdict(on: $0))" } }

  func markup(id: String) -> Markup {
    let lifelines = nodes.map { node in
      Markup.text("\(node)", x(of: node), 14, "panel-title", anchor: "middle")
        + .path("axis", Self.line(x(of: node), 22, x(of: node), height))
    }
    let attributes: Markup.Attributes = [
      "xmlns": "http://www.w3.org/2000/svg", "class": "chart diagram", "role": "img",
      "viewBox": "0 0 \(PathData.number(Self.width)) \(PathData.number(height))",
      "aria-labelledby": "\(id)-desc", "font-size": "12",
    ]
    return .tag(
      "svg", attributes,
      .tag("desc", ["id": "\(id)-desc"], Markup(whole: lines.joined(separator: ". "))),
      Markup(joining: lifelines + steps.enumerated().map(row)))
  }

  private func row(_ place: Int, _ step: ReplicaStep) -> Markup {
    let (x, y) = (x(of: step.node), Self.top + Self.rowHeight * (Double(place) + 0.4))
    let isWrong = !step.broken.isEmpty || step.received.kind == .crashed
    let isFault = step.received.kind == .fault || step.received.kind == .killed
    let textStart = Self.timeWidth + Self.columnsWidth
    let style = isWrong ? "dispute-name" : nil
    let state =
      "\(step.nextRole.words) in term \(step.term), log to \(step.lastIndex), "
      + "commit \(step.commitIndex)"
    return Markup(joining: [
      .text(time(of: step), Self.timeWidth - 12, y + 4, "tick", anchor: "end"),
      step.received.isRemote ? arrow(from: step.received.peer, to: x, at: y) : Markup(),
      .circle(isWrong || isFault ? "mark bad" : "mark good", x: x, y: y, radius: isWrong ? 6 : 4),
      .text(Readable.shortened(step.action, to: Self.maxCharacters), textStart, y - 1, style),
      .text(state, textStart, y + 13, style ?? "tick"),
      step.broken.first.map { .text($0.clause, textStart, y + 27, style) } ?? Markup(),
    ])
  }

  /// The answer to a vote request does not name its sender, and gets a short arrow.
  private func arrow(from sender: NodeID?, to end: Double, at y: Double) -> Markup {
    let start = sender.flatMap { nodes.contains($0) ? x(of: $0) : nil } ?? end + 26
    let side = start < end ? -1.0 : 1.0
    let tip = end + 6 * side
    return .path(
      "line first", Self.line(start, y, tip, y), Self.line(tip + 7 * side, y - 4, tip, y),
      Self.line(tip + 7 * side, y + 4, tip, y))
  }

  private func x(of node: NodeID) -> Double {
    let place = Double(nodes.firstIndex(of: node) ?? 0)
    return Self.timeWidth + (place + 0.3) * Self.columnsWidth / Double(max(1, nodes.count))
  }

  /// Before the last step.
  private func time(of step: ReplicaStep) -> String {
    let milliseconds = ((steps.last?.unixMicroseconds ?? 0) - step.unixMicroseconds) / 1_000
    return milliseconds == 0 ? "0 ms" : "−\(Readable.count(milliseconds)) ms"
  }

  private func verdict(on step: ReplicaStep) -> String {
    step.broken.first.map { " — " + $0.clause } ?? ""
  }

  private static func line(_ x: Double, _ y: Double, _ toX: Double, _ toY: Double) -> PathData {
    .line(through: (x, y), (toX, toY))
  }
}
