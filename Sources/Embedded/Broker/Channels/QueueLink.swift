import Environment
import Mirroring

/// What one channel has to do with one queue, which may live anywhere.
///
/// Orders are numbered, and kept until the queue says that they are done. When a quorum queue has
/// another leader, all that are left are sent again, in their order: what was done already has no
/// effect a second time.
struct QueueLink: Sendable {
  /// What a channel waits for.
  enum Purpose: Sendable {
    case nothing
    case open
    /// The end of the session, after which the queue knows nothing of it.
    case close
    /// A publish by the channel's number, if its client waits for that.
    case publish(UInt64?)
    case consume(Question, consumer: UInt32)
    case cancel(Question, consumer: UInt32)
    case get(Question, getter: UInt32, noAck: Bool)
    case purge(Question)
  }

  struct Order: Sendable {
    var number: UInt64
    var bytes: [UInt8]
    var purpose: Purpose
    var since: Instant
  }

  struct Consumer: Sendable {
    /// Its number on the link, and that on the channel.
    var number: UInt32
    var consumer: UInt32
    var noAck: Bool
    /// The last message that came.
    var last: UInt64 = 0
    /// Whether it waits for what got lost on the way.
    var isRecalling = false
    /// Its settings, for the next master of a mirrored queue.
    var prefetch: UInt32 = 0
    var priority: Int32 = 0
    var isExclusive = false
    var cancelsOnFailover = false
    /// Whether it was attached to a new master without its client's knowledge.
    var isReattached = false
  }

  /// How many orders are under way at one time; the rest waits here.
  static let window = 1_024

  let queue: UInt32
  /// The node of a classic queue or of its last known master; nil for a quorum queue.
  var home: UInt32?
  /// The replicas that publishes wait for; nil unless the queue is or has been mirrored.
  var confirms: ConfirmTracker?
  private(set) var lastNumber: UInt64 = 0
  private(set) var lastPublish: UInt64 = 0
  private(set) var lastConsumer: UInt32 = 0
  private var orders = NumberedDeque<Order>()
  private(set) var sentUpTo: UInt64 = 0
  private var inFlight = 0
  /// How many bytes all orders have that wait.
  private(set) var bytes = 0
  var consumers: [Consumer] = []
  /// Whether the queue ever heard of the session.
  var isOpen = false
  /// Whether the queue is too long for publishes.
  var isRefusing = false
  /// Whether the queue could not take something, and all will be sent again after a while.
  var isStalled = false

  /// The way to a quorum queue, or with a `home` to a plain queue. Numbers go on after those of the
  /// session's earlier ways to plain queues: what a client or a queue still says of one must not be
  /// taken for this one's.
  init(queue: UInt32, home: UInt32? = nil, after past: PastLinks = PastLinks()) {
    self.queue = queue
    self.home = home
    lastNumber = past.lastNumber
    lastConsumer = past.lastConsumer
    sentUpTo = lastNumber
  }

  var queueType: QueueType { home == nil ? .quorum : .classic }

  /// Whether nothing waits for the queue.
  var isIdle: Bool { orders.count == 0 }

  /// Whether the last order is the close of the session, and is not done yet.
  var isClosing: Bool {
    guard let last = orders[lastNumber], case .close = last.purpose else { return false }
    return true
  }

  mutating func nextPublish() -> UInt64 {
    lastPublish += 1
    return lastPublish
  }

  mutating func nextConsumer() -> UInt32 {
    lastConsumer += 1
    return lastConsumer
  }

  /// Keeps an order, which `bytes` makes for its number.
  mutating func append(_ purpose: Purpose, at now: Instant, _ bytes: (UInt64) -> [UInt8]) {
    lastNumber += 1
    let order = Order(number: lastNumber, bytes: bytes(lastNumber), purpose: purpose, since: now)
    self.bytes += order.bytes.count
    orders.put(order, at: lastNumber)
  }

