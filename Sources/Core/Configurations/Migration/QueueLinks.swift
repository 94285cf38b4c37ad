import CanonicalJSON
import Environment
import Harness

/// What moves messages into or out of queues besides their clients: shovels, federation,
/// dead-lettering, and exchanges of plugins. No URI is ever part of the result.
struct QueueLinks {
  private static let federationKeys = ["federation-upstream", "federation-upstream-set"]

  private(set) var items: [InstallationItem] = []
  private let file: DefinitionsFile
  private var graph: RouteGraph

  /// False if the export has too many routes to follow them all.
  var isComplete: Bool { graph.budget > 0 }

  init(_ file: DefinitionsFile, cohorts: [QueueInventory.Cohort]) {
    self.file = file
    graph = RouteGraph(file)
    for shovel in file.parameters(of: "shovel") { add(shovel: shovel) }
    addFederation(of: cohorts)
    addPluginExchanges()
    addPluginPolicies()
    addDeadLetters(of: cohorts)
  }

  private mutating func add(shovel: DefinitionsFile.Item) {
    let sources = queues(at: "src", of: shovel)
    let targets = queues(at: "dest", of: shovel)
    var sentences: [String] = []
    if !sources.isEmpty { sentences.append("It recreates a deleted source as a classic queue.") }
    if !targets.isEmpty { sentences.append("It drops messages while its target is deleted.") }
    sentences.append(
      sentences.isEmpty
        ? "It names no queue of this export." : "Delete the shovel while these queues move.")
    items.append(
      InstallationItem(
        kind: "shovel", name: shovel.id.name, vhost: shovel.vhost,
        queues: (sources + targets).uniqued(), text: sentences.joined(separator: " ")))
  }

  /// A URI with a host may lead to this cluster too, so only the names decide.
  private mutating func queues(at end: String, of shovel: DefinitionsFile.Item) -> [String] {
    let value = shovel["value"]
    let vhost = value?["\(end)-uri"].flatMap(Self.vhost(inURI:)) ?? shovel.vhost
    if end == "dest", let exchange = value?["dest-exchange"]?.string {
      return graph.queues(
        behind: RouteGraph.Name(vhost: vhost, name: exchange),
        key: value?["dest-exchange-key"]?.string)
    }
    let address = value?["\(end)-address"]?.string?.lastPathName
    guard let name = value?["\(end)-queue"]?.string ?? address else { return [] }
    let found = [vhost, shovel.vhost].first { graph.has(queue: .init(vhost: $0, name: name)) }
    return found.map { [InstallationItem.name(of: name, in: $0)] } ?? []
  }

  /// The path of the first URI; nil if it has none.
  static func vhost(inURI item: DefinitionsFile.Item) -> String? {
    var first = item.value
    if case .array(let all) = first { first = all.first ?? .null }
    guard case .string(let uri) = first else { return nil }
    let parts = uri.prefix { $0 != "?" }.fields(separatedBy: "/", omittingEmpty: false)
    guard parts.count > 3, let path = parts.last, !path.isEmpty else { return nil }
    return String(unescaping: Array(path.utf8), mark: "%", digits: 2, radix: 16)
  }

  private mutating func addFederation(of cohorts: [QueueInventory.Cohort]) {
    // By virtual host, then by the value of a federation key.
    var dependents: [RouteGraph.Name: [String]] = [:]
    for cohort in cohorts {
      let vhost = cohort.migration.queue.vhost
      for entry in cohort.migration.today.policy.entries where entry.isFederation {
        dependents[RouteGraph.Name(vhost: vhost, name: entry.value.description), default: []] +=
          cohort.queues.map { InstallationItem.name(of: $0.name, in: vhost) }
      }
    }
    for (policy, exchanges) in file.exchangePolicies(with: Self.federationKeys) {
      let queues = exchanges.flatMap { graph.queues(behind: $0) }
      for name in Self.federationKeys.compactMap({ policy["definition"]?[$0]?.string }) {
        dependents[RouteGraph.Name(vhost: policy.vhost, name: name), default: []] += queues
      }
    }
    var sets: [RouteGraph.Name: [String]] = [:]
    for set in file.parameters(of: "federation-upstream-set") {
      guard case .array(let members)? = set["value"]?.value else { continue }
      for case .string(let upstream)? in members.map({ $0["upstream"] }) {
        sets[RouteGraph.Name(vhost: set.vhost, name: upstream), default: []].append(set.id.name)
      }
    }
    for upstream in file.parameters(of: "federation-upstream") {
      let names = [upstream.id.name, "all"] + (sets[upstream.id] ?? [])
      let queues = names.flatMap { dependents[.init(vhost: upstream.vhost, name: $0)] ?? [] }
      items.append(
        InstallationItem(
          kind: "federation-upstream", name: upstream.id.name, vhost: upstream.vhost,
          queues: queues.uniqued().sorted(),
          text: queues.isEmpty
            ? "No policy federates a queue of this export with it."
            : "It publishes without a client. Remove the upstream while these queues move."))
    }
  }

