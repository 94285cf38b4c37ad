import Broker
import Environment

/// The same queue as plainly as it can be said: everything is looked for anew each time, in arrays.
struct ReferenceQueue {
  struct Consumer {
    var id: ConsumerID
    var prefetch: Int
    var priority: Int32
    var isCancelled = false
    var isAway = false
    var held: [Delivery] = []
    var delivered: UInt64 = 0
    /// Since when it waits to be served; nil while it can take nothing.
    var waitingSince: Int?
    var rank = 0
  }

  struct Session {
    var id: SessionID
    var publishes: UInt64 = 0
    var consumers: UInt32 = 0
  }

  let settings: QuorumSettings
  var limits: QueueLimits
  var now = Instant.zero
  var lastUse = Instant.zero
  var returned: [QueuedMessage] = []
  var arrived: [QueuedMessage] = []
  var accepted: UInt64 = 0
  var sessions: [Session] = []
  var consumers: [Consumer] = []
  var active: ConsumerID?
  var isRefusing = false
  var letters: [Delivery] = []
  var letterCount: UInt64 = 0
  var sentLetters: UInt64 = 0
  var steps = 0
  var effects: [QueueEffect] = []

  init(settings: QuorumSettings, limits: QueueLimits) {
    self.settings = settings
    self.limits = limits
  }

  var waiting: [QueuedMessage] { returned + arrived }

  mutating func takeFirst() -> QueuedMessage {
    returned.isEmpty ? arrived.removeFirst() : returned.removeFirst()
  }

  func session(_ id: SessionID) -> Int? { sessions.firstIndex { $0.id == id } }
  func consumer(_ id: ConsumerID) -> Int? { consumers.firstIndex { $0.id == id } }

  mutating func tick() -> Int {
    steps += 1
    return steps
  }

  mutating func apply(_ command: QuorumCommand, at time: Instant) -> [QueueEffect] {
    effects = []
    if now == .zero { lastUse = time }
    now = max(now, time)
    perform(command)
    sessions.sort { $0.id < $1.id }
    updateWaiting()
    while true {
      expire()
      let next = consumers.indices.filter { consumers[$0].waitingSince != nil }.min {
        (-Int(consumers[$0].priority), consumers[$0].waitingSince ?? 0)
          < (-Int(consumers[$1].priority), consumers[$1].waitingSince ?? 0)
      }
      guard let next, !waiting.isEmpty else { break }
      let delivery = hand(takeFirst(), to: next)
      effects.append(.deliver(consumers[next].id, delivery))
      consumers[next].waitingSince = nil
      updateWaiting()
    }
    limit()
    return effects
  }

  mutating func hand(_ message: QueuedMessage, to index: Int) -> Delivery {
    consumers[index].delivered += 1
    let delivery = Delivery(number: consumers[index].delivered, message: message)
    consumers[index].held.append(delivery)
    return delivery
  }

  mutating func updateWaiting() {
    consumers.removeAll { $0.isCancelled && $0.held.isEmpty }
    consumers.sort { $0.id < $1.id }
    for index in consumers.indices {
      let one = consumers[index]
      let canTake =
        !one.isCancelled && !one.isAway && one.held.count < one.prefetch
        && (!settings.hasSingleActiveConsumer || active == one.id)
      if !canTake { consumers[index].waitingSince = nil }
      if canTake, one.waitingSince == nil { consumers[index].waitingSince = tick() }
    }
  }

  mutating func chooseActive() {
    guard settings.hasSingleActiveConsumer else { return }
    let fit = consumers.filter { !$0.isCancelled && !$0.isAway }
    if fit.contains(where: { $0.id == active }) { return }
    active = fit.min { $0.rank < $1.rank }?.id
    if let active { effects.append(.activated(active)) }
  }

  mutating func expire() {
    while let first = waiting.first, first.expiry < now { drop(takeFirst(), .expired) }
  }

  mutating func limit() {
    func size() -> (Int, Int) {
      let all = waiting + letters.map(\.message)
      return (all.count, all.reduce(0) { $0 + $1.payload.count })
    }
    func isOver(_ tenths: Int) -> Bool {
      let (count, bytes) = size()
      return count * 10 > (limits.maxLength ?? 1 << 40) * tenths
        || bytes * 10 > (limits.maxBytes ?? 1 << 40) * tenths
    }
    if limits.overflow == .dropHead {
      while isOver(10), !waiting.isEmpty { drop(takeFirst(), .maxLength) }
    }
    let refuses = limits.overflow == .rejectPublish && isOver(isRefusing ? 8 : 10)
    if refuses != isRefusing {
      for session in sessions { effects.append(.acceptPublishes(session.id, !refuses)) }
    }
    isRefusing = refuses
  }

  mutating func drop(_ message: QueuedMessage, _ reason: DropReason) {
    var message = message
    message.dropReason = reason
    effects.append(.dropped(number: message.number, reason))
    switch (limits.deadLettering, limits.overflow) {
    case (.none, _): break
    case (.atMostOnce, _), (.atLeastOnce, .dropHead): effects.append(.deadLetter(message))
    case (.atLeastOnce, .rejectPublish):
      letterCount += 1
      letters.append(Delivery(number: letterCount, message: message))
      sendLetters()
    }
  }

  mutating func sendLetters() {
    while letters.count(where: { $0.number <= sentLetters }) < 32,
      let next = letters.first(where: { $0.number > sentLetters })
    {
      effects.append(.forward(next))
      sentLetters = next.number
    }
  }
}
