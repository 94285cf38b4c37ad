/// How a queue is replicated. StoatKit has the public type of this name, which gains no cases.
package enum QueueKind: String, Hashable, Sendable, CaseIterable {
  /// A durable classic queue that lives on one node.
  case plain
  /// A classic queue with a master and mirrors.
  case mirrored
  /// A queue replicated by Raft.
  case quorum
  /// A replicated log, which readers do not consume.
  case stream

  /// RabbitMQ's name for the queue type, for text that users read. Flags and files use `rawValue`.
  package var displayName: String { self == .plain ? "classic" : rawValue }
}

/// Properties of a queue type.
package struct QueueTraits: OptionSet, Sendable {
  /// It has copies on several nodes, and its leader can change.
  package static let replicated = QueueTraits(rawValue: 1 << 0)
  /// A majority of its members confirms a message.
  package static let majority = QueueTraits(rawValue: 1 << 1)
  /// It keeps what was read, has a replica on every node, and never expires.
  package static let log = QueueTraits(rawValue: 1 << 2)
  /// A run has it only if the user or the scenario names it.
  package static let onRequest = QueueTraits(rawValue: 1 << 3)
  /// The embedded broker and the simulator do not have it.
  package static let needsRabbitMQ = QueueTraits(rawValue: 1 << 4)

  package let rawValue: UInt8

  package init(rawValue: UInt8) { self.rawValue = rawValue }
}

// Planners and generators ask these questions instead of listing types, so a new type gets its
// answers from its row.
extension QueueKind {
  package var traits: QueueTraits {
    switch self {
    case .plain: []
    case .mirrored: [.replicated]
    case .quorum: [.replicated, .majority]
    case .stream: [.replicated, .majority, .log, .onRequest, .needsRabbitMQ]
    }
  }

  /// The types of a run that names none.
  package static let defaults = allCases.filter { !$0.isOnRequest }

  package var isReplicated: Bool { traits.contains(.replicated) }
  package var usesMajority: Bool { traits.contains(.majority) }
  package var isLog: Bool { traits.contains(.log) }
  package var isOnRequest: Bool { traits.contains(.onRequest) }
}
