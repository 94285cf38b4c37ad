import Checkers
import Environment
import Harness
import Operations
import Scans

/// A stream as plain lists: what was published, and what each reader received.
struct StreamModel {
  struct Entry: Hashable {
    var offset: Int
    var message: MessageID
  }

  struct Reader {
    var isFinal: Bool
    var subscriptions: [[Entry]]
    var entries: [Entry] { subscriptions.flatMap(\.self) }
  }

  static let marker = MessageID(client: ClientID(2), sequence: 0)
  private static let queue = QueueID(0)

  var publishes: [(message: MessageID, outcome: Outcome)] = []
  /// The publishes that timed out and were confirmed afterwards.
  var lateConfirms: [MessageID] = []
  var log: [Entry] = []
  /// Two that follow the load, and one final read for each of the two nodes.
  var readers: [Reader] = []
  var arguments: QueueSettings = [:]

  /// The seconds at which all nodes lose power.
  var powerLosses: [Int] = []
  var resends = false
  /// Whether a node is paused throughout, so that channels may store a publish twice.
  private let isFaulted: Bool

  /// A correct stream. With a seed it has failed publishes, late confirms, duplicates, unused
  /// offsets and readers that resume.
  init(messages: Int, seed: UInt64? = nil) {
    isFaulted = seed != nil
    var draws = SeededGenerator(seed: seed ?? 0, stream: 1)
    func chance(_ odds: Int) -> Bool { seed != nil && draws.index(of: odds) == 0 }
    func append(_ message: MessageID, to log: inout [Entry]) {
      log.append(Entry(offset: (log.last?.offset ?? -1) + (chance(6) ? 2 : 1), message: message))
    }
    for number in 0..<UInt32(messages) {
      let message = MessageID(client: ClientID(number % 2), sequence: number / 2)
      let outcome: Outcome =
        chance(5) ? .info(.timeout) : chance(8) ? .fail(.returned) : .ok(.confirmed)
      publishes.append((message, outcome))
      if outcome.isConfirmed || (outcome == .info(.timeout) && chance(2)) {
        append(message, to: &log)
        if !outcome.isConfirmed, chance(2) { lateConfirms.append(message) }
      }
      if chance(8), !log.isEmpty { append(log[draws.index(of: log.count)].message, to: &log) }
    }
    append(Self.marker, to: &log)
    for isFinal in [false, false, true, true] {
      let all = isFinal ? log : log.dropLast()
      let stop = chance(2) ? draws.index(of: all.count + 1) : all.count
      let resumed = all.dropFirst(chance(2) ? max(0, stop - 2) : stop)
      readers.append(
        Reader(isFinal: isFinal, subscriptions: [Array(all.prefix(stop)), Array(resumed)]))
    }
  }

  var confirmed: [MessageID] {
    publishes.filter { $0.outcome.isConfirmed || lateConfirms.contains($0.message) }.map(\.message)
  }

  mutating func remove(_ offsets: Range<Int>, from chosen: [Int] = [0, 1, 2, 3]) {
    for reader in chosen {
      readers[reader].subscriptions[0].removeAll { offsets.contains($0.offset) }
    }
  }

  mutating func put(_ message: MessageID, at offset: Int, for chosen: [Int] = [0, 1, 2, 3]) {
    for reader in chosen {
      readers[reader].subscriptions[0].replace(
        [log[offset]], with: [Entry(offset: offset, message: message)])
    }
  }

