import Environment
import Judging
import Operations
import Report

/// One measure of one configuration over the nights, with a line per queue type.
struct TrendChart {
  enum Metric: String, CaseIterable {
    case loss = "Lost messages"
    case outage = "Longest outage"
    case latency = "Confirm latency, p99"
  }

  struct Series: Equatable {
    var queueType: QueueKind
    /// The maximum over each night's runs, in messages or nanoseconds; nil if none measured it.
    var values: [Int64?]
  }

  /// The plot area within a picture of 340 by 124 units.
  private static let left = 56
  private static let right = 334
  private static let top = 8
  private static let bottom = 102

  let series: [Series]
  private let metric: Metric
  /// The runs whose times are too long because their machine was overloaded.
  private let overloadedRuns: Int
  private let nights: [NightID]
  /// The distance between two ticks, and the number of ticks above zero.
  private let step: Double
  private let ticks: Int

  init(_ metric: Metric, of history: CellHistory, nights: [NightID]) {
    var series: [Series] = []
    var maximum: Int64 = 1
    for type in QueueKind.allCases where history.terms.types.contains(type) {
      let values: [Int64?] = history.outcomes.map { Self.worst(metric, of: type, in: $0) }
      let measured: [Int64] = values.compactMap { $0 }
      guard let largest = measured.max() else { continue }
      maximum = max(maximum, largest)
      series.append(Series(queueType: type, values: values))
    }
    let step = ValueAxis.roundStep(atLeast: max(1, Double(maximum) / 3))
    self.series = series
    self.metric = metric
    overloadedRuns = metric == .loss ? 0 : history.outcomes.joined().count(where: \.isOverloaded)
    self.nights = nights
    self.step = step
    ticks = max(1, Int((Double(maximum) / step).rounded(.up)))
  }

  private static func worst(
    _ metric: Metric, of type: QueueKind, in outcomes: [RunOutcome]
  ) -> Int64? {
    let values = outcomes.flatMap { outcome in
      outcome.figures.filter { $0.queueType == type }.compactMap { figures -> Int64? in
        switch metric {
        case .loss:
          // Zero is a measurement only if the run could have detected a loss.
          let isKnown = figures.confirmed > 0 && outcome.inconclusive == nil
          return figures.lost > 0 || isKnown ? Int64(figures.lost) : nil
        case .outage: return figures.outage?.nanoseconds
        case .latency: return figures.latency?.nanoseconds
        }
      }
    }
    return values.max().map { max(0, $0) }
  }

  var markup: Markup {
    let caption = Markup.tag("figcaption", [:], Markup(metric.rawValue))
    if series.isEmpty {
      return Markup.tag("figure", [:], caption, DashboardPage.note("Not measured."))
    }
    let picture = Markup.tag(
      "svg",
      ["class": "plot", "viewBox": "0 0 340 124", "role": "img", "aria-label": metric.rawValue],
      joining: axes + series.map { line(of: $0) })
    let legend = Markup.tag("ul", ["class": "legend"], joining: series.map { key(of: $0) })
    let warning =
      "The machine was overloaded in \(Readable.counted(overloadedRuns, "run")), whose times may "
      + "be much too long."
    return Markup.tag(
      "figure", [:], caption, picture, legend,
      overloadedRuns > 0 ? DashboardPage.paragraph(warning, style: "note doubtful") : Markup())
  }

  private var axes: [Markup] {
    var rules = ""
    var labels: [Markup] = []
    for tick in 0...ticks {
      let value = step * Double(tick)
      let height = y(value)
      rules += "M\(Self.left) \(height)H\(Self.right)"
      let text = format(Int64(exactly: value.rounded()) ?? Int64.max)
      labels.append(label(text, x: Self.left - 6, y: height + 4, anchor: "end"))
    }
    for column in nights.indices { rules += "M\(x(column)) \(Self.bottom)v4" }
    let baseline = Self.bottom + 18
    if let first = nights.first {
      let anchor = nights.count == 1 ? "middle" : "start"
      labels.append(label(first.description, x: x(0), y: baseline, anchor: anchor))
    }
    if let last = nights.last, nights.count > 1 {
      labels.append(label(last.description, x: Self.right, y: baseline, anchor: "end"))
    }
    return [Markup.tag("path", ["d": rules])] + labels
  }

  /// The line breaks at a night without a value. Each dot is a segment of length zero.
  private func line(of series: Series) -> Markup {
    var line = ""
    var dots = ""
    var isJoined = false
    for (column, value) in series.values.enumerated() {
      guard let value else {
        isJoined = false
        continue
      }
      let point = "\(x(column)) \(y(Double(value)))"
      line += (isJoined ? "L" : "M") + point
      dots += "M\(point)h0"
      isJoined = true
    }
    let type = series.queueType.rawValue
    return Markup.tag(
      "g", ["class": "series " + type, "data-types": type], Markup.tag("path", ["d": line]),
      Markup.tag("path", ["class": "dots", "d": dots]))
  }

  private func key(of series: Series) -> Markup {
    let measured: [Int64] = series.values.compactMap { $0 }
    let text: String = series.queueType.displayName + ": " + format(measured.last ?? 0)
    let type = series.queueType.rawValue
    return Markup.tag("li", ["class": "series " + type, "data-types": type], Markup(text))
  }

  private func label(_ text: String, x: Int, y: Int, anchor: String) -> Markup {
    let shown = Readable.shortened(text, to: 20)
    return Markup.tag(
      "text", ["x": String(x), "y": String(y), "text-anchor": anchor], Markup(shown))
  }

  private func format(_ value: Int64) -> String {
    if metric == .loss { return Readable.count(Int(value)) }
    // Minutes and seconds would not fit beside the axis.
    let seconds = Int(value / 1_000_000_000)
    if seconds >= 99 { return Readable.count(seconds) + " s" }
    return Readable.setting(Duration.nanoseconds(value))
  }

  private func x(_ column: Int) -> Int {
    let width = Self.right - Self.left
    return Self.left + (nights.count == 1 ? width / 2 : width * column / (nights.count - 1))
  }

  private func y(_ value: Double) -> Int {
    let share = value / (step * Double(ticks))
    return Self.bottom - Int((share * Double(Self.bottom - Self.top)).rounded())
  }
}
