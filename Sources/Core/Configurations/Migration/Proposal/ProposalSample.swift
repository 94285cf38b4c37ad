package import CanonicalJSON
import Environment

/// The part of a proposal that one test node imports, beside the routing of the same part of the
/// export, and the messages that must reach the same queues in both.
///
/// The node has no plugin that reaches other systems or adds exchange types, so both lack these.
package struct ProposalSample: Sendable {
  private typealias Item = DefinitionsFile.Item

  /// The export's virtual hosts get this prefix.
  package static let originalPrefix = "stoat-export-"
  private static let (mostExchanges, mostBindings, mostEmptyVhosts) = (1_000, 2_000, 10)
  /// A valid definition that limits nothing.
  private static let placeholder = JSONMember("max-length-bytes", .integer(1 << 50))

  /// The sampled queues that move.
  package let queues: [MigrationProposal.Queue]
  package let vhosts: [String]
  /// Each has `vhost`, `exchange`, `key` and `headers`.
  private var probes: [JSONValue] = []
  private var original = JSONValue.null
  private var proposed = JSONValue.null
  /// How many bindings of the proposal are not in the sample.
  package private(set) var untriedBindings = 0
  private var queueNames: Set<RouteGraph.Name>
  private var exchangeNames: Set<RouteGraph.Name> = []

  /// Takes at most `count` queues, from each combination of group and policy in turn.
  init(of proposal: MigrationProposal, _ inventory: QueueInventory, count: Int) {
    let moved = Dictionary(grouping: proposal.queues) {
      RouteGraph.Name(vhost: $0.vhost, name: $0.name)
    }
    let all = inventory.cohorts.enumerated().flatMap { group, cohorts in
      cohorts.flatMap { cohort in
        cohort.queues.map { (group: group, cohort: cohort, item: $0.item) }
      }
    }.filter { !$0.cohort.migration.queue.isDeclaredOnlyByClients }
    let kinds = all.grouped { ["\($0.group)", moved[$0.item.id]?.first?.policy?.name] }
    let chosen = kinds.flatMap { $0.prefix(count).enumerated() }.sorted { $0.offset < $1.offset }
      .prefix(count).map(\.element)
    queues = chosen.compactMap { moved[$0.item.id]?.first }
    queueNames = Set(chosen.map(\.item.id))
    let file = inventory.file.withDecimalNumbers
    let used = chosen.map(\.item.vhost).uniqued()
    let others = file.entries("vhosts").map(\.id.name).filter { !used.contains($0) }
    vhosts = used + others.prefix(Self.mostEmptyVhosts)

    let exchanges = chooseExchanges(of: file)
    let (bindings, surplus) = chooseBindings(of: file)
    original = routing(of: file, queues: chosen.map(\.item), exchanges, bindings)
    proposed = sample(of: proposal.definitions, without: surplus)
    untriedBindings = proposal.definitions.entries("bindings").count - bindings.count
    addProbes(exchanges, bindings, chosen.compactMap { $0.cohort.deadLetterRoute(of: $0.item) })
  }

  package var probeCount: Int { probes.count }

  /// The `original` and the `proposed` definitions, and the `probes`.
  package var json: String {
    let all: JSONValue = ["original": original, "proposed": proposed, "probes": .array(probes)]
    return String(decoding: DecimalNumbers.unmarking(all.bytes()), as: UTF8.self)
  }

  /// Those that lead to the sampled queues come first.
  private mutating func chooseExchanges(of file: DefinitionsFile) -> [Item] {
    let local = Set(vhosts)
    let usable = file.entries("exchanges").filter {
      local.contains($0.vhost) && RouteGraph.builtInTypes.contains($0["type"]?.string ?? "direct")
        && !$0.id.name.isEmpty && !$0.id.name.hasBytePrefix("amq.")
    }
    let bindings = file.entries("bindings")
    let feeders = Dictionary(grouping: bindings.filter { !$0.isBindingToQueue }, by: \.destination)
    var pending = bindings.filter { $0.isBindingToQueue && queueNames.contains($0.destination) }
    var upstream: Set<RouteGraph.Name> = []
    while let source = pending.popLast()?.source {
      if upstream.insert(source).inserted { pending += feeders[source] ?? [] }
    }
    let ranked =
      usable.filter { upstream.contains($0.id) } + usable.filter { !upstream.contains($0.id) }
    let chosen = Array(ranked.prefix(Self.mostExchanges))
    let builtIn = vhosts.flatMap { vhost in
      RouteGraph.builtInExchanges.map { RouteGraph.Name(vhost: vhost, name: $0) }
    }
    exchangeNames = Set(chosen.map(\.id) + builtIn)
    return chosen
  }

  private func isInSample(_ binding: Item) -> Bool {
    exchangeNames.contains(binding.source)
      && (binding.isBindingToQueue ? queueNames : exchangeNames).contains(binding.destination)
  }

  private func chooseBindings(of file: DefinitionsFile) -> (chosen: [Item], surplus: Set<JSONValue>)
  {
    let all = file.entries("bindings").filter(isInSample)
    let ranked = all.filter { !$0.isBindingToQueue } + all.filter(\.isBindingToQueue)
    let chosen = Array(ranked.prefix(Self.mostBindings))
    let surplus = Set(ranked.dropFirst(Self.mostBindings).map(\.binding))
    return (chosen, surplus.subtracting(chosen.map(\.binding)))
  }

  /// The export, reduced to what any version accepts and routes by.
  private func routing(
    of file: DefinitionsFile, queues: [Item], _ exchanges: [Item], _ bindings: [Item]
  )
    -> JSONValue
  {
    let policies = file.entries("policies").filter {
      $0.isForExchanges && vhosts.contains($0.vhost)
    }
    .map { policy in
      let alternate = policy["definition"]?.members?.filter { $0.name == "alternate-exchange" }
      return policy.value.replacing("apply-to", with: "exchanges").replacing(
        "definition", with: .object((alternate ?? []) + [Self.placeholder]))
    }
    let plain = queues.map { queue -> JSONValue in
      [
        "vhost": .string(queue.vhost), "name": .string(queue.id.name), "durable": true,
        "auto_delete": false, "arguments": ["x-queue-type": "classic"],
      ]
    }
    func renamed(_ entries: [JSONValue]) -> JSONValue {
      .array(
        entries.map {
          $0.replacing(
            "vhost", with: .string(Self.originalPrefix + Item(value: $0, path: []).vhost))
        })
    }
    return [
      "policies": renamed(policies), "queues": renamed(plain),
      "exchanges": renamed(exchanges.map(\.exchange)), "bindings": renamed(bindings.map(\.binding)),
    ]
  }

  private func sample(of definitions: ProposedDefinitions, without surplus: Set<JSONValue>)
    -> JSONValue
  {
    let local = Set(vhosts)
    func entries(_ section: String, where isKept: (Item) -> Bool) -> [Item] {
      definitions.entries(section).filter(isKept)
    }
    let policies = entries("policies") { local.contains($0.vhost) }.map { policy in
      let keys = policy["definition"]?.members?.filter {
        QueueKey.named($0.name, in: .policy)?.needsPlugin == false
      }
      return policy.value.replacing(
        "definition", with: .object(keys?.isEmpty == false ? keys ?? [] : [Self.placeholder]))
    }
    let queues = entries("queues") { queueNames.contains($0.id) }.map { queue in
      let known = queue["arguments"]?.members?.filter {
        QueueKey.named($0.name, in: .argument) != nil
      }
      return queue.value.replacing("arguments", with: .object(known ?? []))
    }
    return [
      "vhosts": .array(entries("vhosts") { local.contains($0.id.name) }.map(\.value)),
      "parameters": .array(entries("parameters") { local.contains($0.vhost) }.map(\.value)),
      "policies": .array(policies), "queues": .array(queues),
      "exchanges": .array(
        entries("exchanges") { exchangeNames.contains($0.id) && !$0.id.name.hasBytePrefix("amq.") }
          .map(\.value)),
      "bindings": .array(
        entries("bindings") { isInSample($0) && !surplus.contains($0.value) }.map(\.value)),
    ]
  }

  /// One message per binding and dead-letter route, and one per exchange that matches no binding.
  private mutating func addProbes(
    _ exchanges: [Item], _ bindings: [Item], _ routes: [DeadLetterRoute]
  ) {
    func probe(_ exchange: RouteGraph.Name, key: String?, headers: [JSONMember] = []) -> JSONValue {
      [
        "vhost": .string(exchange.vhost), "exchange": .string(exchange.name),
        "key": .string(key ?? "stoat.unbound"), "headers": .object(headers),
      ]
    }
    let bound = bindings.map { binding in
      // A wildcard matches itself, so a topic pattern is its own key.
      probe(
        binding.source, key: binding["routing_key"]?.string ?? "",
        headers: binding["arguments"]?.members?.filter { $0.name != "x-match" } ?? [])
    }
    let letters = routes.filter { exchangeNames.contains($0.exchange) }
    probes =
      (bound + letters.map { probe($0.exchange, key: $0.key) }
      + exchanges.map { probe($0.id, key: nil) }).uniqued()
  }
}

extension JSONValue {
  /// The object with another value for a member.
  package func replacing(_ name: String, with value: JSONValue) -> JSONValue {
    guard case .object(let members) = self else { return self }
    return .object(members.filter { $0.name != name } + [JSONMember(name, value)])
  }
}