  /// Publishes are one second apart.
  var history: History {
    let clients = (0..<UInt32(7)).map {
      ClientDescription(
        id: ClientID($0), role: $0 < 3 ? .publisher : .consumer, node: NodeID($0 % 2 + 1),
        queue: Self.queue)
    }
    var (events, now, operations) = ([TimedEvent](), Instant.zero, UInt32(0))
    func add(_ event: Event) { events.append(TimedEvent(at: now, event)) }
    func perform(_ action: Action, by client: ClientID, _ outcome: Outcome) {
      let id = OperationID(operations)
      operations += 1
      add(.invoked(Invocation(operation: id, client: client, queue: Self.queue, action: action)))
      var sequence: UInt64 = 0
      if case .publish(let message) = action { sequence = UInt64(message.sequence) + 1 }
      add(.written(Written(operation: id, session: SessionID(client.rawValue), sequence: sequence)))
      add(.completed(id, outcome))
    }
    for client in clients {
      add(
        .sessionOpened(
          SessionOpening(
            session: SessionID(client.id.rawValue), client: client.id, node: client.node)))
    }
    for stage in [FaultStage.began, .proved] where isFaulted {
      add(
        .fault(
          FaultEvent(fault: FaultID(0), name: "pause", stage: stage, nodes: [NodeID(2)], detail: "")
        ))
    }
    for (message, outcome) in publishes {
      perform(.publish(message), by: message.client, outcome)
      now = now + .seconds(1)

      for second in powerLosses where now == .zero + .seconds(second) {
        add(
          .fault(
            FaultEvent(
              fault: FaultID(UInt32(second)), name: "power-loss", stage: .proved,
              nodes: [NodeID(1), NodeID(2)], detail: "")))
      }
    }
    for message in lateConfirms {
      let (session, sequence) = (SessionID(message.client.rawValue), UInt64(message.sequence) + 1)
      add(
        .answered(
          ConfirmAnswer(session: session, sequence: sequence, multiple: false, positive: true)))
    }
    for (client, reader) in zip(UInt32(3)..., readers) {
      if client == 5 {
        add(.phase(.drain))
        perform(.publish(Self.marker), by: Self.marker.client, .ok(.confirmed))
      }
      for subscription in reader.subscriptions {
        perform(.consume(prefetch: 0), by: ClientID(client), .ok(.accepted))
        for entry in subscription {
          var receipt = Receipt(
            session: SessionID(client), tag: UInt64(events.count), message: entry.message,
            redelivered: false)
          receipt.offset = entry.offset
          add(.delivered(Delivery(queue: Self.queue, receipt: receipt)))
        }
      }
    }
    add(.phase(.done))
    let header = HistoryHeader(
      name: "model", seed: 0, system: "model", originUnixNanoseconds: 0,
      nodes: [NodeID(1), NodeID(2)], queues: [plan.description], clients: clients)
    return History(header: header, events: events)
  }

  private var plan: QueuePlan {
    var plan = QueuePlan(
      id: Self.queue, name: "log", kind: .stream,
      mirroring: Mirroring(replicas: 0, syncMode: .manual, promoteOnFailure: .always), groupSize: 0,
      required: [])
    plan.options.arguments = arguments
    return plan
  }

  /// A message counts as 1,000 bytes.
  func check(by checkers: [any CheckerIdentity.Type] = [StreamChecker.self]) -> SuiteReport {
    var criteria = Criteria(minimumConfirmed: 0, unavailabilityBound: .seconds(60))
    criteria.allowances = [QueueAllowance(queue: Self.queue)]
    criteria.allowances[0].retention = StreamRetention(plan, largestBody: 488)
    criteria.allowances[0].resendsUnconfirmed = resends
    return CheckerSuite.check(history, criteria: criteria, checkers: checkers)
  }

  /// The violated guarantees of a stream without retention, by comparing all pairs.
  var bruteForce: Set<Guarantee> {
    let all = readers.flatMap(\.entries)
    let possible =
      publishes.filter { $0.outcome != .fail(.returned) }.map(\.message) + [Self.marker]
    func first(_ message: MessageID) -> Int? {
      all.filter { $0.message == message }.map(\.offset).min()
    }
    var found: Set<Guarantee> = []
    if !all.allSatisfy({ possible.contains($0.message) }) { found.insert(.integrity) }
    for one in all where all.contains(where: { $0.offset == one.offset && $0 != one }) {
      found.insert(.stableOffsets)
    }
    let logs = readers.map { $0.entries.map(\.message) }.filter { $0.contains(Self.marker) }
    let kept = confirmed.filter { message in logs.allSatisfy { $0.contains(message) } }
    if kept != confirmed { found.insert(.atLeastOnce) }
    for one in kept {
      for later in kept where later.client == one.client && later > one {
        if first(later) ?? .max < first(one) ?? -1 { found.insert(.channelOrder) }
      }
    }
    for reader in readers {

      var seen = [-1]
      for subscription in reader.subscriptions {
        let offsets = subscription.map(\.offset)
        for (from, to) in zip([seen.max() ?? -1] + offsets, offsets)
        where all.contains(where: { from < $0.offset && $0.offset < to }) {
          found.insert(.noSkips)
        }
        seen += offsets
      }
    }
    return found
  }
}
