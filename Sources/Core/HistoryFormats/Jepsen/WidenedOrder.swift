/// The operations of a history whose order is in doubt, each as far as it can have reached: see
/// `LineReaches`.
struct WidenedOrder {
  /// In their new order, without times and flags.
  let operations: [JepsenOperation]
  let partners: [Int32]
  /// By operation: its place before.
  let order: [Int]

  /// Nil if the times do not contradict the order.
  init?(_ operations: [JepsenOperation], _ partners: [Int32]) {
    guard let reaches = LineReaches(times: operations.map(\.time)) else { return nil }
    let isEnd = operations.map { $0.type != .invoke }
    let keys = operations.indices.map { isEnd[$0] ? reaches.latest[$0] : reaches.earliest[$0] }
    // Of what may have been at the same place the beginnings come first: that overlaps.
    order = operations.indices.sorted {
      (keys[$0], isEnd[$0] ? 1 : 0, $0) < (keys[$1], isEnd[$1] ? 1 : 0, $1)
    }
    var places = Array(repeating: 0 as Int32, count: order.count)
    for (place, old) in order.enumerated() { places[old] = Int32(place) }
    self.partners = order.map { old in
      partners[old] < 0 ? partners[old] : places[Int(partners[old])]
    }
    self.operations = order.map { old in
      var operation = operations[old]
      operation.time = nil
      operation.redelivered = nil
      return operation
    }
  }
}
