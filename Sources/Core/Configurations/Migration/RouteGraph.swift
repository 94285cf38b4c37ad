import CanonicalJSON
import Environment

/// Finds the queues that a message may reach in an export. Where routing depends on what the export
/// does not show, such as headers, it takes every binding.
struct RouteGraph {
  /// A queue or an exchange.
  struct Name: Hashable {
    let vhost: String
    let name: String
  }

  private struct Binding {
    let key: String
    let destination: String
    let isToQueue: Bool
  }

  private struct Exchange {
    var type: String
    var alternates: [String] = []
    var bindings: [Binding] = []
    /// Positions in `bindings`.
    var byKey: [String: [Int]] = [:]
    var withWildcards: [Int] = []
  }

  static let builtInTypes = ["direct", "fanout", "topic", "headers"]
  /// The exchanges of every virtual host.
  static let builtInExchanges = (builtInTypes + ["match"]).map { "amq." + $0 }
  /// The exchanges that no export lists, with what creates them.
  static let optionalExchanges = [
    "amq.rabbitmq.event": "the plugin rabbitmq_event_exchange",
    "amq.rabbitmq.log": "the setting log.exchange = true",
  ]

  private var exchanges: [Name: Exchange] = [:]
  private let queues: Set<Name>
  /// How many more bindings all searches together may follow.
  private(set) var budget = 5_000_000

  init(_ file: DefinitionsFile) {
    queues = Set(file.entries("queues").map(\.id))
    for item in file.entries("exchanges") {
      exchanges[item.id] = Exchange(
        type: item["type"]?.string ?? "direct",
        alternates: [item["arguments"]?["alternate-exchange"]?.string].compactMap(\.self))
    }
    for item in file.entries("bindings") {
      let source = item["source"]?.string ?? ""
      let id = Name(vhost: item.vhost, name: source)
      var exchange =
        exchanges.removeValue(forKey: id) ?? Exchange(type: String(source.dropFirst(4)))
      let binding = Binding(
        key: item["routing_key"]?.string ?? "", destination: item["destination"]?.string ?? "",
        isToQueue: item.isBindingToQueue)
      if exchange.type == "topic",
        binding.key.contains(byte: "*") || binding.key.contains(byte: "#")
      {
        exchange.withWildcards.append(exchange.bindings.count)
      } else {
        exchange.byKey[binding.key, default: []].append(exchange.bindings.count)
      }
      exchange.bindings.append(binding)
      exchanges[id] = exchange
    }
    for (policy, covered) in file.exchangePolicies(with: ["alternate-exchange"]) {
      guard let alternate = policy["definition"]?["alternate-exchange"]?.string else { continue }
      for id in covered { exchanges[id]?.alternates.append(alternate) }
    }
  }

  func has(queue: Name) -> Bool { queues.contains(queue) }

  /// The sorted queues, as `InstallationItem` names them. Without a key, for any key.
  mutating func queues(behind start: Name, key: String? = nil) -> [String] {
    var found = start.name.isEmpty ? [key].compactMap(\.self) : []
    var (pending, seen) = ([start.name], Set([start.name]))
    while let name = pending.popLast(), budget > 0 {
      guard !name.isEmpty, let exchange = exchanges[Name(vhost: start.vhost, name: name)] else {
        continue
      }
      var matches = exchange.bindings
      var mayMiss = exchange.type != "fanout" || matches.isEmpty
      if let key, exchange.type == "direct" || exchange.type == "topic" {
        let wild = exchange.withWildcards.filter { Self.matches(exchange.bindings[$0].key, key) }
        matches = ((exchange.byKey[key] ?? []) + wild).map { exchange.bindings[$0] }
        mayMiss = matches.isEmpty
      }
      budget -= 1 + matches.count + exchange.withWildcards.count
      found += matches.filter(\.isToQueue).map(\.destination)
      let next = matches.filter { !$0.isToQueue }.map(\.destination)
      pending += (next + (mayMiss ? exchange.alternates : [])).filter { seen.insert($0).inserted }
    }
    return found.uniqued().filter { has(queue: Name(vhost: start.vhost, name: $0)) }.sorted().map {
      InstallationItem.name(of: $0, in: start.vhost)
    }
  }

  private static func matches(_ pattern: String, _ key: String) -> Bool {
    let words = key.isEmpty ? [] : key.fields(separatedBy: ".", omittingEmpty: false)
    // Whether the pattern so far can match the first 0, 1, 2… words.
    var reached = [true] + words.map { _ in false }
    for part in pattern.fields(separatedBy: ".", omittingEmpty: false) {
      if part == "#" {
        for count in reached.indices.dropFirst() where reached[count - 1] { reached[count] = true }
      } else {
        reached = [false] + zip(reached, words).map { $0 && (part == "*" || part == $1) }
      }
    }
    return reached[words.count]
  }
}

extension DefinitionsFile.Item {
  /// Of a queue, an exchange or a policy.
  var id: RouteGraph.Name { RouteGraph.Name(vhost: vhost, name: self["name"]?.string ?? "") }

  /// The ends of a binding.
  var source: RouteGraph.Name { RouteGraph.Name(vhost: vhost, name: self["source"]?.string ?? "") }
  var destination: RouteGraph.Name {
    RouteGraph.Name(vhost: vhost, name: self["destination"]?.string ?? "")
  }
  var isBindingToQueue: Bool { self["destination_type"]?.string != "exchange" }

  /// Of a policy.
  var applyTo: String { (self["apply-to"] ?? self["apply_to"])?.string ?? "all" }
  var isForExchanges: Bool { applyTo == "all" || applyTo == "exchanges" }
}

extension DefinitionsFile {
  /// The entries of a section whose form has been checked, or does not matter.
  func entries(_ name: String) -> [Item] { (try? section(name)) ?? [] }

  /// The policies that have one of these keys, each with the exchanges that its pattern matches,
  /// whether or not another policy outranks it.
  func exchangePolicies(with keys: [String]) -> [(policy: Item, exchanges: [RouteGraph.Name])] {
    let policies = entries("policies").filter { policy in
      policy.isForExchanges && keys.contains { policy["definition"]?[$0] != nil }
    }
    if policies.isEmpty { return [] }
    let byVhost = Dictionary(grouping: entries("exchanges").map(\.id), by: \.vhost)
    return policies.map { policy in
      let pattern = policy["pattern"]?.string.flatMap { try? PolicyPattern($0) }
      let builtIn = RouteGraph.builtInExchanges.map {
        RouteGraph.Name(vhost: policy.vhost, name: $0)
      }
      return (
        policy,
        ((byVhost[policy.vhost] ?? []) + builtIn).filter { pattern?.matches($0.name) == true }
      )
    }
  }
}
