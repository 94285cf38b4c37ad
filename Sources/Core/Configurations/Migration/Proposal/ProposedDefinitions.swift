import CanonicalJSON
import Environment
import Features
import Harness

/// A whole export with the changes of a proposal, and a list of all that it leaves out.
struct ProposedDefinitions: Sendable {
  private static let accessSections = ["users", "permissions", "topic_permissions"]

  /// In the order of an export. Their entries name their virtual host.
  private(set) var sections: [(name: String, entries: [JSONValue])] = []
  private(set) var differences: [InstallationItem] = []
  private(set) var omittedBindings = 0
  private let file: DefinitionsFile
  private let inventory: QueueInventory

  init(_ inventory: QueueInventory, moving: [MigrationProposal.Queue], added: [ProposedPolicy]) {
    self.inventory = inventory
    file = inventory.file.withDecimalNumbers
    let policies = KeptPolicies(of: file, inventory, added: added)
    addOmissions()
    differences += policies.changes
    let queues = self.queues(moving: moving)
    let exchanges = file.entries("exchanges").filter { !$0.id.name.isEmpty }
    let bindings = self.bindings(
      between: Set(queues.map(\.id)), and: Set(exchanges.map(\.id)))
    sections = [
      ("parameters", policies.parameters), ("policies", policies.policies + added.map(\.json)),
      ("queues", queues.map(\.json)),
      ("exchanges", exchanges.map(\.exchange)),
      ("bindings", bindings),
    ]
    let vhosts = self.vhosts(withMoves: Set(moving.map(\.vhost)))
    sections.insert(("vhosts", vhosts), at: 0)
  }

  func entries(_ section: String) -> [DefinitionsFile.Item] {
    sections.filter { $0.name == section }.flatMap(\.entries).map {
      DefinitionsFile.Item(value: $0, path: [])
    }
  }

  private mutating func addOmissions() {
    let counts = Self.accessSections.map { ($0, file.entries($0).count) }.filter { $0.1 > 0 }
    if !counts.isEmpty {
      let list = counts.map { "\($0.0) (\($0.1))" }.joined(separator: ", ")
      differences.append(
        InstallationItem(
          kind: "users", name: "", vhost: nil,
          text: "Left out: \(list). The clients of every queue need them."))
    }
    let links = Dictionary(grouping: inventory.survey.links) { [$0.kind, $0.vhost, $0.name] }
    for parameter in file.entries("parameters") {
      let kind = parameter["component"]?.string ?? "parameter"
      if kind == "policy" || kind == "operator_policy" { continue }
      let link = links[[kind, parameter.vhost, parameter.id.name]]?.first
      differences.append(
        InstallationItem(
          kind: kind, name: parameter.id.name, vhost: parameter.vhost, queues: link?.queues ?? [],
          text: link == nil ? "Left out." : "Left out, because it reaches other systems."))
    }
    let globals = file.entries("global_parameters").map(\.id.name)
    if globals.isEmpty { return }
    differences.append(
      InstallationItem(
        kind: "global-parameters", name: globals.joined(separator: ", "), vhost: nil,
        text: "Left out."))
  }

  /// Each has its type, because the default of the virtual host would decide otherwise.
  private mutating func queues(moving: [MigrationProposal.Queue]) -> [(
    id: RouteGraph.Name, json: JSONValue
  )] {
    let moved = Dictionary(grouping: moving) { RouteGraph.Name(vhost: $0.vhost, name: $0.name) }
    let exact = file.entries("queues")
    var queues: [(position: Int, id: RouteGraph.Name, json: JSONValue)] = []
    var temporary: [String] = []
    for cohort in inventory.cohorts.joined() {
      let model = cohort.migration.queue
      if model.isDeclaredOnlyByClients {
        temporary += cohort.queues.map { InstallationItem.name(of: $0.name, in: model.vhost) }
        continue
      }
      for position in cohort.queues.compactMap({ Int($0.item.path[1]) }) {
        let item = exact[position]
        let json: JSONValue = [
          "vhost": .string(item.vhost), "name": .string(item.id.name),
          "durable": .bool(!model.flags.contains("non-durable")),
          "auto_delete": false,
          "arguments": .object(arguments(of: item, like: model, movedAs: moved[item.id]?.first)),
        ]
        queues.append((position, item.id, json))
      }
    }
    if !temporary.isEmpty {
      differences.append(
        InstallationItem(
          kind: "queues", name: "", vhost: nil, queues: temporary.sorted(),
          text: "Left out with their bindings, because their clients declare exclusive, "
            + "auto-delete and server-named queues."
            + (inventory.selection.ignoredPatterns.isEmpty ? "" : " So are the ignored ones.")))
    }
    return queues.sorted { $0.position < $1.position }.map { ($0.id, $0.json) }
  }

