import Broker
import CanonicalJSON

/// A column of `stoat ctl list_queues`, by rabbitmqctl's name.
enum QueueColumn: String, CaseIterable {
  case name
  case type
  case durable
  case autoDelete = "auto_delete"
  case exclusive
  case policy
  case state
  case messages
  case messagesReady = "messages_ready"
  case messagesUnacknowledged = "messages_unacknowledged"
  case consumers
  case pid
  case slavePids = "slave_pids"
  case synchronisedSlavePids = "synchronised_slave_pids"
  case mirrorPids = "mirror_pids"
  case synchronisedMirrorPids = "synchronised_mirror_pids"
  case leader
  case members

  /// The cell of a queue as reported by `node`; null if it does not apply or is unknown there.
  func value(of queue: QueueReport, on node: String) -> JSONValue {
    let replica = queue.currentReplica(on: node)
    // A mirror knows only the total number of messages.
    let detailed = queue.type == .quorum || queue.leader == node ? replica : nil
    switch self {
    case .name: return .string(queue.name)
    case .type: return .string(queue.type == .quorum ? "quorum" : "classic")
    case .durable: return .bool(queue.isDurable)
    case .autoDelete: return .bool(queue.isAutoDelete)
    case .exclusive: return .bool(queue.isExclusive)
    case .policy: return .string(queue.policy ?? "")
    case .state: return .string(queue.leader == nil ? "down" : "running")
    case .messages: return .count(replica.map { $0.ready + $0.held })
    case .messagesReady: return .count(detailed?.ready)
    case .messagesUnacknowledged: return .count(detailed?.held)
    case .consumers: return .count(detailed?.consumers)
    case .pid: return .optionalText(queue.leader.map { "<\($0)>" })
    case .slavePids, .mirrorPids: return Self.pids(queue.mirroring?.mirrors)
    case .synchronisedSlavePids, .synchronisedMirrorPids:
      return Self.pids(queue.mirroring?.synchronised)
    case .leader: return .optionalText(queue.leader)
    case .members: return .texts(queue.members)
    }
  }

  /// Whether only a node with a replica of the queue knows the value.
  var isCount: Bool {
    self == .messages || self == .messagesReady || self == .messagesUnacknowledged
      || self == .consumers
  }

  private static func pids(_ nodes: [String]?) -> JSONValue {
    guard let nodes else { return .null }
    return .array(nodes.map { JSONValue.string("<\($0)>") })
  }
}

extension QueueReport {
  /// The reporting node's replica, unless it is an unsynchronised mirror.
  fileprivate func currentReplica(on node: String) -> ReplicaReport? {
    guard let mirroring, leader != node else { return replica }
    return mirroring.synchronised.contains(node) ? replica : nil
  }
}
