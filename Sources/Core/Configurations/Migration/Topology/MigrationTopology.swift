package import CanonicalJSON
import Environment
package import Features
package import Harness

/// An export with all that a migration procedure and its rehearsal need to know about it.
///
/// Its JSON values carry numbers such as 1.5 as `DecimalNumbers` marks them.
package struct MigrationTopology: Sendable {
  /// A queue as it is today.
  package struct Queue: Sendable {
    package let vhost: String
    package let name: String
    package let type: QueueSurvey.QueueType
    /// Whether it is non-durable, auto-delete, exclusive, ignored, or declared by the server or a
    /// plugin.
    package let isTemporary: Bool
    /// Whether it stays when its clients leave, and an import can create it in another cluster.
    package let outlivesClients: Bool
    /// Whether it becomes a quorum queue.
    package let moves: Bool
    /// The group of the survey.
    package let group: Int
    /// Its arguments merged with its policies, with the keys of a policy.
    package let settings: QueueSettings
    /// Its entry in the export.
    package let entry: JSONValue
    /// The queues that its dead letters may reach, as `label` names them.
    package let deadLetterTargets: [String]
    fileprivate let isNamedAsRetryQueue: Bool

    /// `orders`, or `orders@shop` outside the default virtual host.
    package var label: String { InstallationItem.name(of: name, in: vhost) }
    package var isClassic: Bool { type == .classic || type == .mirrored }
    /// Its `x-queue-type`.
    package var declaredType: String { isClassic ? "classic" : type.rawValue }
    /// Whether messages expire from it into another queue.
    package var expiresIntoQueue: Bool {
      settings["message-ttl"] != nil && !deadLetterTargets.isEmpty
    }
    /// Whether only expiry empties it. An export does not show that, so the user must say it.
    package var isRetryQueue: Bool { isNamedAsRetryQueue && expiresIntoQueue }
    package var hasLengthLimit: Bool {
      settings["max-length"] != nil || settings["max-length-bytes"] != nil
    }
    /// Whether it drops its oldest messages at a length limit.
    package var dropsAtLimit: Bool {
      hasLengthLimit && (settings["overflow"] ?? .string("drop-head")) == .string("drop-head")
    }
  }

  /// An exchange of the export, or a built-in one.
  package struct Exchange: Sendable {
    package let vhost: String
    package let name: String
    package let type: String
    package let isInternal: Bool
    /// From its arguments or its policy.
    package let alternate: String?

    package var isOfPlugin: Bool { !RouteGraph.builtInTypes.contains(type) }
  }

  /// A binding whose source is not the default exchange.
  package struct Binding: Sendable {
    package let vhost: String
    package let source: String
    package let destination: String
    package let isToQueue: Bool
    package let key: String
    package let arguments: JSONValue
  }

  /// The version of the export, and that to which it moves.
  package let release: BrokerRelease
  package let target: BrokerRelease
  package let survey: QueueSurvey
  package let proposal: MigrationProposal
  /// Sorted by virtual host and name.
  package let queues: [Queue]
  package let exchanges: [Exchange]
  package let bindings: [Binding]
  package let links: [MigrationLink]
  /// The patterns of the queues that count as temporary although they are durable.
  package let ignoredPatterns: [String]
  private let file: DefinitionsFile

  /// Nil if no queue can move.
  package init?(_ inventory: QueueInventory) {
    let file = inventory.file.withDecimalNumbers
    let queues = Self.queues(of: inventory, in: file)
    guard let proposal = MigrationProposal(inventory) else { return nil }
    (release, target, survey) = (inventory.release, inventory.target, inventory.survey)
    (self.file, self.queues, self.proposal) = (file, queues, proposal)
    exchanges = Self.exchanges(in: file, vhosts: queues.map(\.vhost).uniqued())
    bindings = file.entries("bindings").filter { !$0.source.name.isEmpty }.map {
      Binding(
        vhost: $0.vhost, source: $0.source.name, destination: $0.destination.name,
        isToQueue: $0.isBindingToQueue, key: $0["routing_key"]?.string ?? "",
        arguments: .object($0["arguments"]?.members ?? []))
    }
    links = MigrationLink.all(in: file)
    ignoredPatterns = inventory.selection.ignoredPatterns
  }

  /// Whether the export is that of one virtual host, which it does not name.
  package var isOfUnnamedVhost: Bool { file.isOfOneVhost }

  package var vhosts: [String] { proposed("vhosts").compactMap { $0.text("name") } }

  /// The entries of a section of the export.
  package func exported(_ section: String) -> [JSONValue] { file.entries(section).map(\.value) }

  /// The entries of a section of the proposal.
  package func proposed(_ section: String) -> [JSONValue] {
    proposal.definitions.entries(section).map(\.value)
  }

  /// The policies or operator policies of the export, each with its name, virtual host and body.
  package func policies(ofOperator: Bool) -> [JSONValue] {
    ((try? file.policyItems(ofOperator: ofOperator)) ?? []).map { item in
      let body = item["value"] ?? item
      return [
        "vhost": .string(item.vhost), "name": .string(item.id.name),
        "pattern": body["pattern"]?.value ?? "", "apply-to": .string(body.applyTo),
        "priority": .integer(body.priority),
        "definition": .object(body["definition"]?.members ?? []),
      ]
    }
  }

  /// Whether a plugin other than federation reads this policy key.
  package static func needsPlugin(policyKey key: String) -> Bool {
    !key.hasBytePrefix("federation-") && QueueKey.named(key, in: .policy)?.needsPlugin != false
  }

  private static func queues(of inventory: QueueInventory, in file: DefinitionsFile) -> [Queue] {
    var graph = RouteGraph(file)
    var targets: [DeadLetterRoute: [String]] = [:]
    let entries = file.entries("queues")
    var queues: [Queue] = []
    for (group, cohorts) in inventory.cohorts.enumerated() {
      for cohort in cohorts {
        let (migration, model) = (cohort.migration, cohort.migration.queue)
        var settings = migration.today.effectiveSettings(of: model.target, on: inventory.release)
        for (name, item) in cohort.queues {
          guard let position = Int(item.path[1]) else { continue }
          let route = cohort.deadLetterRoute(of: item)
          settings["dead-letter-exchange"] = route.map { .string($0.exchange.name) }
          settings["dead-letter-routing-key"] = route?.key.map { .string($0) }
          if let route, targets[route] == nil {
            targets[route] = graph.queues(behind: route.exchange, key: route.key)
          }
          let entry = entries[position]
          queues.append(
            Queue(
              vhost: model.vhost, name: name, type: migration.group.type,
              isTemporary: !model.flags.isEmpty || QueueOwner(ofName: name) != .client
                || model.exclusion == .ignored,
              outlivesClients: !model.isDeclaredOnlyByClients,
              moves: migration.isProposed, group: group + 1, settings: settings,
              entry: entry.value.replacing("vhost", with: .string(model.vhost))
                .replacing("arguments", with: .object(entry["arguments"]?.members ?? [])),
              deadLetterTargets: route.flatMap { targets[$0] } ?? [],
              isNamedAsRetryQueue: inventory.selection.isRetryQueue(name)))
        }
      }
    }
    return queues.sorted { ($0.vhost, $0.name) < ($1.vhost, $1.name) }
  }

  private static func exchanges(in file: DefinitionsFile, vhosts: [String]) -> [Exchange] {
    let policies = Dictionary(
      grouping: file.entries("policies").filter(\.isForExchanges)
        .sorted { $0.priority > $1.priority }
        .map { (item: $0, pattern: $0["pattern"]?.string.flatMap { try? PolicyPattern($0) }) },
      by: \.item.vhost)
    func alternate(ofPolicyFor id: RouteGraph.Name) -> String? {
      policies[id.vhost]?.first { $0.pattern?.matches(id.name) == true }?
        .item["definition"]?["alternate-exchange"]?.string
    }
    let declared = file.entries("exchanges").filter {
      !$0.id.name.isEmpty && !RouteGraph.builtInExchanges.contains($0.id.name)
    }
    let own = declared.map {
      Exchange(
        vhost: $0.vhost, name: $0.id.name, type: $0["type"]?.string ?? "direct",
        isInternal: $0["internal"]?.value == true,
        alternate: $0["arguments"]?["alternate-exchange"]?.string ?? alternate(ofPolicyFor: $0.id))
    }
    return own
      + vhosts.flatMap { vhost in
        RouteGraph.builtInExchanges.map { name in
          Exchange(
            vhost: vhost, name: name,
            type: name == "amq.match" ? "headers" : String(name.dropFirst(4)), isInternal: false,
            alternate: alternate(ofPolicyFor: RouteGraph.Name(vhost: vhost, name: name)))
        }
      }
  }
}

extension DefinitionsFile.Item {
  /// Of a policy.
  var priority: Int64 { self["priority"].flatMap { Int64($0.string ?? $0.value.text()) } ?? 0 }
}

extension JSONValue {
  /// The member of an object, if it is a string.
  package func text(_ name: String) -> String? {
    if case .string(let text)? = self[name] { text } else { nil }
  }
}
