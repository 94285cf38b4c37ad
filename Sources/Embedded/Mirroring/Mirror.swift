/// A replica that applies the master's instructions.
struct Mirror: Sendable {
  var store: MessageStore
  /// The applied instructions that another mirror may still lack.
  private(set) var log: MulticastSegment
  /// How many of the master's messages it lacks. Their removal synchronises it naturally.
  private(set) var missing: Int
  /// The version of the view in which it joined its master.
  var joined: UInt64
  /// Whether the master has been told that it is synchronised.
  var hasReported: Bool
  private var isSyncing = false

  init(store: MessageStore, position: UInt64, missing: Int, joined: UInt64) {
    self.store = store
    log = MulticastSegment(start: position)
    self.missing = missing
    self.joined = joined
    hasReported = missing == 0
  }

  /// Applies the instructions that are new; false if the segment leaves a gap.
  mutating func apply(
    _ segment: MulticastSegment, _ channels: inout ChannelBuffers,
    into actions: inout [MirrorAction]
  ) -> Bool {
    guard segment.start <= log.end else { return false }
    for instruction in segment.instructions.dropFirst(Int(clamping: log.end - segment.start)) {
      log.instructions.append(instruction)
      switch instruction {
      case .publish(let id, let message):
        insert(message, into: &actions)
        channels.match(id, message, into: &actions)
      case .reject(let id): channels.match(id, nil, into: &actions)
      case .remove(let numbers):
        let removed = store.remove(numbers)
        missing = max(0, missing - (numbers.count - removed.count))
        if removed.hasPersistent { actions.append(.erase(numbers)) }
      case .retain(let ranges): retain(ranges, into: &actions)
      case .closeChannel(let channel, let node): channels.close(channel, on: node)
      }
    }
    return true
  }

  /// Forgets the instructions that all mirrors have.
  mutating func trimLog(before stable: UInt64) {
    let start = min(stable, log.end)
    guard start > log.start else { return }
    log.instructions.removeFirst(Int(start - log.start))
    log.start = start
  }

  /// Stores a batch of a synchronisation, which begins with a purge.
  mutating func receive(
    batch: [MirroredMessage], isLast: Bool, purges: Bool, into actions: inout [MirrorAction]
  ) {
    guard isSyncing || missing > 0 else { return }
    if !isSyncing, purges { purge(into: &actions) }
    for message in batch { insert(message, into: &actions) }
    missing = isLast ? 0 : max(1, missing - batch.count)
    isSyncing = !isLast
  }

  /// An interrupted synchronisation leaves the mirror empty.
  mutating func abortSync(into actions: inout [MirrorAction]) {
    if isSyncing { purge(into: &actions) }
    isSyncing = false
  }

  private mutating func insert(_ message: MirroredMessage, into actions: inout [MirrorAction]) {
    store.insert(message)
    if message.isPersistent { actions.append(.write(message)) }
  }

  private mutating func purge(into actions: inout [MirrorAction]) {
    missing += store.count
    actions.append(.erase(0...UInt64.max))
    actions.append(.event(.discarded(.sync, store.removeAll())))
  }

  private mutating func retain(
    _ ranges: [ClosedRange<UInt64>], into actions: inout [MirrorAction]
  ) {
    let extra = store.messages(outside: ranges)
    var numbers: [ClosedRange<UInt64>] = []
    for message in extra { numbers.appendNumber(message.number) }
    for range in numbers {
      if store.remove(range).hasPersistent { actions.append(.erase(range)) }
    }
    if !extra.isEmpty { actions.append(.event(.discarded(.unknownToMaster, extra))) }
    missing = ranges.reduce(0) { $0 + $1.count } - store.count
  }
}
