/// The sending side of the multicast and of synchronisations. The node keeps the messages.
struct Master: Sendable {
  struct Follower: Sendable {
    let node: UInt32
    /// The version of the view in which it joined.
    let joined: UInt64
    /// How many instructions it has acknowledged.
    var position: UInt64
  }

  private struct Sync: Sendable {
    var targets: [UInt32]
    /// The targets that have not acknowledged the last batch.
    var awaited: [UInt32] = []
    var remaining: ArraySlice<MirroredMessage>
    let batchSize: Int
  }

  /// A peer message ends after the payload that reaches this size.
  private static let maximumBytes = 4 << 20

  private(set) var followers: [Follower] = []
  /// Ready and unacknowledged messages.
  private(set) var depth: Int
  /// Whether a synchronisation was requested and has not started.
  var wantsSync = false
  /// The mirror to which an operator wants the queue moved.
  var heir: UInt32?
  private var unsent: MulticastSegment
  private var sync: Sync?
  private var lastBatch: UInt64 = 0

  init(depth: Int, position: UInt64) {
    self.depth = depth
    unsent = MulticastSegment(start: position)
  }

  var isSyncing: Bool { sync != nil }
  var position: UInt64 { unsent.end }

  mutating func add(_ follower: Follower) {
    precondition(!followers.contains { $0.node == follower.node }, "one mirror per node")
    followers.append(follower)
  }

  mutating func remove(_ node: UInt32, into actions: inout [MirrorAction]) {
    followers.removeAll { $0.node == node }
    sync?.targets.removeAll { $0 == node }
    syncAck(lastBatch, from: node, into: &actions)
  }

  mutating func received(_ position: UInt64, by node: UInt32) {
    guard let index = followers.firstIndex(where: { $0.node == node }) else { return }
    followers[index].position = max(followers[index].position, position)
  }

  mutating func append(_ instruction: MirrorInstruction) {
    switch instruction {
    case .publish: depth += 1
    case .remove(let numbers):
      depth -= numbers.count
      precondition(depth >= 0, "the master removes only messages that it holds")
      if case .remove(let last)? = unsent.instructions.last,
        last.upperBound + 1 == numbers.lowerBound
      {
        let index = unsent.instructions.count - 1
        unsent.instructions[index] = .remove(last.lowerBound...numbers.upperBound)
        return
      }
    case .reject, .retain, .closeChannel: break
    }
    unsent.instructions.append(instruction)
  }

  /// Multicasts the pending instructions. During a synchronisation they wait for its end.
  mutating func multicast(into actions: inout [MirrorAction]) {
    guard sync == nil, !unsent.instructions.isEmpty else { return }
    let stable = followers.map(\.position).min() ?? unsent.end
    var rest = unsent.instructions[...]
    while !rest.isEmpty, !followers.isEmpty {
      let start = unsent.end - UInt64(rest.count)
      let part = Self.take(from: &rest, limit: .max) { (instruction) -> Int in
        guard case .publish(_, let message) = instruction else { return 0 }
        return message.payload.count
      }
      let segment = MulticastSegment(start: start, instructions: part)
      for follower in followers {
        actions.append(.send(.multicast(segment, stable: stable), to: follower.node))
      }
    }
    unsent = MulticastSegment(start: unsent.end)
  }

  mutating func startSync(
    of targets: [UInt32], with messages: [MirroredMessage], batchSize: Int,
    into actions: inout [MirrorAction]
  ) {
    precondition(sync == nil && messages.count == depth, "a sync sends the whole queue")
    multicast(into: &actions)
    sync = Sync(targets: targets, remaining: messages[...], batchSize: max(1, batchSize))
    actions.append(.event(.syncStarted(mirrors: targets, messages: messages.count)))
    sendBatch(into: &actions)
  }

  mutating func syncAck(_ batch: UInt64, from node: UInt32, into actions: inout [MirrorAction]) {
    guard batch == lastBatch else { return }
    sync?.awaited.removeAll { $0 == node }
    guard let current = sync, current.awaited.isEmpty else { return }
    guard current.remaining.isEmpty || current.targets.isEmpty else {
      return sendBatch(into: &actions)
    }
    sync = nil
    actions.append(.event(.syncEnded(isComplete: !current.targets.isEmpty)))
  }

  mutating func cancelSync(into actions: inout [MirrorAction]) {
    wantsSync = false
    guard let current = sync else { return }
    sync = nil
    for node in current.targets { actions.append(.send(.syncCancel, to: node)) }
    actions.append(.event(.syncEnded(isComplete: false)))
  }

  private mutating func sendBatch(into actions: inout [MirrorAction]) {
    guard var current = sync else { return }
    let batch = Self.take(from: &current.remaining, limit: current.batchSize) { $0.payload.count }
    lastBatch += 1
    current.awaited = current.targets
    let message = MirrorMessage.syncBatch(lastBatch, batch, isLast: current.remaining.isEmpty)
    for node in current.targets { actions.append(.send(message, to: node)) }
    sync = current
  }

  /// Removes as many leading elements as fit into one peer message.
  private static func take<Element>(
    from elements: inout ArraySlice<Element>, limit: Int, size: (Element) -> Int
  ) -> [Element] {
    var (count, bytes) = (0, 0)
    for element in elements {
      guard count < limit, bytes < maximumBytes else { break }
      count += 1
      bytes += size(element)
    }
    defer { elements = elements.dropFirst(count) }
    return Array(elements.prefix(count))
  }
}
