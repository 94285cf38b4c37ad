import Environment
import Judging

/// Draws one panel of a chart: title and key, grid, lines in steps of a bin.
struct PanelDrawing {
  let panel: Chart.Panel
  let drawing: ChartDrawing
  let top: Double
  private var layout: ChartLayout { drawing.layout }
  private var height: Double { layout.panelHeight * panel.share }
  private var bottom: Double { top + height }

  var markup: Markup {
    var markup = heading + grid
    if panel.isFirstLineFilled, let line = panel.lines.first {
      markup += .tag("path", ["class": "area", "d": area(line.values)])
    }
    if let wrong = panel.wrong {
      markup += .tag("path", ["class": wrongStyle, "d": area(wrong.values)])
    }
    // What is named first is drawn last, on top of the others.
    for line in panel.lines.reversed() {
      markup += .tag("path", ["class": "line \(line.weight.rawValue)", "d": steps(line.values)])
    }
    return panel.namesPeaks ? markup + peaks : markup
  }

  private var wrongStyle: String { panel.isWrongCertain ? "area wrong" : "area open" }

  private func y(_ value: Double) -> Double {
    bottom - panel.axis.height(value) * height
  }

  /// The edges of a bin.
  private func edges(_ bin: Int) -> (left: Double, right: Double) {
    let width = drawing.chart.binWidth
    return (drawing.x(.zero + width * bin), drawing.x(.zero + width * (bin + 1)))
  }

  /// The title and a sample of each line, from the right.
  private var heading: Markup {
    let baseline = top - 8
    var heading = Markup.text(panel.title, layout.left, baseline, "panel-title")
    var right = layout.width - layout.right
    if let wrong = panel.wrong {
      let left = right - layout.textWidth(wrong.label)
      var sample = PathData()
      sample.move(left - 13, baseline)
      sample.vertical(baseline - 9)
      sample.horizontal(left - 4)
      Self.end(&sample, baseline)
      heading += .text(wrong.label, left, baseline, "key")
      heading += .path(wrongStyle, sample)
      right = left - 21
    }
    let titleEnd = layout.left + layout.textWidth(panel.title)
    for line in panel.lines.reversed() {
      let left = right - layout.textWidth(line.label)
      // Beside the key of the losses, a narrow panel has no room for that of its only line.
      if panel.wrong != nil, left - layout.sample - 4 < titleEnd { break }
      let sample = PathData.horizontal(
        y: baseline - 4, from: left - layout.sample - 4, to: left - 4)
      heading += .text(line.label, left, baseline, "key")
      heading += .path("line \(line.weight.rawValue)", sample)
      right = left - layout.sample - 12
    }
    return heading
  }

  private var grid: Markup {
    var grid = PathData()
    var labels = Markup()
    for tick in panel.axis.ticks {
      let place = y(tick.value)
      grid.move(layout.left, place)
      grid.horizontal(layout.width - layout.right)
      labels += .text(tick.label, layout.left - 8, place + 4, "tick", anchor: "end")
    }
    return .path("grid", grid) + labels
  }

  /// A line in steps; bins without a value break it.
  private func steps(_ values: [Double?]) -> String {
    var path = PathData()
    var last: Double?
    for (bin, value) in values.enumerated() {
      guard let value else {
        last = nil
        continue
      }
      let (left, right) = edges(bin)
      let height = y(value)
      if last == nil { path.move(left, height) } else { path.vertical(height) }
      path.horizontal(right)
      last = height
    }
    return path.text
  }

  /// A mark for each run of bins in which a line is cut off at the top, and beside it which line
  /// that is and its highest value, where there is room.
  private var peaks: Markup {
    var peaks = Markup()
    var (free, lastMark) = (layout.left, -Double.infinity)
    for peak in cuts {
      let label = "▲ \(Readable.count(Int(peak.value.rounded()))) \(peak.line)"
      let place = edges(peak.bin).right + 3
      let width = layout.textWidth(label)
      if place >= free, place + width <= layout.width {
        peaks += .text(label, place, top + 9, "peak")
        free = place + width + 4
        lastMark = place
      } else if place - lastMark >= layout.textWidth("▲") {
        // There is always room for the mark itself, below the names of others.
        peaks += .text("▲", min(place, layout.width - layout.right), top + 20, "peak")
        lastMark = place
        free = max(free, place + layout.textWidth("▲ "))
      }
    }
    return peaks
  }

  /// The runs of bins in which a line is cut off, by time: of each line the highest value of each
  /// run.
  private var cuts: [(bin: Int, value: Double, line: String)] {
    var cuts: [(bin: Int, value: Double, line: String)] = []
    for line in panel.lines {
      var last: Int?
      for (bin, value) in line.values.enumerated() {
        guard let value, value > panel.axis.top else { continue }
        if last != bin - 1 {
          cuts.append((bin, value, line.label))
        } else if value > cuts[cuts.count - 1].value {
          cuts[cuts.count - 1] = (bin, value, line.label)
        }
        last = bin
      }
    }
    return cuts.sorted { ($0.bin, $1.value) < ($1.bin, $0.value) }
  }

  /// The area between the steps and the bottom.
  private func area(_ values: [Double?]) -> String {
    var path = PathData()
    var isOpen = false
    for (bin, value) in values.enumerated() {
      let (left, right) = edges(bin)
      guard let value else {
        if isOpen { Self.end(&path, bottom) }
        isOpen = false
        continue
      }
      if !isOpen { path.move(left, bottom) }
      isOpen = true
      path.vertical(y(value))
      path.horizontal(right)
    }
    if isOpen { Self.end(&path, bottom) }
    return path.text
  }

  private static func end(_ path: inout PathData, _ bottom: Double) {
    path.vertical(bottom)
    path.close()
  }
}
