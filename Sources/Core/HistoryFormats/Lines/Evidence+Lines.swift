package import CanonicalJSON
package import Operations

extension FaultEvidence {
  /// The evidence as JSONL has it, e.g. `{"figures":[{"name":"ways","value":4}]}`.
  package var line: JSONValue { EvidenceTable.fault.json(self) }
}

extension BrokerEvidence {
  /// The evidence in JSONL. The event's kind determines which case it is.
  var line: JSONValue {
    switch self {
    case .leaders(let nodes): EvidenceTable.leaders.json(nodes)
    case .lacking(let nodes): EvidenceTable.lacking.json(nodes)
    case .replicas(let replicas): EvidenceTable.replicas.json(replicas)
    case .emptiness(let evidence): EvidenceTable.emptiness.json(evidence)
    case .passive(let evidence): EvidenceTable.passive.json(evidence)
    case .churn(let operation): EvidenceTable.churn.json(operation)
    case .log(.read): JSONValue.object([JSONMember("read", .bool(true))])
    case .log(.matched(let found)): EvidenceTable.log.json(found.row)
    case .node(let state): EvidenceTable.nodeState.json(state)
    }
  }
}

extension JSONReader {
  /// The evidence of a broker event of the given kind, or nil for kinds that have none.
  func evidence(of kind: BrokerEventKind) throws(JSONError) -> BrokerEvidence? {
    switch kind {
    case .leader: return .leaders(try EvidenceTable.leaders.parse(self))
    case .unsynchronised, .synchronised: return .lacking(try EvidenceTable.lacking.parse(self))
    case .drained, .undrained:
      if try optional("passive") != nil { return .passive(try EvidenceTable.passive.parse(self)) }
      return .emptiness(try EvidenceTable.emptiness.parse(self))
    case .emptied: return .passive(try EvidenceTable.passive.parse(self))
    case .replicas: return .replicas(try EvidenceTable.replicas.parse(self))
    case .queueOperation: return .churn(try EvidenceTable.churn.parse(self))
    case .logged:
      if try optional("pattern") != nil { return .log(try EvidenceTable.log.parse(self).record) }
      guard try bool("read") else { throw mismatch(expected: "a pattern, or \"read\":true") }
      return .log(.read)
    case .nodeUp, .nodeDown, .nodeState: return .node(try EvidenceTable.nodeState.parse(self))
    case .bootRetried, .healed, .partitioned, .electionStarted, .electionWon, .snapshotTaken,
      .snapshotInstalled, .booting:
      return nil
    }
  }
}
