import CanonicalJSON
import Environment
package import Features
package import Harness

/// A whole installation in which the movable queues are quorum queues.
package struct MigrationProposal: Sendable {
  /// A queue that moves, with what a node should report after the import.
  package struct Queue: Sendable {
    package let vhost: String
    package let name: String
    /// Those that Stoat knows.
    package let arguments: QueueSettings
    package var policy: ProposedPolicy?
    /// Nil if a tie or rabbitmq.conf decides it.
    let operatorPolicy: QueueSettings?
  }

  /// The new policies, which apply only to the queues that move.
  package let policies: [ProposedPolicy]
  package let queues: [Queue]
  let definitions: ProposedDefinitions
  private let inventory: QueueInventory

  /// Nil if no queue can move, or the target is older than 3.10 and so cannot keep a policy from
  /// classic queues.
  package init?(_ inventory: QueueInventory) {
    guard inventory.target.has(.atLeastOnceDeadLettering) else { return nil }
    let moves = QueueMoves(inventory)
    if moves.queues.isEmpty { return nil }
    (self.inventory, queues, policies) = (inventory, moves.queues, moves.policies)
    definitions = ProposedDefinitions(inventory, moving: queues, added: policies)
  }

  /// Whether this version refuses a policy with the key.
  package static func isRefused(policyKey key: String, on release: BrokerRelease) -> Bool {
    (key.hasBytePrefix("ha-") && !release.has(.mirroredQueues))
      || (key == "queue-master-locator" && !release.has(.masterLocator))
  }

  /// What it leaves out or replaces, apart from the queues that move.
  package var differences: [InstallationItem] { definitions.differences }
  package var omittedBindings: Int { definitions.omittedBindings }
  /// The lines that rabbitmq.conf needs.
  package var settings: [String] { RequiredSettings.lines(for: inventory) }

  /// The same as keys and values.
  package var confSettings: [ConfSetting] {
    settings.compactMap { $0.cut(atFirst: "=") }.map {
      ConfSetting($0.before.trimmingSpace, $0.after.trimmingSpace)
    }
  }

  /// The virtual hosts whose default type can be quorum once their queues have moved: the clients
  /// of a classic queue or with a classic argument would be refused.
  package var vhostsFitForQuorumDefault: [String] {
    let unfit = inventory.cohorts.joined().map(\.migration).filter { migration in
      guard migration.queue.target == .classic, migration.queue.flags.isEmpty else { return false }
      return !migration.isProposed
        || migration.queue.arguments.entries.contains {
          $0.key != "x-queue-type" && migration.migrated.arguments[$0.key] != $0.value
        }
    }
    let excluded = Set(unfit.map(\.queue.vhost))
    return queues.map(\.vhost).uniqued().filter { !excluded.contains($0) }.sorted()
  }

  /// What one node imports, with at most `count` queues.
  package func sample(of count: Int) -> ProposalSample {
    ProposalSample(of: self, inventory, count: count)
  }

  /// The merged policy of a queue on a node without plugins; nil if it is not certain.
  package func effectivePolicy(of queue: Queue) -> QueueSettings? {
    guard let operatorPolicy = queue.operatorPolicy else { return nil }
    var own = queue.policy?.definition ?? [:]
    for entry in own.entries where entry.isFederation { own[entry.key] = nil }
    return QueueSetup(policy: own, operatorPolicy: operatorPolicy).effectivePolicy(
      on: inventory.target)
  }

  /// The file for `rabbitmqctl import_definitions`. The export of one virtual host does not name
  /// it, so then neither does this.
  package var export: [UInt8] {
    let isUnnamed = inventory.file.isOfOneVhost
    let sections = definitions.sections.map { name, entries in
      let shown = entries.compactMap { entry -> JSONValue? in
        guard isUnnamed, case .object(let members) = entry else { return entry }
        return name == "vhosts" ? nil : .object(members.filter { $0.name != "vhost" })
      }
      return JSONMember(name, .array(shown))
    }
    return DecimalNumbers.unmarking(JSONValue.object(sections).bytes(pretty: true))
  }
}
