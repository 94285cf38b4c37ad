import CanonicalJSON
import Environment
import Judging
import Operations

extension HTMLReport {
  /// Every operation of the run, to be looked at from afar and from near; it needs a script, and
  /// says so without one.
  var timeline: Markup {
    guard let trace = traces?.operations, trace.clients.contains(where: { !$0.isEmpty }) else {
      return Markup()
    }
    let left =
      trace.omitted > 0
      ? " \(Readable.counted(trace.omitted, "later operation")) had no room here." : ""
    let help =
      "A row is a client; what it published, got or was given lies on it from its beginning to "
      + "its answer or acknowledgement. Drag and turn the wheel, or use the keys: ← → move, "
      + "+ − zoom, ↑ ↓ choose a client, N and P its next and previous operation, L the next that "
      + "was confirmed and never received, 0 shows all.\(left)"
    let keys = OperationTrace.Fate.allCases.reversed().map { fate in
      Markup.tag(
        "li", [:], .tag("span", ["class": "swatch", "data-fate": "\(fate.rawValue)"]),
        Markup(fate.words))
    }
    return paragraph(Markup(help))
      + .tag(
        "div", ["class": "timeline", "id": "timeline"],
        .tag(
          "noscript", [:],
          paragraph("This picture needs a script. The charts above and below do not.", "note")),
        .tag(
          "canvas",
          [
            "tabindex": "0", "role": "application", "aria-label": "All operations by client",
            "aria-describedby": "operation",
          ]),
        .tag("p", ["id": "operation", "class": "note", "role": "status"]),
        .tag("ul", ["class": "fates"], joining: keys),
        .tag("div", ["hidden": "hidden"], Markup(whole: facts(of: trace).text())),
        .tag("div", ["hidden": "hidden"], OperationTable(trace).markup))
      + TimelineScript.markup
  }

  /// What the script has to know beside the table.
  private func facts(of trace: OperationTrace) -> JSONValue {
    let names = Dictionary(
      run.queues.map { ($0.description.id, run.label(of: $0)) }, uniquingKeysWith: { a, _ in a })
    let clients = (traces?.clients ?? []).enumerated().map { place, client -> JSONValue in
      [
        "id": .integer(Int64(client.id.rawValue)),
        "name": .string(
          "\(names[client.queue] ?? "") \(client.node) \(client.role.rawValue)"),
        "count": .integer(Int64(trace.clients[place].count)),
      ]
    }
    let faults = run.faultSpans.map { span -> JSONValue in
      [
        "label": .string(span.label), "from": .integer(span.from.nanoseconds / 1_000),
        "to": (span.undone ?? span.over).map { .integer($0.nanoseconds / 1_000) } ?? .null,
      ]
    }
    return [
      "clients": .array(clients), "faults": .array(faults),
      "fates": .array(OperationTrace.Fate.allCases.map { .string($0.words) }),
    ]
  }
}

extension OperationTrace.Fate {
  /// For people.
  fileprivate var words: String {
    switch self {
    case .empty: "nothing there"
    case .acknowledged: "delivered and acknowledged"
    case .kept: "confirmed, and received by somebody"
    case .recovered: "not confirmed, and received all the same"
    case .refused: "refused"
    case .givenBack: "delivered and given back"
    case .again: "delivered again"
    case .open: "without an answer, and never received"
    case .unsettled: "delivered and never settled"
    case .missing: "confirmed, and received by nobody"
    }
  }
}
