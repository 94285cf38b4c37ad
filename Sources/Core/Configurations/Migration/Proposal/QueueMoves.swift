import CanonicalJSON
import Environment
import Features
import Harness

/// The quorum queues that replace the movable queues, and the copies of policies that they need.
struct QueueMoves {
  /// PCRE limits the size of a compiled pattern.
  private static let namesPerPattern = 50

  private(set) var policies: [ProposedPolicy] = []
  private(set) var queues: [MigrationProposal.Queue] = []

  init(_ inventory: QueueInventory) {
    for local in inventory.cohorts.joined().grouped(by: \.migration.queue.vhost) {
      add(local, of: inventory)
    }
  }

  /// Adds one virtual host. The copies of its policies outrank all originals, in their order.
  private mutating func add(_ cohorts: [QueueInventory.Cohort], of inventory: QueueInventory) {
    let vhost = cohorts[0].migration.queue.vhost
    let originals = (inventory.policies[vhost] ?? []).filter { !$0.isOperatorPolicy }
    let hasTypes = inventory.target.has(.policiesPerQueueType)
    var names = Set(originals.map(\.name))
    var priority = min(originals.map(\.priority).max() ?? 0, Int64.max / 2)
    // The policies whose patterns match a queue that their copies must not capture.
    var unsafe = Set(
      cohorts.filter {
        $0.migration.group.type == .quorum || ($0.migration.group.type == .stream && !hasTypes)
      }.flatMap(\.matches))
    let byPolicy = cohorts.filter(\.migration.isProposed).grouped(
      by: \.migration.basePolicy?.name)
    for alike in byPolicy.sorted(by: {
      $0[0].migration.basePolicy?.priority ?? .min < $1[0].migration.basePolicy?
        .priority ?? .min
    }) {
      let first = queues.count
      for cohort in alike { add(cohort) }
      defer { unsafe.formUnion(alike.flatMap(\.matches)) }
      guard let base = alike[0].migration.basePolicy else { continue }
      priority += 1
      // A policy that merges two has no pattern of its own.
      let listsNames = unsafe.contains(base.label) || !alike[0].matches.contains(base.label)
      let step = listsNames ? Self.namesPerPattern : queues.count - first
      var number = 1
      for start in stride(from: first, to: queues.count, by: step) {
        let covered = start..<min(start + step, queues.count)
        var name = base.name + "-quorum"
        while !names.insert(name).inserted {
          number += 1
          name = "\(base.name)-quorum-\(number)"
        }
        let pattern = listsNames ? Self.pattern(naming: Array(queues[covered])) : base.pattern.text
        policies.append(
          ProposedPolicy(
            vhost: vhost, name: name, pattern: pattern,
            applyTo: hasTypes ? "quorum_queues" : "queues",
            priority: priority, definition: Self.definition(from: base.definition)))
        for index in covered { queues[index].policy = policies.last }
      }
    }
  }

  private static func pattern(naming queues: [MigrationProposal.Queue]) -> String {
    "^(" + queues.map { PlannedPolicy.escaped($0.name) }.joined(separator: "|") + ")$"
  }

  private mutating func add(_ cohort: QueueInventory.Cohort) {
    for (name, item) in cohort.queues {
      var arguments = cohort.migration.migrated.arguments
      for key in QueueMigration.names.map({ "x-" + $0 }) where arguments[key] != nil {
        if let own = item["arguments"]?[key]?.string { arguments[key] = .string(own) }
      }
      arguments["x-queue-leader-locator"] =
        cohort.migration.queue.arguments["x-queue-leader-locator"]
      arguments["x-queue-type"] = .string("quorum")
      queues.append(
        MigrationProposal.Queue(
          vhost: item.vhost, name: name, arguments: arguments,
          operatorPolicy: cohort.migration.exportedOperatorPolicy))
    }
  }

  /// The locator is always set: a definition must not be empty, and before 3.12 this key is what
  /// makes RabbitMQ ignore the policy for classic queues.
  private static func definition(from original: QueueSettings) -> QueueSettings {
    var definition = QueueMigration.forQuorum(original, in: .policy)
    for entry in original.entries
    where entry.isFederation
      && !SensitiveSetting.isSecret(key: entry.key, value: entry.value.description)
    {
      definition[entry.key] = entry.value
    }
    let locator = original["queue-leader-locator"] ?? original["queue-master-locator"]
    definition["queue-leader-locator"] =
      locator == .string("client-local") ? locator : .string("balanced")
    return definition
  }
}
