package import CanonicalJSON
import Environment
package import Harness

/// Definitions that declare the movable queues as quorum queues, with their policies and bindings.
package struct MigrationProposal: Sendable {
  /// A queue with what a node should report after the import.
  package struct Queue: Sendable {
    package let vhost: String
    package let name: String
    package let arguments: QueueSettings
    package var policy: ProposedPolicy?
  }

  /// PCRE limits the size of a compiled pattern.
  private static let namesPerPattern = 50
  private static let exchangeTypes = ["direct", "fanout", "topic", "headers"]

  package private(set) var policies: [ProposedPolicy] = []
  package private(set) var queues: [Queue] = []
  /// For each queue, its group.
  private var groups: [Int] = []
  private let file: DefinitionsFile

  /// Nil if no queue can move, or the target is older than 3.10 and so cannot keep a policy from
  /// classic queues.
  package init?(_ inventory: QueueInventory) {
    guard inventory.target.isAtLeast(3, 10) else { return nil }
    file = inventory.file
    let cohorts = inventory.cohorts.enumerated().flatMap { group, cohorts in
      cohorts.map { (group: group, cohort: $0) }
    }
    for local in cohorts.grouped(by: \.cohort.migration.queue.vhost) { add(local, of: inventory) }
    if queues.isEmpty { return nil }
  }

  /// Adds one virtual host. The copies of its policies outrank all originals, in their order.
  private mutating func add(
    _ cohorts: [(group: Int, cohort: QueueInventory.Cohort)], of inventory: QueueInventory
  ) {
    let vhost = cohorts[0].cohort.migration.queue.vhost
    let originals = (inventory.policies[vhost] ?? []).filter { !$0.isOperatorPolicy }
    let hasTypes = inventory.target.isAtLeast(3, 12)
    var names = Set(originals.map(\.name))
    var priority = min(originals.map(\.priority).max() ?? 0, Int64.max / 2)
    // The policies whose patterns match a queue that their copies must not capture.
    var unsafe = Set(
      cohorts.map(\.cohort).filter {
        $0.migration.group.type == .quorum || ($0.migration.group.type == .stream && !hasTypes)
      }.flatMap(\.matches))
    let byPolicy = cohorts.filter(\.cohort.migration.isProposed).grouped(
      by: \.cohort.migration.basePolicy?.name)
    for alike in byPolicy.sorted(by: {
      $0[0].cohort.migration.basePolicy?.priority ?? .min < $1[0].cohort.migration.basePolicy?
        .priority ?? .min
    }) {
      let first = queues.count
      for (group, cohort) in alike { add(cohort, group: group) }
      defer { unsafe.formUnion(alike.flatMap(\.cohort.matches)) }
      guard let base = alike[0].cohort.migration.basePolicy else { continue }
      priority += 1
      // A policy that merges two has no pattern of its own.
      let listsNames = unsafe.contains(base.label) || !alike[0].cohort.matches.contains(base.label)
      let step = listsNames ? Self.namesPerPattern : queues.count - first
      var number = 1
      for start in stride(from: first, to: queues.count, by: step) {
        let covered = start..<min(start + step, queues.count)
        var name = base.name + "-quorum"
        while !names.insert(name).inserted {
          number += 1
          name = "\(base.name)-quorum-\(number)"
        }
        let pattern =
          listsNames
          ? "^(" + queues[covered].map { PlannedPolicy.escaped($0.name) }.joined(separator: "|")
            + ")$" : base.pattern.text
        policies.append(
          ProposedPolicy(
            vhost: vhost, name: name, pattern: pattern,
            applyTo: hasTypes ? "quorum_queues" : "queues",
            priority: priority, definition: Self.definition(from: base.definition)))
        for index in covered { queues[index].policy = policies.last }
      }
    }
  }

  private mutating func add(_ cohort: QueueInventory.Cohort, group: Int) {
    for (name, item) in cohort.queues {
      var arguments = cohort.migration.migrated.arguments
      for key in QueueMigration.names.map({ "x-" + $0 }) where arguments[key] != nil {
        if let own = item["arguments"]?[key]?.string { arguments[key] = .string(own) }
      }
      arguments["x-queue-type"] = .string("quorum")
      queues.append(Queue(vhost: item.vhost, name: name, arguments: arguments))
      groups.append(group)
    }
  }

  /// The locator is always set: a definition must not be empty, and before 3.12 this key is what
  /// makes RabbitMQ ignore the policy for classic queues.
  private static func definition(from original: QueueSettings) -> QueueSettings {
    var definition = QueueMigration.forQuorum(original, in: .policy)
    let locator = original["queue-leader-locator"] ?? original["queue-master-locator"]
    definition["queue-leader-locator"] =
      locator == .string("client-local") ? locator : .string("balanced")
    return definition
  }

  /// At most `count` queues, taken from each combination of group and policy in turn.
  package func sample(of count: Int) -> MigrationProposal {
    if queues.count <= count { return self }
    let kinds = queues.indices.grouped { ["\(groups[$0])", queues[$0].policy?.name] }
    let chosen = kinds.flatMap { $0.prefix(count).enumerated() }.sorted { $0.offset < $1.offset }
      .prefix(count).map(\.element)
    var sample = self
    (sample.queues, sample.groups) = (chosen.map { queues[$0] }, chosen.map { groups[$0] })
    let used = Set(sample.queues.compactMap(\.policy))
    sample.policies.removeAll { !used.contains($0) }
    return sample
  }

  /// The file for `rabbitmqctl import_definitions`, and the number of bindings that it lacks
  /// because their exchanges need a plugin.
  package func definitions() -> (json: JSONValue, omittedBindings: Int) {
    let names = Set(queues.map { [$0.vhost, $0.name] })
    let all = section("bindings").filter {
      $0["destination_type"]?.string == "queue"
        && names.contains([$0.vhost, $0["destination"]?.string ?? ""])
    }
    let sources = Set(all.map { [$0.vhost, $0["source"]?.string] })
    let exchanges = section("exchanges").filter {
      sources.contains([$0.vhost, $0["name"]?.string])
        && Self.exchangeTypes.contains($0["type"]?.string ?? "")
    }
    let declared = Set(exchanges.map { [$0.vhost, $0["name"]?.string] })
    let builtIn = (Self.exchangeTypes + ["match"]).map { "amq." + $0 }
    let bindings = all.filter {
      declared.contains([$0.vhost, $0["source"]?.string])
        || builtIn.contains($0["source"]?.string ?? "")
    }
    let json: JSONValue = [
      "vhosts": .array(vhosts), "policies": .array(policies.map(\.json)),
      "queues": .array(
        queues.map {
          [
            "vhost": .string($0.vhost), "name": .string($0.name), "durable": true,
            "auto_delete": false, "arguments": $0.arguments.json,
          ]
        }),
      "exchanges": Self.copy(
        ["name", "type", "durable", "auto_delete", "internal", "arguments"], of: exchanges),
      "bindings": Self.copy(
        ["source", "destination", "destination_type", "routing_key", "arguments"], of: bindings),
    ]
    return (json, all.count - bindings.count)
  }

  /// Like `definitions`. The export of one virtual host does not name it, so neither does this.
  package func export() -> (json: JSONValue, omittedBindings: Int) {
    let (json, omitted) = definitions()
    guard file.isOfOneVhost, case .object(var sections) = json else { return (json, omitted) }
    for index in sections.indices {
      guard case .array(let entries) = sections[index].value else { continue }
      sections[index].value = .array(
        entries.map { entry in
          if case .object(let members) = entry {
            .object(members.filter { $0.name != "vhost" })
          } else {
            entry
          }
        })
    }
    return (.object(sections), omitted)
  }

  /// An import overwrites the metadata of a virtual host, so that is kept.
  private var vhosts: [JSONValue] {
    let used = Set(queues.map(\.vhost))
    return section("vhosts").filter { used.contains($0["name"]?.string ?? "") }.map { vhost in
      var metadata = ["description", "tags"].compactMap { key in
        (vhost[key] ?? vhost["metadata"]?[key]).map { JSONMember(key, $0.value) }
      }
      if let type = vhost.defaultQueueType, type != "undefined" {
        metadata.append(JSONMember("default_queue_type", .string(type)))
      }
      return ["name": vhost["name"]?.value ?? "/", "metadata": .object(metadata)]
    }
  }

  private func section(_ name: String) -> [DefinitionsFile.Item] { (try? file.section(name)) ?? [] }

  private static func copy(_ keys: [String], of items: [DefinitionsFile.Item]) -> JSONValue {
    .array(
      items.map { item in
        .object(
          [JSONMember("vhost", .string(item.vhost))]
            + keys.compactMap { key in item[key].map { JSONMember(key, $0.value) } })
      })
  }
}
