/// The SVG elements of all drawings; `style` is a class of the style sheet.
extension Markup {
  static func rectangle(
    _ style: String, x: Double, y: Double, width: Double, height: Double, css: String? = nil,
    cornerRadius: Double? = nil, content: Markup = Markup()
  ) -> Markup {
    let attributes: Attributes = [
      "class": style, "style": css, "x": PathData.number(x), "y": PathData.number(y),
      "width": PathData.number(width), "height": PathData.number(height),
      "rx": cornerRadius.map(PathData.number),
    ]
    return .tag("rect", attributes, content)
  }

  static func circle(
    _ style: String, x: Double, y: Double, radius: Double, content: Markup = Markup()
  ) -> Markup {
    let (x, y, radius) = (PathData.number(x), PathData.number(y), PathData.number(radius))
    return .tag("circle", ["class": style, "cx": x, "cy": y, "r": radius], content)
  }

  static func path(_ style: String, _ parts: PathData...) -> Markup {
    .tag("path", ["class": style, "d": parts.map(\.text).joined()])
  }

  static func text(
    _ text: String, _ x: Double, _ y: Double, _ style: String? = nil, anchor: String? = nil,
    transform: String? = nil, size: Double? = nil
  ) -> Markup {
    let attributes: Attributes = [
      "class": style, "x": PathData.number(x), "y": PathData.number(y), "text-anchor": anchor,
      "transform": transform, "font-size": size.map(PathData.number),
    ]
    return .tag("text", attributes, Markup(text))
  }
}
