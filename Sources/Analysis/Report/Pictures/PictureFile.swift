package import Judging

/// The picture of a queue that lost messages, as an SVG file that needs nothing from outside.
package struct PictureFile {
  private static let margin = 16.0
  private static let lineHeight = 18.0

  private let picture: QueuePicture

  /// Nil if the queue lost nothing.
  package init?(of queue: QueueResult, in run: RunResult, traces: RunTraces) {
    guard (queue.losses?.total ?? 0) > 0, let picture = QueuePicture(of: queue, in: run, traces)
    else { return nil }
    self.picture = picture
  }

  /// The file's contents.
  package var text: String {
    let layout = ChartLayout.wide
    var chart = picture.chart
    // The numbers refer to a list that only the HTML report has.
    chart.lanes.removeAll { !$0.isNode }
    for place in chart.lanes.indices { chart.lanes[place].notes = [] }
    let drawing = ChartDrawing(chart, layout)
    let columns = Int(layout.width / layout.textWidth("x"))
    let headline = TextWrapping.lines(picture.headline ?? "", width: columns)
    var heading = Markup.text(chart.title, Self.margin, Self.margin + 12, "panel-title")
    for (place, line) in headline.enumerated() {
      let y = Self.margin + 12 + Double(place + 1) * Self.lineHeight
      heading += .text(line, Self.margin, y, "dispute-name")
    }
    let top = Self.margin + Double(headline.count + 1) * Self.lineHeight + 8
    let width = PathData.number(layout.width + 2 * Self.margin)
    let height = PathData.number(top + drawing.height + Self.margin)
    let shift = "translate(\(PathData.number(Self.margin)) \(PathData.number(top)))"
    let parts: [Markup] = [
      .tag("style", [:], Markup(whole: Palette.declarations), ReportStyle.charts),
      .tag("rect", ["style": "fill:var(--ground)", "width": "100%", "height": "100%"]), heading,
      .tag("g", ["transform": shift], drawing.content),
    ]
    let svg = Markup.tag(
      "svg",
      [
        "xmlns": "http://www.w3.org/2000/svg", "role": "img", "width": width, "height": height,
        "viewBox": "0 0 \(width) \(height)", "font-size": PathData.number(layout.fontSize),
        "font-family": "system-ui, Helvetica, Arial, sans-serif",
      ],
      .tag("title", [:], Markup(chart.title)), .tag("desc", [:], Markup(chart.description)),
      .tag("g", ["class": "chart"], joining: parts))
    return svg.source + "\n"
  }
}
