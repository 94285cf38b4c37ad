import Broker

/// The consumers of a `QueueModel` and their unacknowledged messages.
struct ModelConsumers {
  typealias Consumer = QueueContents.Consumer

  let isSingleActive: Bool
  /// Whether a consumer of higher priority displaces the single active one.
  var usesPriorities = false
  /// In the order of succession as single active consumer.
  var all: [Consumer] = []
  private(set) var active: ConsumerID?

  var unacked: Int { all.reduce(0) { $0 + $1.unacked.count } }
  var hasSubscribers: Bool { all.contains { !$0.isCancelled } }

  /// In the order of `QueueContents.consumers`.
  var listed: [Consumer] {
    let cancelled = all.filter { $0.isCancelled }.sorted { $0.id < $1.id }
    return all.filter { !$0.isCancelled } + cancelled
  }

  func place(of id: ConsumerID) -> Int? { all.firstIndex { $0.id == id } }

  /// The ids of the consumers of some channels, in order.
  func ids(where isIncluded: (SessionID) -> Bool) -> [ConsumerID] {
    all.map { $0.id }.filter { isIncluded($0.session) }.sorted()
  }

  mutating func setPrefetch(_ prefetch: UInt32, of id: ConsumerID) {
    if let place = place(of: id), !all[place].isCancelled { all[place].prefetch = prefetch }
  }

  mutating func cancel(_ id: ConsumerID) {
    guard let place = place(of: id) else { return }
    all[place].isCancelled = true
    all[place].isSuspended = false
  }

  /// Removes exactly the named deliveries of one consumer.
  mutating func take(_ numbers: ClosedRange<UInt64>, from id: ConsumerID) -> [QueuedMessage] {
    guard let place = place(of: id) else { return [] }
    return all[place].unacked.removeDeliveries(numbers)
  }

  mutating func deliver(_ message: QueuedMessage, toPlace place: Int) -> Delivery {
    let delivery = Delivery(number: all[place].nextDelivery, message: message)
    all[place].nextDelivery += 1
    all[place].unacked.append(delivery)
    return delivery
  }

  /// The place of the consumer that gets the next message. Any consumer with credit and the highest
  /// priority may, so this is `preferred` if that is one of them.
  func recipient(preferring preferred: ConsumerID?) -> Int? {
    var best: Int?
    for place in all.indices where mayReceive(place) {
      let toBeat = best.map { all[$0].priority }
      let priority = all[place].priority
      if toBeat.map({ priority > $0 }) ?? true {
        best = place
      } else if priority == toBeat, all[place].id == preferred {
        best = place
      }
    }
    return best
  }

  /// Forgets cancelled consumers that hold nothing, and fills the role of single active consumer.
  /// An outranked consumer keeps that role until it has settled its messages.
  mutating func update() {
    all.removeAll { $0.isCancelled && $0.unacked.isEmpty }
    guard isSingleActive else { return }
    if let active, let place = place(of: active), isRunning(place) {
      if !isOutranked(place) || !all[place].unacked.isEmpty { return }
    }
    let next = all.indices.first(where: { isRunning($0) && !isOutranked($0) })
    active = next.map { all[$0].id }
  }

  private func isRunning(_ place: Int) -> Bool {
    !all[place].isCancelled && !all[place].isSuspended
  }

  private func isOutranked(_ place: Int) -> Bool {
    guard usesPriorities else { return false }
    return all.indices.contains(where: { isRunning($0) && all[$0].priority > all[place].priority })
  }

  private func mayReceive(_ place: Int) -> Bool {
    guard isRunning(place), all[place].unacked.count < Int(all[place].prefetch) else {
      return false
    }
    return !isSingleActive || (all[place].id == active && !isOutranked(place))
  }
}

extension Array where Element == Delivery {
  /// Removes the deliveries with these numbers from an ascending list, and returns their messages.
  mutating func removeDeliveries(_ numbers: ClosedRange<UInt64>) -> [QueuedMessage] {
    let start = firstIndex { $0.number >= numbers.lowerBound } ?? count
    let end = firstIndex { $0.number > numbers.upperBound } ?? count
    let messages = self[start..<end].map { $0.message }
    removeSubrange(start..<end)
    return messages
  }
}