  private mutating func arguments(
    of item: DefinitionsFile.Item, like model: DefinitionsFile.Queue,
    movedAs moved: MigrationProposal.Queue?
  ) -> [JSONMember] {
    var kept: [JSONMember] = []
    for member in item["arguments"]?.members ?? []
    where member.name != "x-queue-type" && member.value != .null {
      if member.isSecret {
        differences.append(
          InstallationItem(
            kind: "argument", name: member.name, vhost: item.vhost,
            queues: [InstallationItem.name(of: item.id.name, in: item.vhost)],
            text: "Left out, because it may hold a secret."))
      } else if let moved {
        let isFit =
          QuorumSupport.supports(argument: member.name)
          && QueueKey.named(member.name, in: .argument)?.needsPlugin != true
        if isFit {
          kept.append(JSONMember(member.name, moved.arguments[member.name]?.json ?? member.value))
        }
      } else if !model.arguments.entries.contains(where: {
        $0.key == member.name && $0.isDenied(for: model.target, on: inventory.target)
      }) {
        kept.append(member)
      }
    }
    let type =
      moved != nil || model.target == .quorum
      ? "quorum" : model.target == .stream ? "stream" : "classic"
    return kept + [JSONMember("x-queue-type", .string(type))]
  }

  /// RabbitMQ 4 refuses an import with a binding whose source or destination does not exist.
  private mutating func bindings(
    between queueNames: Set<RouteGraph.Name>, and exchangeNames: Set<RouteGraph.Name>
  ) -> [JSONValue] {
    func exists(_ exchange: RouteGraph.Name) -> Bool {
      exchangeNames.contains(exchange) || RouteGraph.builtInExchanges.contains(exchange.name)
        || RouteGraph.optionalExchanges[exchange.name] != nil
        || exchange.name == "amq.rabbitmq.trace"
    }
    let exported = Set(file.entries("queues").map(\.id))
    var (kept, dangling) = ([JSONValue](), [DefinitionsFile.Item]())
    // The default exchange binds every queue by itself.
    for binding in file.entries("bindings") where !binding.source.name.isEmpty {
      let target = binding.destination
      if exists(binding.source),
        binding.isBindingToQueue ? queueNames.contains(target) : exists(target)
      {
        kept.append(binding.binding)
        continue
      }
      omittedBindings += 1
      let isTemporary =
        binding.isBindingToQueue && exported.contains(target) && !queueNames.contains(target)
      if !isTemporary { dangling.append(binding) }
    }
    for alike in dangling.grouped(by: \.source) {
      let targets = alike.filter { $0.isBindingToQueue && queueNames.contains($0.destination) }
      differences.append(
        InstallationItem(
          kind: "bindings", name: alike[0].source.name, vhost: alike[0].vhost,
          queues: targets.map { InstallationItem.name(of: $0.destination.name, in: $0.vhost) }
            .uniqued(),
          text: "Left out (\(alike.count)), because the export lacks their source or destination."))
    }
    return kept
  }

  /// An import overwrites the metadata of a virtual host, so that is kept. On 3.x, relaxed
  /// redeclaration works only in a virtual host with a default queue type.
  private mutating func vhosts(withMoves: Set<String>) -> [JSONValue] {
    let listed = Dictionary(grouping: file.entries("vhosts"), by: \.id.name)
    let used = sections.flatMap(\.entries).compactMap { entry -> String? in
      if case .string(let name)? = entry["vhost"] { name } else { nil }
    }
    let fallback =
      inventory.release.has(.untypedQueuesInExports) ? inventory.defaultQueueType ?? "classic" : nil
    var changed: [String] = []
    let entries = (file.entries("vhosts").map(\.id.name) + used).uniqued().map {
      name -> JSONValue in
      let vhost = listed[name]?.first
      var metadata = ["description", "tags"].compactMap { key in
        (vhost?[key] ?? vhost?["metadata"]?[key]).map { JSONMember(key, $0.value) }
      }
      let given = vhost?.defaultQueueType.flatMap { $0 == "undefined" ? nil : $0 }
      if let type = given ?? (withMoves.contains(name) ? fallback : nil) {
        metadata.append(JSONMember("default_queue_type", .string(type)))
        if given == nil { changed.append(name) }
      }
      return ["name": .string(name), "metadata": .object(metadata)]
    }
    if let fallback, !changed.isEmpty {
      differences.append(
        InstallationItem(
          kind: "virtual-hosts", name: changed.joined(separator: ", "), vhost: nil,
          text: "The default queue type becomes \(fallback). That overrides default_queue_type in "
            + "rabbitmq.conf, so pass that file if you set it."))
    }
    return entries
  }
}

extension DefinitionsFile.Item {
  /// An exchange as an import needs it.
  var exchange: JSONValue {
    [
      "vhost": .string(vhost), "name": .string(id.name), "type": self["type"]?.value ?? "direct",
      "durable": self["durable"]?.value ?? true, "auto_delete": self["auto_delete"]?.value ?? false,
      "internal": self["internal"]?.value ?? false,
      "arguments": .object(self["arguments"]?.members ?? []),
    ]
  }

  /// A binding as an import needs it.
  var binding: JSONValue {
    [
      "vhost": .string(vhost), "source": .string(source.name),
      "destination": .string(destination.name),
      "destination_type": isBindingToQueue ? "queue" : "exchange",
      "routing_key": self["routing_key"]?.value ?? "",
      "arguments": .object(self["arguments"]?.members ?? []),
    ]
  }
}
