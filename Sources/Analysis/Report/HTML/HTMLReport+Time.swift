import Environment
import Harness
import Judging
import Operations

extension HTMLReport {
  /// Throughput and latency of each queue on one time axis.
  var overTime: Markup {
    guard let traces else {
      return paragraph("There are no charts: \(gap).", "doubtful") + latencies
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
    return paragraph(reading(traces.series)) + Markup(joining: figures) + latencies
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

  private var latencies: Markup {
    let rows = LatencyTable(run).rows.map { row in
      row.prefix(2).map { MarkupTable.Cell(Markup($0)) }
        + row.dropFirst(2).map { MarkupTable.Cell.figure($0) }
    }
    if rows.isEmpty { return confirmLatenciesFromHistory }
    let headings = LatencyTable.headings.enumerated().map { index, heading in
      MarkupTable.Cell(Markup(heading), style: index < 2 ? nil : "number")
    }
    let table = MarkupTable(caption: "Latency", headings: headings, rows: rows, style: "compact")
    return table.markup + paragraph(Markup(LatencyTable.note), "note")
  }

  /// For runs of earlier releases, whose results have no latencies.
  private var confirmLatenciesFromHistory: Markup {
    let rows = run.queues.compactMap { queue -> [MarkupTable.Cell]? in
      let series = traces?.series.queues.first { $0.queue == queue.description.id }
      guard let latency = series?.latency, latency.count > 0 else { return nil }
      let times = Percentile.allCases.map { percentile -> String in
        let time = latency.distinctQuantile(perMille: percentile.perMille)
        return time.map(Readable.duration) ?? Readable.absent
      }
      let figures = ([Readable.count(latency.count)] + times).map { MarkupTable.Cell.figure($0) }
      return [MarkupTable.Cell(Markup(run.label(of: queue)))] + figures
    }
    if rows.isEmpty { return Markup() }
    let names = ["confirms"] + Percentile.allCases.map(\.rawValue)
    let headings = names.map { MarkupTable.Cell(Markup($0), style: "number") }
    return MarkupTable(
      caption: "Latency of all confirmed publishes",
      headings: [MarkupTable.Cell("queue")] + headings, rows: rows, style: "compact"
    ).markup
  }
}
