extension DiagramDrawing {
  /// How the drawing looks; the colours are those of the reports, which include this sheet.
  static let sheet = Markup(
    trusted: """
      .diagram {
        font-family: system-ui, -apple-system, Segoe UI, Roboto, Helvetica, Arial, sans-serif; }
      .diagram text { fill: var(--ink); }
      .diagram text.muted { fill: var(--muted); }
      .diagram text.bad { fill: var(--bad); font-weight: 650; }
      .diagram text.strong { font-weight: 650; }
      .diagram text.title { font-weight: 700; }
      .diagram .ground { fill: var(--ground); }
      .diagram .lane { fill: var(--raised); }
      .diagram .tint { fill: var(--bad-tint); }
      .diagram .grid { stroke: var(--line); fill: none; }
      .diagram .cut { stroke: var(--ink); stroke-width: 1.4; stroke-dasharray: 5 3; fill: none; }
      .diagram .pointer { fill: var(--bad); }
      .diagram path.operation, .diagram path.hold, .diagram circle.hold, .diagram path.moment {
        fill: none; stroke-width: 1.6; }
      .diagram .operation { stroke: var(--first); }
      .diagram .hold { stroke: var(--second); }
      .diagram circle.hold { fill: var(--second); }
      .diagram .key { stroke-width: 3.2 !important; }
      .diagram .wrong { stroke: var(--bad); stroke-width: 3.6 !important; }
      .diagram circle.hold.wrong { fill: var(--bad); }
      .diagram .hold.sign { stroke-width: 2.4 !important; }
      .diagram .dashed { stroke-dasharray: 4 4; }
      .diagram rect.fault {
        fill: var(--fault); fill-opacity: .28; stroke: var(--fault); stroke-width: 1 !important; }
      .diagram path.moment {
        stroke: var(--ink); fill: var(--ground); stroke-width: 1.6 !important; }
      .diagram path.moment.filled { fill: var(--ink); }
      .diagram path.moment.wrong { stroke: var(--bad); fill: var(--bad); }

      """)
}
