import Environment
import Checkers
import Harness
import Judging
import Operations

/// Throughput and latency of each queue on one time axis, and the latency percentiles.
struct TimeSection {
  let run: RunResult
  let traces: RunTraces?
  /// Why there are no traces.
  let gap: String

  var blocks: [Block] { [.page([.overload(of: [run])] + charts)] + latencies }

  private var charts: [Block] {
    guard let traces else {
      return [.paragraph(.text("There are no charts: \(gap).").toned(.doubtful))]
    }
    if traces.series.queues.allSatisfy(\.bins.isEmpty) { return [] }
    let charts = RunCharts(run, traces)
    let figures = run.queues.compactMap { queue -> Block? in
      let caption = Markup.tag("figcaption", [:], Markup(run.label(of: queue)))
      return charts.chart(of: queue).map { .drawing(.tag("figure", [:], caption, $0.markup)) }
    }
    return [.text(reading(traces.series))] + figures
  }

  private func reading(_ series: RunSeries) -> String {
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
    return text
  }

  private var latencies: [Block] {
    let rows = run.queueTypes.flatMap { type in
      LatencySpan.allCases.compactMap { span -> [String]? in
        guard let times = type.latency?[span] else { return nil }
        return [type.name, span.rawValue, Readable.count(times.count)]
          + Percentile.allCases.map { times.shown($0) }
      }
    }
    let figures = (["messages"] + Percentile.allCases.map(\.rawValue)).map(DataTable.Column.figure)
    let table = DataTable(
      "Latency", ["queue type", "latency"] + figures, texts: rows.isEmpty ? rowsFromHistory : rows,
      style: "compact")
    let note =
      "Both latencies count from the intended time of a publish, over the whole run. End-to-end "
      + "latency ends at the first delivery, so it includes the wait for a consumer. Of several "
      + "queues of a type, the worst is shown."
    return [.table(table), .note(rows.isEmpty ? "" : .text(note))]
  }

  /// For runs of earlier releases, whose results have no latencies.
  private var rowsFromHistory: [[String]] {
    run.queues.compactMap { queue in
      let series = traces?.series.queues.first { $0.queue == queue.description.id }
      guard let latency = series?.latency, latency.count > 0 else { return nil }
      let times = Percentile.allCases.map {
        latency.distinctQuantile(perMille: $0.perMille).map(Readable.duration) ?? Readable.absent
      }
      return [run.label(of: queue), LatencySpan.confirm.rawValue, Readable.count(latency.count)]
        + times
    }
  }
}

extension LatencyPercentiles {
  /// A percentile for a table; absent if there are too few samples for it.
  func shown(_ percentile: Percentile) -> String {
    resolves(percentile) ? Readable.duration(self[percentile]) : Readable.absent
  }
}
