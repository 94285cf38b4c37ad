import Environment
package import Operations

/// Collects what a history says of one queue and makes a Jepsen history of it.
///
///     var export = JepsenExport(queue: queue, of: header)
///     for event in events { export.observe(event) }
///     let bytes = try export.finish().bytes
///
/// - A publish is an `:enqueue`; its value is a number from which the message can be told: sequence
///   × publishers of the queue + place of the publisher among them. It is `:ok` once its
///   confirm has arrived, even after its timeout.
/// - A get or take is a `:dequeue`, and so is every message that was pushed: it is invoked at the
///   instant from which the broker can have sent it, and `:ok` when it was received.
/// - A drain is a `:drain` without values, and so is a proof of emptiness, by a process of its own,
///   but not that of a history that was imported.
/// - Faults are what the nemesis did.
///
/// A session is a process, and as many as it has operations open at a time; an operation in doubt
/// retires its process. The first line is an `ExportMark`: it says what of the history, that might
/// excuse somebody, is not in the copy.
package struct JepsenExport: Sendable {
  private let queue: QueueID
  private var sending = JepsenSending()
  private let publishers: [ClientID]
  /// What is known of a history that was imported; what nobody knows is not exported.
  private let knowledge: ImportedKnowledge?
  private var pairs: [JepsenPair] = []
  /// By operation: the place of its pair.
  private var open: [OperationID: Int] = [:]
  private var faults: [(at: Int64, operation: JepsenOperation)] = []
  private var gaps: Set<ImportedKnowledge.Gap>
  /// How many sessions of each client were lost.
  private var losses: [ClientID: Int] = [:]
  /// The sessions that received anything of the queue, and the gets that are open.
  private var receivers: Set<SessionID> = []
  private var gets: Set<OperationID> = []
  private var confirms = JepsenConfirms()

  /// An export of one queue. `mayDrop` says that confirmed messages may be missing from it.
  package init(
    queue: QueueID, of header: HistoryHeader, mayDrop: Bool = false, lacksEvidence: Bool = false
  ) {
    self.queue = queue
    publishers = header.clients.filter { $0.role == .publisher && $0.queue == queue }.map(\.id)
    knowledge = ImportedKnowledge(header)
    gaps = knowledge?.gaps ?? [.phases]
    if mayDrop { gaps.insert(.drops) }
    if lacksEvidence { gaps.insert(.evidence) }
    if header.queues.contains(where: {
      $0.id == queue && ($0.isChurnTemplate || $0.isRoutingTemplate)
    }) {
      gaps.insert(.sideQueues)
    }
    let hasTarget = header.queues.contains { $0.id == queue && $0.deadLetters != nil }
    if hasTarget || header.queues.contains(where: { $0.deadLetters == queue }) {
      gaps.insert(.deadLetters)
    }
  }

  /// Takes the next event.
  package mutating func observe(_ event: TimedEvent) {
    let at = event.at.nanoseconds
    switch event.event {
    case .invoked(let invocation):
      sending.observe(invocation, at: at)
      if invocation.queue == queue { begin(invocation, at: at) }
    case .written(let written):
      sending.observe(written)
      confirms.observe(written)
      if let place = open[written.operation] { pairs[place].lane = .session(written.session) }
    case .completed(let operation, let outcome):
      noteEnd(operation, outcome)
      let outcome = confirms.complete(operation, outcome)
      if let place = open.removeValue(forKey: operation) { end(place, outcome, at: at) }
    case .delivered(let delivery) where delivery.queue == queue:
      let from = sending.begin(of: delivery.receipt, at: at)
      // A message that was pushed may go back at any time, and nothing in the copy tells.
      gaps.insert(.returns)
      let lane = JepsenLane.session(delivery.receipt.session)
      var pair = JepsenPair(lane: lane, function: .dequeue, value: .none, from: from)
      pair.receive(
        value(of: delivery.receipt.message), redelivered: flag(of: delivery.receipt), at: at)
      pairs.append(pair)
    case .settled(let settlement):
      sending.observe(settlement, at: at)
      if !settlement.kind.isFinal, receivers.contains(settlement.session) { gaps.insert(.returns) }
    case .sessionLost(let session, _):
      if receivers.contains(session) { gaps.insert(.returns) }
      if let client = sending.client(of: session) { losses[client, default: 0] += 1 }
    case .sessionOpened(let opening): sending.observe(opening, at: at)
    case .fault(let fault): faults.append((at, fault.operation(at: at)))
    // What an imported history proves so, its own operations show.
    case .broker(let event)
    where event.kind == .drained && event.queue == queue && provesItself:
      var pair = JepsenPair(lane: .harness, function: .drain, value: .none, from: at)
      pair.end(.ok, value: .list([]), at: at)
      pairs.append(pair)
    case .answered(let answer):
      for place in confirms.confirmed(by: answer) { pairs[place].end(.ok, at: at) }
    case .returned(_, let message): confirms.noteReturn(of: message)
    case .delivered, .broker, .watched, .phase: break
    }
  }

  /// Whether the history has proofs that are no operations of its clients.
  private var provesItself: Bool { knowledge?.gaps.contains(.observations) ?? true }

  private mutating func noteEnd(_ operation: OperationID, _ outcome: Outcome) {
    let isGet = gets.remove(operation) != nil
    switch outcome {
    // A get in doubt may have given its message back.
    case .info where isGet: gaps.insert(.returns)
    case .ok(.message(let receipt)) where isGet: receivers.insert(receipt.session)
    default: break
    }
  }

  /// The Jepsen history of everything that was observed.
  package func finish() throws(JepsenError) -> JepsenHistory {
    var gaps = gets.isEmpty ? gaps : gaps.union([.returns])
    // Proofs look like operations of clients and are none: where nobody else asks, nobody does.
    let asking = pairs.filter { $0.function != .enqueue }
    if !asking.isEmpty, asking.allSatisfy({ $0.lane == .harness }) { gaps.insert(.returns) }
    var schedule = JepsenSchedule(pairs: pairs, faults: faults)
    var operations = schedule.run()
    // Missing flags and times are seen without it.
    if !gaps.subtracting([.flags, .times]).isEmpty {
      let mark = ExportMark(provers: schedule.provers, gaps: gaps)
      operations.insert(mark.operation(at: operations.first?.time), at: 0)
    }
    if knowledge?.knowsTimes == false {
      for place in operations.indices { operations[place].time = nil }
    }
    return try JepsenHistory(operations)
  }

  private mutating func begin(_ invocation: Invocation, at: Int64) {
    let function: JepsenFunction
    var value = JepsenValue.none
    switch invocation.action {
    case .publish(let message):
      (function, value) = (.enqueue, self.value(of: message))
      confirms.publish(message, as: invocation.operation, at: pairs.count)
    case .get:
      function = .dequeue
      gets.insert(invocation.operation)
    case .take: function = .dequeue
    case .drain: function = .drain
    case .consume, .cancel:
      // Whatever it is given may go back, received or not.
      gaps.insert(.returns)
      return
    }
    open[invocation.operation] = pairs.count
    pairs.append(
      JepsenPair(lane: lane(of: invocation), function: function, value: value, from: at))
  }

  private mutating func end(_ place: Int, _ outcome: Outcome, at: Int64) {
    switch outcome {
    case .ok(.message(let receipt)) where pairs[place].function == .dequeue:
      sending.note(receipt, sentAfter: pairs[place].from)
      // Found out before: the pairs would be copied for whoever looks at all of this meanwhile.
      let (value, flag) = (value(of: receipt.message), flag(of: receipt))
      pairs[place].receive(value, redelivered: flag, at: at)
    case .ok(.message(let receipt)) where pairs[place].function == .drain:
      pairs[place].receive(
        .drained(value(of: receipt.message)), redelivered: flag(of: receipt), at: at)
    case .ok:
      pairs[place].end(.ok, value: pairs[place].function == .drain ? .list([]) : nil, at: at)
    case .fail(let failure):
      pairs[place].end(.fail, error: ":" + failure.name, at: at)
    case .info(let doubt): pairs[place].end(.info, error: doubt.edn, at: at)
    }
  }

  private func lane(of invocation: Invocation) -> JepsenLane {
    .client(invocation.client, losses: losses[invocation.client] ?? 0)
  }

  private func flag(of receipt: Receipt) -> Bool? {
    knowledge?.knowsFlags ?? true ? receipt.redelivered : nil
  }

  private func value(of message: MessageID) -> JepsenValue {
    if message == .foreign { return .text(":foreign") }
    guard let place = publishers.firstIndex(of: message.client) else {
      return .text(EDNText.string(message.description))
    }
    return .integer(Int64(message.sequence) * Int64(publishers.count) + Int64(place))
  }
}

extension JepsenValue {
  /// What a drain returned that took this alone.
  fileprivate static func drained(_ value: JepsenValue) -> JepsenValue {
    switch value {
    case .integer(let number): .list([number])
    case .text(let text): .text("[\(text)]")
    case .none, .pair, .list: .list([])
    }
  }
}

extension Doubt {
  /// For `:error`.
  fileprivate var edn: String {
    switch self {
    case .timeout: ":timeout"
    case .connectionLost: ":connection-lost"
    case .channelClosed(let code): "[:channel-closed \(code)]"
    case .nacked: ":nacked"
    case .runEnded: ":run-ended"
    }
  }
}
