import Broker
import ClientLogic
import Harness
import Mirroring
import Operations

/// Translates a node's reports and notices into the simulator's node and message ids.
struct ReplicaReader {
  private let nodes: [NodeID]
  private let names: [String]
  private let body: MessageBody
  private let fanOut: FanOutCopies?

  init(nodes: [NodeID], seed: UInt64, fanOut: FanOutCopies? = nil) {
    self.fanOut = fanOut
    self.nodes = nodes
    names = nodes.map(\.description)
    body = MessageBody(nonce: seed)
  }

  func view(of report: MirrorReport?, on node: NodeID) -> ReplicaView {
    guard let report, report.role != .idle else { return ReplicaView(role: .absent) }
    let members = report.members.compactMap { self.node(named: $0) }
    if report.role == .stopped { return ReplicaView(role: .absent, members: members) }
    return ReplicaView(
      role: report.role == .master ? .master : .mirror,
      master: report.master.flatMap { self.node(named: $0) },
      mirrors: report.mirrors.compactMap { self.node(named: $0) },
      isSynchronised: report.synchronised.contains { self.node(named: $0) == node },
      hasSynchronisedMirror: !report.synchronised.isEmpty, members: members)
  }

  func event(of notice: MirrorNotice, in queue: QueueID) -> ReplicaEvent? {
    switch notice.kind {
    case .joined(let holding): .joined(holding: holding)
    case .enqueued(let bytes): .enqueued(message(in: bytes, of: queue))
    case .removed(let bytes): .removed(message(in: bytes, of: queue))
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

  func contents(of queue: QueuePlan, in process: SimulatedProcess) -> [MessageID] {
    process.ask { $0.mirroredBodies(of: queue.name) }.map { message(in: $0, of: queue.id) }
  }

  private func message(in bytes: [UInt8], of queue: QueueID) -> MessageID {
    let message = body.decode(bytes).message
    return fanOut?.message(message, in: queue) ?? message
  }

  private func node(named name: String) -> NodeID? {
    names.firstIndex(of: name).map { nodes[$0] }
  }
}
