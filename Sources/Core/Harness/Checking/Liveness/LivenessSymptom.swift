/// The ways in which a liveness guarantee is violated.
///
/// A witness begins with its symptom and has the details after a colon, so that a summary can name
/// the symptom of a stored result.
package enum LivenessSymptom: String, Sendable, CaseIterable {
  case partitioned = "the cluster stayed partitioned"
  case nodeDown = "a node did not rejoin the cluster"
  case noConfirms = "publishers on healthy nodes got no confirms"
  case unansweredPublish = "publishes on an open channel were never confirmed"
  case starvedConsumer = "a consumer was starved beside a backlog"
  case noDeliveries = "no consumer received the waiting messages"

  /// The symptom with which the first witness of a finding begins; nil if there is none.
  package static func clause(of finding: Finding) -> String? {
    guard let text = finding.witnesses.first?.text,
      allCases.contains(where: { text.hasPrefix($0.rawValue) })
    else { return nil }
    return String(text.prefix { $0 != ":" })
  }
}

extension GuaranteeFacts {
  static let clusterRecovers = GuaranteeFacts(
    promise: "the cluster is whole again after the last fault",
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
