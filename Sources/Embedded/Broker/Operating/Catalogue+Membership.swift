import Raft

extension Catalogue.Node {
  /// Whether an operator has removed the node. No disk has the id 0.
  var isForgotten: Bool { replica == 0 }
}

/// The members that Raft groups should have. Their leaders approach them one change at a time.
extension Catalogue {
  /// The members of the metadata group.
  var councilMembers: [MemberID] { members(on: nodes.indices.map { UInt32($0) }) }

  /// The members that the present disks of these nodes stand for.
  func members(on numbers: [UInt32]) -> [MemberID] {
    numbers.compactMap { number in
      guard number < nodes.count, !nodes[Int(number)].isForgotten else { return nil }
      return MemberID(nodes[Int(number)].replica)
    }
  }

  /// A queue keeps its last member.
  mutating func setMember(_ node: UInt32, of ids: [UInt32], isMember: Bool) {
    for place in queues.indices where queues[place].type == .quorum {
      guard ids.contains(queues[place].id), queues[place].nodes.contains(node) != isMember else {
        continue
      }
      if isMember {
        queues[place].nodes.append(node)
      } else if queues[place].nodes.count > 1 {
        queues[place].nodes.removeAll { $0 == node }
      }
    }
  }

  /// The node keeps its number, by which queues and sessions refer to it.
  mutating func forget(_ node: UInt32) {
    guard node < nodes.count else { return }
    nodes[Int(node)].replica = 0
    setMember(node, of: queues.map(\.id), isMember: false)
  }
}
