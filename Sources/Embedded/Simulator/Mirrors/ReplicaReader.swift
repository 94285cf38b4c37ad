import Broker
import Harness
import Mirroring
import Operations

/// Translates a node's reports and notices into the simulator's node and message ids.
struct ReplicaReader {
  private let nodes: [NodeID]
  private let names: [String]
  private let body: MessageBody

  init(nodes: [NodeID], seed: UInt64) {
    self.nodes = nodes
    names = nodes.map(\.description)
    body = MessageBody(nonce: seed)
  }

  func view(of report: MirrorReport?, on node: NodeID) -> ReplicaView {
    guard let report, report.role == .master || report.role == .mirror else {
      return ReplicaView(role: .absent)
    }
    return ReplicaView(
      role: report.role == .master ? .master : .mirror,
      master: report.master.flatMap { self.node(named: $0) },
      mirrors: report.mirrors.compactMap { self.node(named: $0) },
      isSynchronised: report.synchronised.contains { self.node(named: $0) == node })
  }

  func event(of notice: MirrorNotice) -> ReplicaEvent? {
    switch notice.kind {
    case .joined(let holding): .joined(holding: holding)
    case .enqueued(let bytes): .enqueued(message(in: bytes))
    case .removed(let bytes): .removed(message(in: bytes))
    case .promoted(_, let candidates):
      .promoted(
        candidates: candidates.map { nodes[Int($0.node)] },
        synchronised: candidates.filter(\.isSynchronised).map { nodes[Int($0.node)] })
    case .recovered: .recovered
    case .discarded(.sync, _): .purgedForSync
    // The mirror stays; it only follows its new master in lacking these messages.
    case .discarded(.unknownToMaster, _): nil
    case .discarded: .discarded
    case .mirrorLost: nil
    }
  }

  func contents(of queue: String, in process: SimulatedProcess) -> [MessageID] {
    process.ask { $0.mirroredBodies(of: queue) }.map { message(in: $0) }
  }

  private func message(in bytes: [UInt8]) -> MessageID { body.decode(bytes).message }

  private func node(named name: String) -> NodeID? {
    names.firstIndex(of: name).map { nodes[$0] }
  }
}
