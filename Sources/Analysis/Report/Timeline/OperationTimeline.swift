import Applications
import CanonicalJSON
import Environment
import Judging
import Operations

/// Every operation of a run on a canvas that zooms. It needs a script, and says so without one.
struct OperationTimeline {
  let run: RunResult
  let traces: RunTraces?

  var markup: Markup {
    guard let trace = traces?.operations, trace.clients.contains(where: { !$0.isEmpty }) else {
      return Markup()
    }
    let left =
      trace.omitted > 0
      ? " \(Readable.counted(trace.omitted, "later operation")) not shown." : ""
    let help =
      "Each row is a client, and each bar an operation from its start to its response or ack. "
      + "Drag and scroll, or use the keys: ← → move, + − zoom, ↑ ↓ select a client, N and P its "
      + "next and previous operation, L the next message that was confirmed and never delivered, "
      + "0 shows all.\(left)"
    let keys = OperationTrace.Fate.allCases.reversed().map { fate in
      Markup.tag(
        "li", [:], .tag("span", ["class": "swatch", "data-fate": "\(fate.rawValue)"]),
        Markup(words(for: fate)))
    }
    return Markup.tag("p", [:], Markup(help))
      + .tag(
        "div", ["class": "timeline", "id": "timeline"],
        .tag(
          "noscript", [:],
          .tag("p", ["class": "note"], "This timeline needs JavaScript. The other charts do not.")),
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

  /// The command to which a client of an application belongs, and its queue.
  private func owner(of client: ClientDescription) -> String? {
    guard let application = run.judgement.application,
      let owner = application.summary?.owners.dropFirst(Int(client.id.rawValue)).first,
      let queue = run.queues.first(where: { $0.description.id == client.queue })
    else { return nil }
    let programs = application.programs.count
    let name =
      owner < programs ? application.label(of: owner) : owner == programs ? "Stoat" : "helper"
    return "\(name): \(Readable.printable(queue.description.name))"
  }

  private func words(for fate: OperationTrace.Fate) -> String {
    guard run.applicationKind != nil else { return fate.words }
    return switch fate {
    case .again: "retried or delivered again"
    case .givenBack: "delivered and rejected or requeued"
    case .open: "unconfirmed and never delivered"
    default: fate.words
    }
  }

  /// What the script has to know beside the table.
  private func facts(of trace: OperationTrace) -> JSONValue {
    let names = Dictionary(
      run.queues.map { ($0.description.id, run.label(of: $0)) }, uniquingKeysWith: { a, _ in a })
    let clients = (traces?.clients ?? []).enumerated().map { place, client -> JSONValue in
      [
        "id": .integer(Int64(client.id.rawValue)),
        "name": .string(
          "\(owner(of: client) ?? names[client.queue] ?? "") \(client.node) \(client.role.rawValue)"
        ),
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
      "fates": .array(OperationTrace.Fate.allCases.map { .string(words(for: $0)) }),
    ]
  }
}

extension OperationTrace.Fate {
  /// For people.
  fileprivate var words: String {
    switch self {
    case .empty: "empty response"
    case .acknowledged: "delivered and acknowledged"
    case .kept: "confirmed and delivered"
    case .recovered: "unconfirmed, but delivered"
    case .refused: "not sent, returned or failed"
    case .givenBack: "delivered and requeued"
    case .again: "duplicate delivery"
    case .open: "indeterminate and never delivered"
    case .unsettled: "delivered and never acked"
    case .missing: "confirmed and never delivered"
    }
  }
}
