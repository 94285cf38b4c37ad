import Environment
import Harness
import Judging
import Operations

/// The charts of a run: throughput and latency of each queue, on the same axes.
struct RunCharts {
  private let run: RunResult
  private let traces: RunTraces
  private let time: TimeAxis
  private let rates: ValueAxis
  private let times: ValueAxis
  private let spans: [FaultSpan]
  private var series: RunSeries { traces.series }

  init(_ run: RunResult, _ traces: RunTraces) {
    self.run = run
    self.traces = traces
    spans = run.faultSpans
    let series = traces.series
    time = TimeAxis(end: series.end - .zero)
    let bins = series.queues.flatMap(\.bins)
    let most = bins.map { max($0.offered, $0.confirmed, $0.delivered) }.max() ?? 0
    // What piled up during a fault comes in a burst; the rest of the run has to stay readable.
    let shown = min(most, 2 * max(1, bins.map(\.offered).max() ?? 0))
    rates = .rates(upTo: Double(shown) / series.binWidth.seconds)
    let medians = bins.compactMap { $0.latency.quantile(perMille: 500) }
    let longest = bins.map(\.latency.longest).max() ?? .zero
    times = .times(from: medians.min() ?? .milliseconds(1), to: longest)
  }

  /// The chart of a queue; nil if the history does not have it.
  func chart(of queue: QueueResult) -> Chart? {
    guard let series = series.queues.first(where: { $0.queue == queue.description.id }) else {
      return nil
    }
    let leaders = Self.leaders(of: queue.description.id, traces)
    return Chart(
      id: "chart-\(queue.description.id)", title: "\(run.label(of: queue)) queue over time",
      description: description(of: queue, series, leaders: leaders), time: time,
      binWidth: self.series.binWidth,
      phases: run.timeline.phases.filter { $0.phase != .done }.map(\.segment), leaders: leaders,
      bands: spans.map(\.band),
      panels: [throughput(series), latency(series)])
  }

  private func throughput(_ queue: QueueSeries) -> Chart.Panel {
    let count = binCount
    let width = series.binWidth.seconds
    let rates = { (what: (SeriesBin) -> Int) -> [Double?] in
      (0..<count).map { $0 < queue.bins.count ? Double(what(queue.bins[$0])) / width : 0 }
    }
    return Chart.Panel(
      title: "messages/s", axis: self.rates,
      lines: [
        Chart.Line(label: "confirmed", weight: .first, values: rates(\.confirmed)),
        Chart.Line(label: "delivered", weight: .second, values: rates(\.delivered)),
        Chart.Line(label: "offered", weight: .third, values: rates(\.offered)),
      ], isFirstLineFilled: true, namesPeaks: true)
  }

  private func latency(_ queue: QueueSeries) -> Chart.Panel {
    let quantile = { (perMille: Int) -> [Double?] in
      queue.bins.map { bin in
        bin.latency.distinctQuantile(perMille: perMille).map { Double($0.nanoseconds) }
      }
    }
    return Chart.Panel(
      title: "latency", axis: times,
      lines: [
        Chart.Line(label: "p50", weight: .first, values: quantile(500)),
        Chart.Line(label: "p99", weight: .second, values: quantile(990)),
        Chart.Line(label: "max", weight: .third, values: quantile(1000)),
      ])
  }

  private var binCount: Int {
    Int((series.end - .zero).nanoseconds / series.binWidth.nanoseconds) + 1
  }

  /// Who was seen to lead a queue, and until when; several where nodes disagreed. A leader that was
  /// seen not to answer is marked so until it did again.
  static func leaders(of queue: QueueID, _ traces: RunTraces) -> [Chart.Segment] {
    var segments: [Chart.Segment] = []
    var leaders: [NodeID] = []
    var silent: Set<NodeID> = []
    for record in traces.stories.brokerEvents {
      let node = record.event.node
      switch record.event.kind {
      case .leader where record.event.queue == queue:
        leaders = [node].compactMap(\.self)
        if case .leaders(let nodes) = record.event.evidence, !nodes.isEmpty { leaders = nodes }
      case .nodeDown: if let node { silent.insert(node) }
      case .nodeUp: if let node { silent.remove(node) }
      default: continue
      }
      let isKnown = record.event.kind == .leader || !segments.isEmpty
      let names = leaders.map { silent.contains($0) ? "\($0) (down)" : "\($0)" }
      let label = names.isEmpty ? "?" : names.joined(separator: " + ")
      guard isKnown, segments.last?.label != label else { continue }
      if !segments.isEmpty { segments[segments.count - 1].to = record.at }
      segments.append(Chart.Segment(from: record.at, to: nil, label: label))
    }
    return segments
  }

  private func description(
    of queue: QueueResult, _ series: QueueSeries, leaders: [Chart.Segment]
  ) -> String {
    let offset = { (instant: Instant) in Readable.offset(instant - .zero) }
    var text =
      "Messages per second and latency of the \(run.label(of: queue)) queue over "
      + "\(Readable.duration(time.end)), in steps of \(Readable.setting(self.series.binWidth))."
    let most = series.bins.map(\.confirmed).max() ?? 0
    let rate = Int((Double(most) / self.series.binWidth.seconds).rounded())
    text += " At most \(Readable.count(rate)) per second were confirmed."
    if let median = series.latency.quantile(perMille: 500) {
      text +=
        " The median confirm latency was \(Readable.duration(median)), the maximum "
        + "\(Readable.duration(series.latency.longest))."
    }
    for span in spans {
      let end = span.undone.map { " to " + offset($0) } ?? " to the end"
      text +=
        " \(span.label)\(span.isProved ? "" : " (not verified)") from \(offset(span.from))\(end)."
    }
    for leader in leaders { text += " \(leader.label) led from \(offset(leader.from))." }
    return text
  }
}

extension PhaseRecord {
  /// The phase in a chart.
  var segment: Chart.Segment { Chart.Segment(from: from, to: to, label: phase.name) }
}

extension FaultSpan {
  /// The fault in a chart.
  var band: Chart.Band {
    Chart.Band(from: from, undone: undone, over: over, label: label, isProved: isProved)
  }
}
