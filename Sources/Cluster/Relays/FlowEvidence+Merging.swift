/// Connections between two nodes are begun by either, and each is carried by the relay of the host
/// where it began. What one direction does is what all its relays say together.

extension FlowStatus {
  /// The flows of one direction together. It is stalled only if all are, and has a shape only if
  /// all have that one.
  init(merging flows: [FlowStatus]) {
    let shapes = flows.compactMap(\.shape)
    let isShaped = shapes.count == flows.count && Set(shapes.map(\.shape)).count == 1
    self.init(
      isStalled: flows.allSatisfy(\.isStalled),
      forwarded: flows.reduce(0) { $0 + $1.forwarded },
      forwardedSinceStall: flows.reduce(0) { $0 + $1.forwardedSinceStall },
      held: flows.reduce(0) { $0 + $1.held },
      shape: isShaped ? shapes.dropFirst().reduce(shapes[0]) { $0.merged(with: $1) } : nil)
  }
}

extension ShapeStatus {
  /// What the same shape did to two parts of a direction; of its stalls only those that both had
  /// are sure.
  fileprivate func merged(with other: ShapeStatus) -> ShapeStatus {
    var tally = tally
    tally.add(other.tally)
    return ShapeStatus(
      shape: shape, age: max(age, other.age), tally: tally,
      standsStill: standsStill && other.standsStill, stalls: min(stalls, other.stalls),
      stoodStill: min(stoodStill, other.stoodStill))
  }
}

extension FlowEvidence {
  /// What several relays say about one direction.
  ///
  /// Only `initiators`, those that carry the connections which `direction.from` begins, can say
  /// what becomes of its connects; where there are none, all of `others` say it.
  package init(
    _ direction: Direction, initiators: [FlowEvidence], others: [FlowEvidence]
  ) {
    let all = initiators + others
    let asked = initiators.isEmpty ? others : initiators
    self.init(
      direction: direction, connections: all.reduce(0) { $0 + $1.connections },
      flow: FlowStatus(merging: all.map(\.flow)),
      connectsHang: asked.allSatisfy(\.connectsHang),
      droppedConnects: asked.reduce(0) { $0 + $1.droppedConnects },
      resets: all.reduce(0) { $0 + $1.resets })
  }
}
