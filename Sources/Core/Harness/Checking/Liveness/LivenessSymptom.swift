package import Environment

/// The ways in which a liveness guarantee is violated. The raw value is the name in results.json.
package enum LivenessSymptom: String, Sendable, CaseIterable {
  case partitioned
  case nodeDown = "node-down"
  case noConfirms = "no-confirms"
  case unansweredPublish = "unanswered-publish"
  case starvedConsumer = "starved-consumer"
  case noDeliveries = "no-deliveries"

  /// The words with which a witness begins. Its details follow after a colon.
  package var text: String {
    switch self {
    case .partitioned: "the cluster stayed partitioned"
    case .nodeDown: "a node did not rejoin the cluster"
    case .noConfirms: "publishers on healthy nodes got no confirms"
    case .unansweredPublish: "publishes on an open channel were never confirmed"
    case .starvedConsumer: "a consumer was starved"
    case .noDeliveries: "no consumer received the waiting messages"
    }
  }

  /// The first witness of a finding without its details; nil if it has no symptom.
  package static func clause(of finding: Finding) -> String? {
    guard let witness = finding.witnesses.first, witness.symptom != nil else { return nil }
    return String(witness.text.prefix { $0 != ":" })
  }
}

extension Witness {
  /// A witness whose text is that of its symptom, followed by `details`.
  package init(_ symptom: LivenessSymptom, _ details: String, from: Instant, to: Instant) {
    self.init(from: from, to: to, text: WitnessText(symptom.text + details))
    self.symptom = symptom
  }
}

extension GuaranteeFacts {
  static let clusterRecovers = GuaranteeFacts(
    promise: "all nodes rejoin the cluster after the last fault",
    needs: "nodes that Stoat can poll",
    violation: "The cluster stayed partitioned, or a node stayed down, after the last fault.",
    excerpt: ExcerptRules(
      .none, reducing: .nothing("recovery depends on every fault and every poll of the nodes"),
      keeps: [.faults, .disturbances, .proofs]))

  static let progress = GuaranteeFacts(
    promise: "clients of healthy nodes get confirms and deliveries",
    needs: "enough load after the last fault",
    violation: "# client of a healthy node got no confirm or delivery within the deadline.",
    "# clients of healthy nodes got no confirm or delivery within the deadline.",
    excerpt: ExcerptRules(
      .none, reducing: .nothing("removing a confirm or a delivery could create a stall"),
      keeps: [.faults, .disturbances, .proofs, .consumes, .answers]))
}
