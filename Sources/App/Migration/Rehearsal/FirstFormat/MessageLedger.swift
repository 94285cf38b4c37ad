/// Reads a history of format 1: which copies of each message were acked, how often, and in what
/// order.
struct MessageLedger {
  /// One publish.
  struct Message {
    let route: Int
    let sentAt: Int
    var isConfirmed = false
    /// The queues that still owe a copy; `anywhere` stands for any one that has delivered none.
    var missing: [String]
    var handledIn: [String] = []
    var duplicates = 0
    var reordered = 0
    /// The queues that delivered it although its route does not lead there.
    var strays: [String] = []
  }

  private struct Stream: Hashable {
    let route: Int
    let queue: String
  }

  static let anywhere = ""

  private(set) var routes: [RehearsalEvent] = []
  private(set) var messages: [Message] = []
  /// Events that name a message or a route that the history does not have.
  private(set) var unknown = 0
  private var latest: [Stream: Int] = [:]
  private var owed: [String: Int] = [:]

  var outstanding: Int { owed.values.reduce(0, +) }

  mutating func add(_ event: RehearsalEvent) {
    let isKnown = messages.indices.contains(event.message)
    switch event.kind {
    case .route, .routeByName: routes.append(event)
    case .sent where routes.indices.contains(event.route) && event.message == messages.count:
      let queues = routes[event.route].queues
      messages.append(
        Message(
          route: event.route, sentAt: event.time, missing: queues.isEmpty ? [Self.anywhere] : queues
        ))
    case .confirmed where isKnown && !messages[event.message].isConfirmed:
      messages[event.message].isConfirmed = true
      for queue in messages[event.message].missing { owed[queue, default: 0] += 1 }
    case .forked where isKnown: fork(event)
    case .handled where isKnown: handle(event.message, in: event.text)
    case .sent, .confirmed, .forked, .handled: unknown += 1
    case .step, .fault, .note, .problem, .doubt, .drain, .end: break
    }
  }

  private mutating func fork(_ event: RehearsalEvent) {
    let (number, weight) = (event.message, messages[event.message].isConfirmed ? 1 : 0)
    var added = event.queues
    // Once the first copy has a queue too, two acks in that queue count as two copies.
    if !event.text.isEmpty, let index = messages[number].missing.firstIndex(of: Self.anywhere) {
      messages[number].missing.remove(at: index)
      owed[Self.anywhere, default: 0] -= weight
      added.append(event.text)
    }
    messages[number].missing += added
    for queue in added { owed[queue, default: 0] += weight }
  }

  private mutating func handle(_ number: Int, in queue: String) {
    var message = messages[number]
    defer { messages[number] = message }
    let isFirst = !message.handledIn.contains(queue)
    if let index = message.missing.firstIndex(of: queue)
      ?? (isFirst ? message.missing.firstIndex(of: Self.anywhere) : nil)
    {
      let paid = message.missing.remove(at: index)
      if message.isConfirmed { owed[paid, default: 0] -= 1 }
    } else if !isFirst {
      message.duplicates += 1
    } else if !routes[message.route].queues.isEmpty {
      message.strays.append(queue)
    }
    guard isFirst else { return }
    message.handledIn.append(queue)
    let stream = Stream(route: message.route, queue: queue)
    if number < latest[stream] ?? 0 { message.reordered += 1 } else { latest[stream] = number }
  }
}
