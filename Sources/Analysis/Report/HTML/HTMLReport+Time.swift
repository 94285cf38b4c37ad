import Environment
import Harness
import Judging
import Operations

extension HTMLReport {
  /// Throughput and latency of each queue on one time axis.
  var overTime: Markup {
    guard let traces else {
      return paragraph("There are no charts: \(gap).", "doubtful")
    }
    if traces.series.queues.allSatisfy(\.bins.isEmpty) { return Markup() }
    let charts = RunCharts(run, traces)
    let figures = run.queues.compactMap { queue in
      charts.chart(of: queue).map { chart in
        Markup.tag(
          "figure", [:], .tag("figcaption", [:], "\(run.label(of: queue))"),
          ChartDrawing(chart, .wide).markup, ChartDrawing(chart, .narrow).markup)
      }
    }
    return paragraph(reading(traces.series)) + Markup(joining: figures) + latencies(traces.series)
  }

  private func reading(_ series: RunSeries) -> Markup {
    var text =
      "All charts have the same axes, in bins of \(Readable.setting(series.binWidth)). Offered "
      + "messages are those that clients tried to publish. Latency runs from the scheduled time of "
      + "a publish to its confirm, and is plotted at the scheduled time; unconfirmed messages show "
      + "only as the gap between offered and confirmed. ▲ marks a value above the axis. A bin with "
      + "fewer than 100 confirms has no p99. Dotted vertical lines are observed leader changes. "
      + run.lookWords
    let spans = run.faultSpans
    if !spans.isEmpty {
      text += " Red bands are active faults, paler during recovery."
    }
    if spans.contains(where: { !$0.isProved }) {
      text += " Hatched bands are faults that were not verified."
    }
    if series.omittedOperations > 0 {
      text +=
        " \(Readable.counted(series.omittedOperations, "operation")) were omitted: too many were "
        + "open at once."
    }
    return "\(text)"
  }

  private func latencies(_ series: RunSeries) -> Markup {
    let columns = [("p50", 500), ("p90", 900), ("p99", 990), ("p99.9", 999), ("max", 1000)]
    let headings =
      [MarkupTable.Cell("queue"), MarkupTable.Cell("confirms", style: "number")]
      + columns.map { MarkupTable.Cell("\($0.0)", style: "number") }
    let rows = run.queues.compactMap { queue -> [MarkupTable.Cell]? in
      guard let latency = series.queues.first(where: { $0.queue == queue.description.id })?.latency
      else { return nil }
      return [
        MarkupTable.Cell("\(run.label(of: queue))", style: "text"),
        .figure(Readable.count(latency.count)),
      ]
        + columns.map { column in
          .figure(
            latency.distinctQuantile(perMille: column.1).map { Readable.duration($0) }
              ?? Readable.absent)
        }
    }
    return MarkupTable(
      caption: "Latency of all confirmed publishes", headings: headings, rows: rows,
      style: "compact"
    ).markup
  }
}
