import AMQP
import Environment

/// A binding of a temporary queue that stands for many routing keys: one with a wildcard, or one of
/// a headers exchange. It keeps its identity when its queue is declared again.
struct BindingPattern: Hashable, RoutingExchange {
  let declaration: ExchangeDeclaration
  let binding: RoutingBinding

  var bindings: [RoutingBinding] { [binding] }
  var alternateExchange: String? { nil }
  var exchange: String { declaration.exchange }

  /// Nil for a binding that one routing key identifies.
  init?(_ binding: RoutingBinding, of exchange: String, type: String) {
    let hasWildcard = binding.key.utf8.contains { "*#".utf8.contains($0) }
    guard type == "headers" || type == "topic" && hasWildcard else { return nil }
    declaration = ExchangeDeclaration(exchange: exchange, type: type)
    self.binding = binding
  }

  func matches(_ route: Flow.Route) -> Bool {
    route.exchange == exchange && matches(binding, key: route.key, headers: route.headers)
  }

  var words: String {
    declaration.type == "topic"
      ? "the binding key \"\(binding.key)\""
      : "a binding for the headers "
        + binding.arguments.entries.map(\.name).filter { $0 != "x-match" }.joined(separator: ", ")
  }
}
