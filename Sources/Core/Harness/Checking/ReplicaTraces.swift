package import Operations

/// The trace files of a run, in the format of docs/reference/traces.md.
package struct ReplicaTraces: Hashable, Sendable {
  /// The limit at which a node stops recording.
  package static let maxBytes = 64 << 20
  /// Far more than a node writes in one line.
  package static let maxLineBytes = 4 << 20
  /// The line that the controller adds for a node that is down, whose last entries may be missing.
  package static let downMarker = "\ndown\n"

  /// Empty for a node whose file is missing.
  package var files: [(node: NodeID, bytes: [UInt8])] {
    zip(nodes, contents).map { ($0, $1) }
  }
  private let nodes: [NodeID]
  private let contents: [[UInt8]]
  /// By the name of a bound queue and a publisher: the client under which the history records that
  /// publisher's messages there. The traces have the publisher's own ID.
  package private(set) var copies: [String: [ClientID: ClientID]] = [:]

  package init(of nodes: [NodeID], reading read: (NodeID) throws -> [UInt8]) rethrows {
    self.nodes = nodes
    contents = try nodes.map(read)
  }

  package init(of plan: TestPlan, clients: [ClientPlan], reading read: (NodeID) throws -> [UInt8])
    rethrows
  {
    try self.init(of: plan.nodes, reading: read)
    for client in clients {
      guard let original = client.original,
        let queue = plan.queues.first(where: { $0.id == client.description.queue })
      else { continue }
      copies[queue.name, default: [:]][original] = client.description.id
    }
  }

  /// The number of the first line that is longer than `maxLineBytes`, counted from 1.
  package static func overlongLine(in bytes: [UInt8]) -> Int? {
    var (line, start) = (1, 0)
    for index in bytes.indices {
      if bytes[index] == UInt8(ascii: "\n") {
        (line, start) = (line + 1, index + 1)
      } else if index - start >= maxLineBytes {
        return line
      }
    }
    return nil
  }
}

extension MeasureKey {
  /// The Raft indexes that were applied more than once, by any replicas.
  package static let comparedEntries = MeasureKey.other("compared-entries")
  /// The first Raft index at which replicas applied different commands.
  package static let firstDifferentCommand = MeasureKey.other("first-different-command")
  /// The first Raft index whose command left replicas in different states.
  package static let firstDifferentState = MeasureKey.other("first-different-state")
}
