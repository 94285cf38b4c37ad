import Broker
import Environment

/// The specification that classic and quorum queues have in common. It shares only value types
/// with the broker's queues, so that a bug that is the same on all replicas still shows.
///
/// It is deterministic but for the choice among equally eligible consumers, where it follows the
/// queue that it checks. It does not specify when `x-expires` is due. Channels are left to the
/// checkers.
struct QueueModel {
  private(set) var now = Instant(nanoseconds: .min)
  var limits: QueueLimits
  var nextNumber: UInt64 = 1
  var backlog = ModelBacklog()
  var consumers: ModelConsumers
  /// Dead letters that stay in the queue until their targets confirm them.
  var deadLetters = ModelDeadLetters()
  /// Whether dead-lettering can be at least once.
  private let retainsDeadLetters: Bool
  /// The effects that the current command must have.
  var expected: [QueueEffect] = []
  /// The journaled messages that the current command has removed.
  private(set) var erased: [UInt64] = []

  init(limits: QueueLimits, isSingleActive: Bool, retainsDeadLetters: Bool) {
    self.limits = limits
    self.retainsDeadLetters = retainsDeadLetters
    consumers = ModelConsumers(isSingleActive: isSingleActive)
  }

  var contents: QueueContents {
    var contents = QueueContents(limits: limits)
    contents.nextNumber = nextNumber
    contents.ready = backlog.all
    contents.consumers = consumers.listed
    contents.active = consumers.active
    contents.deadLetters = deadLetters.all
    return contents
  }

  /// What counts towards the length limits.
  var length: (count: Int, bytes: Int) {
    let bytes = backlog.size.bytes(under: limits) + deadLetters.size.bytes(under: limits)
    return (backlog.count + deadLetters.all.count, bytes)
  }

  var isAtLeastOnce: Bool {
    retainsDeadLetters && limits.deadLettering == .atLeastOnce && limits.overflow == .rejectPublish
  }

  func exceedsLimits(_ length: (count: Int, bytes: Int)) -> Bool {
    length.count > (limits.maxLength ?? Int.max) || length.bytes > (limits.maxBytes ?? Int.max)
  }

  mutating func beginCommand(at time: Instant) {
    now = max(now, time)
    expected.removeAll(keepingCapacity: true)
    erased.removeAll(keepingCapacity: true)
  }

  /// The next message. The shorter of its own and the queue's TTL applies.
  func message(_ payload: [UInt8], timeToLive: Duration?) -> QueuedMessage {
    var expiry = Instant.never
    if let timeToLive { expiry = min(expiry, now + timeToLive) }
    if let common = limits.timeToLive { expiry = min(expiry, now + common) }
    return QueuedMessage(payload: payload, number: nextNumber, expiry: expiry)
  }

  mutating func enqueue(_ message: QueuedMessage) {
    backlog.insert(message, at: .tail)
    nextNumber += 1
  }

  mutating func subscribe(_ id: ConsumerID, prefetch: UInt32, priority: Int32) {
    consumers.all.append(QueueContents.Consumer(id: id, priority: priority, prefetch: prefetch))
  }

  /// A `basic.get` acts as a consumer that is cancelled after one message.
  mutating func get(for id: ConsumerID) {
    guard let message = backlog.popFirst() else {
      return expected.append(.got(id, nil, remaining: 0))
    }
    subscribe(id, prefetch: 1, priority: 0)
    let place = consumers.all.count - 1
    consumers.all[place].isCancelled = true
    let delivery = consumers.deliver(message, toPlace: place)
    expected.append(.got(id, delivery, remaining: backlog.count))
  }

  mutating func acknowledge(_ numbers: ClosedRange<UInt64>, of id: ConsumerID) {
    for message in consumers.take(numbers, from: id) { erase(message) }
  }

  mutating func reject(_ numbers: ClosedRange<UInt64>, of id: ConsumerID) {
    for message in consumers.take(numbers, from: id) { drop(message, .rejected) }
  }

  mutating func cancel(_ id: ConsumerID) {
    consumers.cancel(id)
    expected.append(.cancelled(id))
  }

  mutating func purge(for session: SessionID) {
    expected.append(.purged(session, count: backlog.count))
    while let message = backlog.popFirst() { erase(message) }
  }

  mutating func drop(_ message: QueuedMessage, _ reason: DropReason) {
    erase(message)
    expected.append(.dropped(number: message.number, reason))
    var letter = message
    letter.dropReason = reason
    if isAtLeastOnce {
      deadLetters.append(letter)
      expected += deadLetters.forward()
    } else if limits.deadLettering != .none {
      expected.append(.deadLetter(letter))
    }
  }

  /// Messages expire only at the head.
  mutating func expire() {
    while let first = backlog.first, first.expiry < now {
      _ = backlog.popFirst()
      drop(first, .expired)
    }
  }

  /// Delivers until no message is ready or no consumer has credit, then applies `drop-head`.
  mutating func endCommand(observed: [QueueEffect]) {
    consumers.update()
    var recipients: [ConsumerID] = []
    for case .deliver(let id, _) in observed.reversed() { recipients.append(id) }
    expire()
    while backlog.count > 0, let place = consumers.recipient(preferring: recipients.popLast()),
      let message = backlog.popFirst()
    {
      let delivery = consumers.deliver(message, toPlace: place)
      expected.append(.deliver(consumers.all[place].id, delivery))
      expire()
    }
    while limits.overflow == .dropHead, exceedsLimits(length), let message = backlog.popFirst() {
      drop(message, .maxLength)
    }
  }

  private mutating func erase(_ message: QueuedMessage) {
    if message.isRecorded { erased.append(message.number) }
  }
}

/// The at-least-once dead letters of a quorum queue, of which at most 32 are in flight.
struct ModelDeadLetters {
  private static let window = 32

  /// Oldest first; the first `inFlight` were forwarded.
  private(set) var all: [Delivery] = []
  private(set) var size = ModelSize()
  private var inFlight = 0
  private var nextNumber: UInt64 = 1

  mutating func append(_ letter: QueuedMessage) {
    all.append(Delivery(number: nextNumber, message: letter))
    nextNumber += 1
    size.add(letter)
  }

  mutating func forward() -> [QueueEffect] {
    let end = min(all.count, Self.window)
    let effects = all[inFlight..<end].map { QueueEffect.forward($0) }
    inFlight = end
    return effects
  }

  /// Only letters in flight can be confirmed.
  mutating func confirm(_ numbers: ClosedRange<UInt64>) {
    guard inFlight > 0, numbers.lowerBound <= all[inFlight - 1].number else { return }
    let last = min(numbers.upperBound, all[inFlight - 1].number)
    for letter in all.removeDeliveries(numbers.lowerBound...last) {
      size.add(letter, times: -1)
      inFlight -= 1
    }
  }

  /// Removes and returns the letters that were not forwarded yet.
  mutating func takeWaiting() -> [QueuedMessage] {
    let letters = all[inFlight...].map { $0.message }
    all.removeLast(letters.count)
    for letter in letters { size.add(letter, times: -1) }
    return letters
  }
}
