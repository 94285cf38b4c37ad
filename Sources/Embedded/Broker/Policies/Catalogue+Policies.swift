import AMQP
import Mirroring

extension Catalogue {
  /// Chooses the policy of every queue and exchange again, after `policies` has changed.
  mutating func reassignPolicies() {
    for place in queues.indices {
      let policy = policies.policy(forQueue: queues[place].name, type: queues[place].type)
      queues[place].policy = policy
    }
    for place in exchanges.indices {
      let policy = policies.policy(forExchange: exchanges[place].name)
      exchanges[place].policy = policy
    }
  }

  /// The arguments that a new queue would have, with its policy.
  func effectiveArguments(of declaration: QueueDeclaration) -> FieldTable {
    let type = declaration.queueType
    guard let policy = policies.policy(forQueue: declaration.queue, type: type) else {
      return declaration.arguments
    }
    return policy.definition.merged(with: declaration.arguments, type: type)
  }
}

extension Catalogue.Queue {
  /// The declared arguments, combined with the policy.
  var effectiveArguments: FieldTable {
    guard let policy else { return declaration.arguments }
    return policy.definition.merged(with: declaration.arguments, type: type)
  }

  /// Nil unless the queue is mirrored. Exclusive queues never are, and a policy with `ha-mode` does
  /// not apply to quorum queues.
  var mirrorPolicy: MirrorPolicy? {
    guard owner == nil, let definition = policy?.definition, let mode = definition.text("ha-mode")
    else { return nil }
    var mirroring = MirrorPolicy(mode: .all)
    if mode == "exactly", let count = definition.integer("ha-params") {
      mirroring.mode = .exactly(Int(count))
    } else if mode == "nodes", let names = definition.strings("ha-params") {
      mirroring.mode = .nodes(names)
    }
    if definition.text("ha-sync-mode") == "automatic" { mirroring.syncMode = .automatic }
    if let size = definition.integer("ha-sync-batch-size") {
      mirroring.syncBatchSize = Int(Int32(clamping: size))
    }
    if definition.text("ha-promote-on-failure") == "when-synced" {
      mirroring.promoteOnFailure = .whenSynced
    }
    if definition.text("ha-promote-on-shutdown") == "always" {
      mirroring.promoteOnShutdown = .always
    }
    return mirroring
  }
}

extension Catalogue.Exchange {
  /// Where unroutable messages go. The argument takes precedence over the policy.
  var alternateExchange: String? {
    if let name = declaration.arguments["alternate-exchange"]?.text { return name }
    return policy?.definition.text("alternate-exchange")
  }
}
