import Operations

/// What one session received from one queue, either pushed or by gets; instants in nanoseconds.
struct Consumer {
  /// A chance for the queue to take messages back from a consumer.
  struct Release {
    enum Kind {
      /// The session ends, and receives nothing afterwards.
      case close
      /// The session stays open.
      case interruption
      /// Only deliveries that nobody saw go back.
      case inFlight
    }

    var kind: Kind
    var session: Int32
    /// The earliest instant at which messages go back.
    var from: Int64
    /// The latest instant at which the queue delivers one of them.
    var to: Int64
    var capacity: Int
    /// How often it can happen.
    var count = 1
    /// It takes back no delivery that arrived earlier.
    var receivedFrom = Int64.min
    /// The earliest instant of a delivery that nobody saw; `.max` if there can be none.
    var unseenFrom = Int64.max
    /// A message that was confirmed before this would have arrived ahead of one that was seen.
    var horizon = Int64.min
  }

  /// -1 for requests that name no session.
  let session: Int32
  let isPushed: Bool
  /// In the order of their arrival.
  var deliveries: [Int32] = []
  /// Its consumes and cancels, or its gets without an answer.
  var requests: [RequestRecord] = []
  /// The indexes of the empty answers that it got.
  var empties: [Int32] = []

  var hasNoLimit: Bool {
    isPushed && (requests.isEmpty || requests.contains { $0.kind == .consume && $0.prefetch == 0 })
  }
}

/// The consumers of every queue of a record.
struct ConsumerIndex {
  private struct Key: Hashable {
    var queue: Int
    var session: Int32
    var isPushed: Bool
  }

  /// By queue.
  private(set) var consumers: [[Consumer]]
  private var places: [Key: Int] = [:]

  init(_ record: HistoryRecord) {
    consumers = record.queues.map { _ in [] }
    var latest = [(key: Key, place: Int)?](repeating: nil, count: record.sessions.count)
    for (number, delivery) in record.holds.enumerated() {
      guard delivery.message >= 0 else { continue }
      let queue = Int(delivery.queue)
      let key = Key(queue: queue, session: delivery.session, isPushed: delivery.isPushed)
      var found = latest[Int(key.session)] ?? (key, add(key))
      if found.key != key { found = (key, add(key)) }
      latest[Int(key.session)] = found
      consumers[queue][found.place].deliveries.append(Int32(number))
    }
    for (queue, recorded) in record.queues.enumerated() {
      for request in recorded.requests.map({ record.requests[Int($0)] }) {
        let isPushed = !request.isDequeue
        let place = add(Key(queue: queue, session: request.session, isPushed: isPushed))
        consumers[queue][place].requests.append(request)
      }
      for (number, empty) in recorded.empties.map({ record.requests[Int($0)] }).enumerated() {
        guard let place = places[Key(queue: queue, session: empty.session, isPushed: false)] else {
          continue
        }
        consumers[queue][place].empties.append(Int32(number))
      }
    }
  }

  /// The index of a delivery's consumer among those of its queue.
  func place(of delivery: Hold, in queue: Int) -> Int {
    guard
      let place = places[Key(queue: queue, session: delivery.session, isPushed: delivery.isPushed)]
    else {
      preconditionFailure("every delivery has a consumer")
    }
    return place
  }

  private mutating func add(_ key: Key) -> Int {
    if let place = places[key] { return place }
    places[key] = consumers[key.queue].count
    consumers[key.queue].append(Consumer(session: key.session, isPushed: key.isPushed))
    return consumers[key.queue].count - 1
  }
}
