import Judging

/// Horizontal bars with confidence intervals, as text or SVG.
struct IntervalChart {
  struct Bar {
    var label: String
    var estimate: SimulatedComparison.Estimate
  }

  private static let width = 860.0
  private static let labelWidth = 250.0
  private static let plotWidth = 580.0
  private static let rowHeight = 26.0

  let title: String
  /// The factor from a share to the figure that is shown: 100 for per cent.
  let scale: Double
  let bars: [Bar]

  /// At most one decimal; a positive value never reads as zero.
  static func number(_ value: Double) -> String {
    value > 0 && value < 0.05 ? "<0.1" : PathData.number(value)
  }

  /// `12.5 (10.4–14.7)`.
  static func text(_ estimate: SimulatedComparison.Estimate, scale: Double) -> String {
    let value = number(estimate.value * scale)
    guard let interval = estimate.interval else { return value }
    let lower = PathData.number(interval.lowerBound * scale)
    return "\(value) (\(lower)–\(number(interval.upperBound * scale)))"
  }

  private var axis: ValueAxis {
    let largest = bars.map { $0.estimate.interval?.upperBound ?? $0.estimate.value }.max() ?? 0
    return ValueAxis.rates(upTo: max(1, largest * scale))
  }

  func lines(_ style: TerminalStyle) -> [String] {
    let axis = self.axis
    let labelWidth = bars.map(\.label.count).max() ?? 0
    let room = Double(max(10, style.width - labelWidth - 12))
    let rows = bars.map { bar -> String in
      let value = bar.estimate.value * scale
      let length = value > 0 ? max(1, Int((axis.height(value) * room).rounded())) : 0
      let padding = String(repeating: " ", count: labelWidth - bar.label.count)
      let blocks = style.paint(String(repeating: "█", count: length), .bad)
      return "  \(bar.label)\(padding) │\(blocks) \(Self.number(value))"
    }
    return [style.paint(title, .strong)] + rows
  }

  var markup: Markup {
    let axis = self.axis
    let bottom = Double(bars.count) * Self.rowHeight
    var content: [Markup] = [.tag("title", [:], Markup(title))]
    for tick in axis.ticks {
      let x = position(of: tick.value, on: axis)
      content.append(.tag("path", ["d": "M\(PathData.number(x)) 0V\(PathData.number(bottom))"]))
      content.append(.text(tick.label, x, bottom + 14, anchor: "middle"))
    }
    for (index, bar) in bars.enumerated() {
      content += shapes(of: bar, middle: (Double(index) + 0.5) * Self.rowHeight, on: axis)
    }
    let box = "0 0 \(PathData.number(Self.width)) \(PathData.number(bottom + 20))"
    let svg = Markup.tag(
      "svg",
      [
        "xmlns": "http://www.w3.org/2000/svg", "class": "chart", "role": "img", "viewBox": box,
        "font-size": "12",
      ], joining: content)
    return .tag("figure", [:], .tag("figcaption", [:], Markup(title)), svg)
  }

  private func shapes(of bar: Bar, middle: Double, on axis: ValueAxis) -> [Markup] {
    let length = position(of: bar.estimate.value * scale, on: axis) - Self.labelWidth
    let rectangle = Markup.rectangle(
      "bar", x: Self.labelWidth, y: middle - 8, width: length, height: 16,
      content: .tag("title", [:], Markup(Self.text(bar.estimate, scale: scale))))
    let name = Markup.text(bar.label, Self.labelWidth - 8, middle + 4, anchor: "end")
    guard let interval = bar.estimate.interval else { return [name, rectangle] }
    let lower = PathData.number(position(of: interval.lowerBound * scale, on: axis))
    let upper = PathData.number(position(of: interval.upperBound * scale, on: axis))
    let whisker = "M\(lower) \(PathData.number(middle - 4))v8m0 -4H\(upper)m0 -4v8"
    return [name, rectangle, Markup.tag("path", ["class": "line first", "d": whisker])]
  }

  private func position(of value: Double, on axis: ValueAxis) -> Double {
    Self.labelWidth + axis.height(value) * Self.plotWidth
  }
}
