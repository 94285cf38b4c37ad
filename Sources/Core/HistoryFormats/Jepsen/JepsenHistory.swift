import Operations

/// A Jepsen history: operations in the order of their `:index`, each with the one that ends it.
package struct JepsenHistory: Sendable {
  /// What stands in `partners` where there is none.
  package static let noPartner: Int32 = -1

  /// The operations in order.
  package let operations: [JepsenOperation]
  /// For each operation the place of the one that ends it or that it ends; `noPartner` for what
  /// never ended and for what the nemesis did.
  package let partners: [Int32]
  /// For each operation its line in the file, or its place among those that were given.
  let lines: [Int32]
  let outline: JepsenOutline
  /// By how much times go back at most, in nanoseconds.
  let setback: Int64
  /// Whether nothing numbers the operations and their times contradict their order: they are as
  /// they can have been at the most, an invocation as early and an end as late as either says, and
  /// have neither times nor flags, from which somebody could tell more.
  package let isOrderInDoubt: Bool
  /// By operation: its place among those that were given, if that is another one.
  private let givenPlaces: [Int]

  /// Puts operations in order and checks that they are a history.
  ///
  /// The order is that of `:index` if all have one, and otherwise the one that is given. `lines`
  /// are those of the file, for errors; without them the places are taken, from 1. The given order
  /// is that of the history if Jepsen itself wrote it.
  package init(
    _ operations: [JepsenOperation], lines: [Int32] = [], isJepsens: Bool = false
  ) throws(JepsenError) {
    guard operations.count < Int32.max else { throw JepsenError(line: 0, .tooLong) }
    var operations = operations
    var lines = lines.isEmpty ? operations.indices.map { Int32($0 + 1) } : lines
    let isNumbered = try Self.order(&operations, &lines) || isJepsens
    var pairing = JepsenPairing(capacity: operations.count)
    try pairing.extend(over: operations, lines: lines)
    self.init(operations, lines: lines, pairing: pairing, isNumbered: isNumbered)
  }

  /// The history of operations that are in order and paired.
  init(_ operations: [JepsenOperation], lines: [Int32], pairing: JepsenPairing, isNumbered: Bool) {
    setback = pairing.setback
    isOrderInDoubt = !isNumbered && setback > 0
    guard isOrderInDoubt, let widened = WidenedOrder(operations, pairing.partners) else {
      self.operations = operations
      self.lines = lines
      partners = pairing.partners
      givenPlaces = []
      outline = pairing.outline
      return
    }
    self.operations = widened.operations
    self.lines = widened.order.map { lines[$0] }
    partners = widened.partners
    givenPlaces = widened.order
    outline = JepsenOutline(widened.operations)
  }

  /// The place of an operation among those that were given.
  func givenPlace(_ place: Int) -> Int { givenPlaces.isEmpty ? place : givenPlaces[place] }

  /// The operation that ends what begins at `place`; nil if nothing does.
  package func end(of place: Int) -> JepsenOperation? {
    partners[place] == Self.noPartner ? nil : operations[Int(partners[place])]
  }

  /// Whether all have an `:index`; then they are in the order of that.
  private static func order(
    _ operations: inout [JepsenOperation], _ lines: inout [Int32]
  ) throws(JepsenError) -> Bool {
    var isOrdered = true
    var last = Int64.min
    for place in operations.indices {
      guard let index = operations[place].plain.index else { return false }
      if index <= last { isOrdered = false }
      last = index
    }
    if isOrdered { return !operations.isEmpty }
    let indices = operations.map { $0.index ?? 0 }
    let order = operations.indices.sorted { (indices[$0], $0) < (indices[$1], $1) }
    for (earlier, later) in zip(order, order.dropFirst()) where indices[earlier] == indices[later] {
      throw JepsenError(line: Int(lines[later]), .duplicateIndex(indices[later]))
    }
    operations = order.map { operations[$0] }
    lines = order.map { lines[$0] }
    return true
  }
}