  /// The next order to send, if there is one and it may go.
  mutating func next() -> [UInt8]? {
    guard !isStalled, inFlight < Self.window else { return nil }
    while sentUpTo < lastNumber {
      if let order = orders[sentUpTo + 1] {
        // What would have to be sent again after the end would come from nobody.
        if case .close = order.purpose, orders.count > 1 { return nil }
        inFlight += 1
        sentUpTo += 1
        return order.bytes
      }
      sentUpTo += 1
    }
    return nil
  }

  /// Lets all orders be sent again.
  mutating func restart() {
    sentUpTo = orders.elements().first { _ in true }.map { $0.number - 1 } ?? lastNumber
    inFlight = 0
    isStalled = false
  }

  /// Forgets orders, and gives back what they were for.
  mutating func finish(_ numbers: ClosedRange<UInt64>) -> [Purpose] {
    var purposes: [Purpose] = []
    var done = 0
    var size = 0
    let sentUpTo = sentUpTo
    orders.remove(numbers) { order in
      purposes.append(order.purpose)
      size += order.bytes.count
      if order.number <= sentUpTo { done += 1 }
    }
    inFlight = max(0, inFlight - done)
    bytes -= size
    return purposes
  }

  /// Finishes the first order for whose purpose `match` has a result, and returns that result.
  mutating func finishFirst<Match>(_ match: (Purpose) -> Match?) -> Match? {
    guard let order = first(where: { match($0.purpose) != nil }) else { return nil }
    _ = finish(order.number...order.number)
    return match(order.purpose)
  }

  /// Forgets what was published.
  mutating func forgetPublishes() {
    for order in all {
      if case .publish = order.purpose { _ = finish(order.number...order.number) }
    }
  }

  /// Forgets all orders but the end of the session: the queue knows nothing of it any more.
  mutating func forgetAll() {
    for order in all {
      if case .close = order.purpose { continue }
      _ = finish(order.number...order.number)
    }
  }

  /// Starts to track confirms when the queue becomes mirrored. Those in flight wait for its home.
  mutating func trackConfirms() {
    guard confirms == nil else { return }
    var tracker = ConfirmTracker(route: MirrorRoute(master: home))
    for order in all where order.number <= sentUpTo {
      if case .publish = order.purpose { tracker.track(order.number, isReplicated: false) }
    }
    confirms = tracker
  }

  /// The waiting orders among `numbers` that are not publishes.
  func requests(in numbers: ClosedRange<UInt64>) -> [UInt64] {
    var requests: [UInt64] = []
    for (number, order) in orders.elements(from: numbers.lowerBound) {
      guard number <= numbers.upperBound else { break }
      if case .publish = order.purpose { continue }
      requests.append(number)
    }
    return requests
  }

  /// Forgets all orders but publishes, and returns what they were for.
  mutating func takeRequests() -> [Purpose] {
    var purposes: [Purpose] = []
    for number in requests(in: 0...UInt64.max) { purposes += finish(number...number) }
    return purposes
  }

  func encodedOrder(_ number: UInt64) -> [UInt8]? { orders[number]?.bytes }

  /// The first order that is meant, if it waits.
  func first(where isMeant: (Order) -> Bool) -> Order? {
    for (_, order) in orders.elements() where isMeant(order) { return order }
    return nil
  }

  /// All that waits.
  var all: [Order] { orders.elements().map(\.element) }
}

/// How far the numbers of a session's ways to plain queues have come that are no longer there.
struct PastLinks: Sendable {
  private(set) var lastNumber: UInt64 = 0
  private(set) var lastConsumer: UInt32 = 0

  /// Notes that a way has ended.
  mutating func note(_ link: QueueLink) {
    guard link.home != nil else { return }
    lastNumber = max(lastNumber, link.lastNumber)
    lastConsumer = max(lastConsumer, link.lastConsumer)
  }
}
