/// The routes on which the routing workload publishes, and the bindings that each queue can have.
///
/// Histories refer to both by index, so entries are only ever appended. The matches are listed
/// instead of computed, which keeps the checker independent of the embedded broker.
package enum RoutingTable {
  /// An exchange type with a key and headers: of a message, or of a binding.
  package struct Pattern: Hashable, Sendable, CustomStringConvertible {
    package let exchange: String
    package var key = ""
    package var headers: QueueSettings = [:]

    package var description: String {
      ([exchange, "'\(key)'"] + headers.entries.map { "\($0.key)=\($0.value)" }).joined(
        separator: " ")
    }
  }

  /// A binding that a queue can have.
  package struct Binding: Hashable, Sendable {
    package let pattern: Pattern
    /// The indices of the routes that it matches.
    package let matches: [Int]
    /// Whether its destination is the queue's relay exchange instead of the queue.
    package var isToRelay = false
  }

  /// The types of the exchanges that all clients share.
  package static let exchanges = ["direct", "topic", "fanout", "headers"]
  /// The binding of a queue to its own fanout exchange, the relay.
  package static let relay = 0

  package static let routes = [
    Pattern(exchange: "direct", key: "a"), Pattern(exchange: "direct", key: "b"),
    Pattern(exchange: "topic", key: "a"), Pattern(exchange: "topic", key: "a.b"),
    Pattern(exchange: "topic", key: "a.c"), Pattern(exchange: "topic", key: "c.a.b"),
    Pattern(exchange: "fanout"), Pattern(exchange: "headers", headers: ["p": .integer(1)]),
    Pattern(exchange: "headers", headers: both),
  ]

  package static let bindings = [
    Binding(pattern: Pattern(exchange: "relay"), matches: []),
    Binding(pattern: routes[0], matches: [0]),
    // Bindings that differ only in their arguments are distinct.
    Binding(pattern: Pattern(exchange: "direct", key: "a", headers: both), matches: [0]),
    Binding(pattern: routes[1], matches: [1]),
    Binding(pattern: routes[3], matches: [3]),
    Binding(pattern: Pattern(exchange: "topic", key: "a.*"), matches: [3, 4]),
    Binding(pattern: Pattern(exchange: "topic", key: "a.#"), matches: [2, 3, 4]),
    Binding(pattern: Pattern(exchange: "topic", key: "#.b"), matches: [3, 5]),
    Binding(pattern: routes[6], matches: [6]),
    Binding(pattern: Pattern(exchange: "fanout", key: "a"), matches: [6]),
    Binding(pattern: headers(matching: "all"), matches: [8]),
    Binding(pattern: headers(matching: "any"), matches: [7, 8]),
    Binding(pattern: routes[1], matches: [1], isToRelay: true),
    Binding(pattern: Pattern(exchange: "topic", key: "*.a.#"), matches: [5], isToRelay: true),
    Binding(pattern: routes[6], matches: [6], isToRelay: true),
  ]

  private static let both: QueueSettings = ["p": .integer(1), "q": .integer(1)]

  private static func headers(matching mode: String) -> Pattern {
    Pattern(
      exchange: "headers", headers: ["p": .integer(1), "q": .integer(1), "x-match": .string(mode)])
  }
}
