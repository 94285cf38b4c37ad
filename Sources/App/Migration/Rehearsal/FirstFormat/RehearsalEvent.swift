import CanonicalJSON
import Environment

/// One line of a history of format 1. Times are milliseconds since the clients started.
struct RehearsalEvent: Hashable, Sendable, JSONRecord {
  /// What happened.
  enum Kind: String, CaseIterable, Sendable {
    /// Defines the next route, counted from 0. `text` names it, and its messages must reach all of
    /// `queues`, or any one queue if there are none.
    case route
    /// The same for a route through the default exchange.
    case routeByName = "route-by-name"
    /// `message` was published on `route`.
    case sent
    case confirmed
    /// `message` was dead-lettered to several queues, so `queues` owe a further copy each.
    /// The text, if any, is the queue in which the first copy must end.
    case forked
    /// A consumer of the queue `text` acked `message`.
    case handled
    /// The step `text` begins, and the one before it has ended.
    case step
    /// A verified fault, or something else that Stoat did or saw.
    case fault, note
    /// `text` makes the run invalid.
    case problem
    /// `text` makes the run inconclusive.
    case doubt
    /// The publishers have stopped.
    case drain
    /// `message` is the number of messages that the queues still hold.
    case end
  }

  static let format = StoredFormat("stoat-rehearsal-history")

  var time = 0
  let kind: Kind
  var message = 0
  var route = 0
  var text = ""
  var queues: [String] = []

  static let codec = JSONCodec<Self>.object(isStrict: true) { field in
    try Self(
      time: field("ms", \.time, .count), kind: field("event", \.kind, .choice),
      message: field("message", \.message, .count, omitting: 0),
      route: field("route", \.route, .count, omitting: 0),
      text: field("text", \.text, .string, omitting: ""),
      queues: field("queues", \.queues, .list(.string), omitting: []))
  }
}

extension [RehearsalEvent] {
  /// JSON lines, after one with the format.
  init(parsing text: String) throws {
    let lines = text.textLines.filter { !$0.isEmpty }
    try RehearsalEvent.format.check(
      JSONReader(JSONValue(parsing: lines.first ?? ""), path: "history"))
    self = try lines.dropFirst().enumerated().map {
      try RehearsalEvent(JSONReader(JSONValue(parsing: $1), path: "line \($0 + 2)"))
    }
  }
}
