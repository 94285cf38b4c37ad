package import Environment

/// One fault that a storm injected into one quorum queue, or an election that it saw.
///
/// A history has it as a `queueOperation` event at the end of that storm, so it carries its own
/// times.
package struct StormFault: Hashable, Sendable {
  /// docs/reference/storm.md describes each.
  package enum Kind: UInt8, Hashable, Sendable, CaseIterable, NamedCase {
    case cut, stall, lag, lateVotes, busy, slowDisk, suspect, elect, transfer, snapshot, crash
    case loseWrites
    /// No fault: the replica on the first node won an election.
    case elected
    case restartWriter

    /// The word in files.
    package var name: String {
      switch self {
      case .cut: "cut"
      case .stall: "stall"
      case .lag: "lag"
      case .lateVotes: "late-votes"
      case .busy: "busy"
      case .slowDisk: "slow-disk"
      case .suspect: "suspect"
      case .elect: "elect"
      case .transfer: "transfer"
      case .snapshot: "snapshot"
      case .crash: "crash"
      case .loseWrites: "lose-writes"
      case .elected: "elected"
      case .restartWriter: "restart-writer"
      }
    }

    /// From its atom in the nodes' modules.
    package init?(atom: some StringProtocol) {
      let name = String(atom).replacing("_", with: "-")
      guard let kind = Self.allCases.first(where: { $0.name == name }) else { return nil }
      self = kind
    }
  }

  package var version = 1
  package var kind: Kind
  /// The nodes whose replicas it reached, or the two ends of a cut.
  package var nodes: [NodeID]
  /// It began no earlier, and ended no later.
  package var from: Instant
  package var to: Instant

  package init(_ kind: Kind, on nodes: [NodeID], from: Instant, to: Instant) {
    self.kind = kind
    self.nodes = nodes
    self.from = from
    self.to = to
  }
}

extension BrokerEvent {
  /// `node` is the one that reported it.
  package init(_ fault: StormFault, during step: FaultID, on node: NodeID, of queue: QueueID) {
    var operation = ChurnOperation(number: Int(step.rawValue), function: .delete, stage: .ok)
    operation.storm = fault
    self.init(
      kind: .queueOperation, node: node, queue: queue, detail: "", evidence: .churn(operation))
  }

  /// Nil for any other event.
  package var stormFault: StormFault? {
    guard case .churn(let operation)? = evidence else { return nil }
    return operation.storm
  }
}