  private mutating func addPluginPolicies() {
    for policy in file.entries("policies") {
      let keys = (policy["definition"]?.members ?? []).map(\.name).filter {
        QueueKey.named($0, in: .policy)?.needsPlugin != false
      }
      if keys.isEmpty { continue }
      items.append(
        InstallationItem(
          kind: "policy", name: policy.id.name, vhost: policy.vhost,
          text: Self.need("the plugin for \(keys.joined(separator: ", "))")))
    }
  }

  private static func need(_ what: String) -> String {
    "The target cluster needs \(what), or the import fails."
  }

  private mutating func addPluginExchanges() {
    let bindings = file.entries("bindings")
    for source in bindings.map(\.source).filter({ $0.name.hasBytePrefix("amq.") }).uniqued() {
      guard let provider = RouteGraph.optionalExchanges[source.name] else { continue }
      items.append(
        InstallationItem(
          kind: "exchange", name: source.name, vhost: source.vhost,
          queues: graph.queues(behind: source), text: Self.need(provider)))
    }
    for exchange in file.entries("exchanges") {
      guard let type = exchange["type"]?.string, !RouteGraph.builtInTypes.contains(type) else {
        continue
      }
      let held =
        type == "x-delayed-message"
        ? " The messages that it delays are in no queue; wait for them." : ""
      items.append(
        InstallationItem(
          kind: "exchange", name: exchange.id.name, vhost: exchange.vhost,
          queues: graph.queues(behind: exchange.id),
          text: Self.need("the plugin for \(type)") + held))
    }
  }

  /// One item for all queues that dead-letter to the same queues.
  private mutating func addDeadLetters(of cohorts: [QueueInventory.Cohort]) {
    let routes = cohorts.flatMap { cohort in
      cohort.queues.compactMap { name, item in
        cohort.deadLetterRoute(of: item).map { (queue: name, route: $0) }
      }
    }
    let chains = routes.grouped(by: \.route).map { alike in
      let route = alike[0].route
      return (
        vhost: route.exchange.vhost, sources: alike.map(\.queue),
        targets: graph.queues(behind: route.exchange, key: route.key)
      )
    }
    for alike in chains.filter({ !$0.targets.isEmpty }).grouped(by: \.targets) {
      let sources = alike.flatMap(\.sources).sorted()
      items.append(
        InstallationItem(
          kind: "dead-letters", name: sources.joined(separator: ", "), vhost: alike[0].vhost,
          queues: alike[0].targets,
          text: "Drain \(sources.count == 1 ? "it" : "them") before you delete one of these queues."
        ))
    }
  }
}

/// Where a queue sends its dead letters.
struct DeadLetterRoute: Hashable {
  let exchange: RouteGraph.Name
  /// Nil if each message keeps its own.
  let key: String?
}

extension QueueInventory.Cohort {
  /// Today's route of one of its queues. The names in their arguments may differ.
  func deadLetterRoute(of queue: DefinitionsFile.Item) -> DeadLetterRoute? {
    func setting(_ key: String) -> String? {
      queue["arguments"]?["x-" + key]?.string ?? migration.today.policy[key]?.string
    }
    return setting("dead-letter-exchange").map {
      DeadLetterRoute(
        exchange: RouteGraph.Name(vhost: queue.vhost, name: $0),
        key: setting("dead-letter-routing-key"))
    }
  }
}

extension DefinitionsFile {
  func parameters(of component: String) -> [Item] {
    entries("parameters").filter { $0["component"]?.string == component }
  }
}
