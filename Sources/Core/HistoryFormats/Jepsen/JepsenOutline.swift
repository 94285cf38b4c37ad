/// What a history contains and where its rare operations are.
///
/// A long history is larger than the processor's caches, so each pass over it is expensive. The
/// outline is filled in while operations are paired, and saves a pass for each of its questions.
struct JepsenOutline: Sendable {
  /// The positions of the nemesis's operations.
  private(set) var nemesis: [Int] = []
  /// The positions of all drains, and of the dequeues whose value is a collection.
  private(set) var collections: [Int] = []
  /// The type of each operation, for looking ahead to a completion.
  private(set) var types: [JepsenType] = []
  private(set) var hasFlags = false
  private(set) var hasAllTimes = true
  /// Whether every operation of a client has an `:index`.
  private(set) var hasAllIndices = true
  /// Whether every operation has an `:index`, the nemesis's too.
  private(set) var isNumbered = true
  /// Whether each `:index` is larger than the one before it.
  private(set) var isAscending = true
  private var lastIndex = Int64.min

  init(capacity: Int) {
    types.reserveCapacity(capacity)
  }

  init(_ operations: [JepsenOperation]) {
    for place in operations.indices { add(operations[place].plain, at: place, of: operations) }
  }

  @inline(always)
  mutating func add(
    _ operation: JepsenOperation.Plain, at place: Int, of operations: [JepsenOperation]
  ) {
    types.append(operation.type)
    if let index = operation.index {
      if index <= lastIndex { isAscending = false }
      lastIndex = index
    } else {
      isNumbered = false
    }
    if operation.redelivered != nil { hasFlags = true }
    if operation.time == nil { hasAllTimes = false }
    guard case .client = operation.process else { return nemesis.append(place) }
    if operation.index == nil { hasAllIndices = false }
    let isBatch =
      operation.function == .dequeue && operation.hasBoxedValue && operations[place].value.isBatch
    if isBatch || operation.function == .drain { collections.append(place) }
  }
}
