/// A picture that is drawn as SVG in one of the layouts of charts.
protocol LaidOutDrawing {
  var layout: ChartLayout { get }
}

extension LaidOutDrawing {
  /// The element around `content`; `title` and `words` describe it to screen readers.
  func svg(_ id: String, height: Double, title: Markup, words: Markup, _ content: Markup) -> Markup
  {
    .tag(
      "svg",
      [
        "xmlns": "http://www.w3.org/2000/svg", "class": "chart \(layout.name)", "role": "img",
        "viewBox": "0 0 \(PathData.number(layout.width)) \(PathData.number(height))",
        "aria-labelledby": "\(id)-title \(id)-desc",
        "font-size": PathData.number(layout.fontSize),
      ],
      .tag("title", ["id": "\(id)-title"], title), .tag("desc", ["id": "\(id)-desc"], words),
      content)
  }
}
