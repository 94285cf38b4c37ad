import AMQP
import Applications
import DequeModule
import Environment
import Harness
import Operations

/// Records the publishes of one channel and their confirms.
struct PublishTap {
  enum Mode { case unconfirmed, confirms, transactions }

  /// A publish in one of its queues.
  private struct Copy {
    let operation: OperationID
    let session: Recording.Session
    let sequence: UInt64
    var facts: PublishFacts
    var isReturned = false

    var queue: QueueID { session.queue }
  }

  var mode = Mode.unconfirmed
  private var sessions: ChannelSessions
  private(set) var sequence: UInt64 = 0
  private var request: (exchange: String, key: String, isMandatory: Bool)?
  /// The message whose body is passing.
  private var current: [Copy] = []
  /// In place of `current`, for a message that reaches no queue.
  private var unrouted: PublishFacts?
  /// Most channels publish to one place again and again.
  private var lastRoute: (exchange: String, key: String, version: Int, route: Topology.Route)?
  private var label: [UInt8] = []
  private var remaining: UInt64 = 0
  private var digest = Hasher()
  private var unanswered: Deque<Copy> = []
  /// The last publish of the transaction that is being committed.
  private var committed: UInt64 = 0
  private var lastPublish: Instant?

  init(_ sessions: ChannelSessions) { self.sessions = sessions }

  private var program: Int { sessions.program }

  var awaitsConfirm: Bool { !unanswered.isEmpty }
  var isInContent: Bool { request != nil || !current.isEmpty || unrouted != nil }

  /// Whether a publish goes to a followed queue. If that depends on its headers, which come later,
  /// the channel's earlier publishes decide.
  func isFollowed(key: String, through exchange: String, _ run: inout Recording) -> Bool {
    let route = run.topology.route(
      key: key, headers: nil, through: exchange, in: sessions.virtualHost)
    return !route.queues.isEmpty || (!route.isTemporary && !exchange.isEmpty && lastPublish != nil)
  }

  func isActive(at now: Instant, within time: Duration) -> Bool {
    !unanswered.isEmpty || lastPublish.map { now - $0 < time } == true
  }

  mutating func begin(exchange: String, key: String, isMandatory: Bool) {
    request = (exchange, key, isMandatory)
    if mode != .unconfirmed { sequence += 1 }
  }

  /// Returns the IDs to add to the header, which may grow by `room` bytes.
  mutating func take(_ header: RawContentHeader, room: Int, _ run: inout Recording) -> [MessageID] {
    guard let (exchange, key, isMandatory) = request.take() else { return [] }
    abandonCurrent(run)
    let headers = header.headers
    var route = route(key: key, headers: headers, through: exchange, &run)
    if RawContentHeader.growth(for: route.queues.count) > room {
      (route.queues, route.doubt) = ([], "its header has no room for an ID")
    }
    run.programs[program].summary.published += 1
    if route.isTemporary { run.count(.publishing(to: .temporary(exchange: exchange)), of: program) }
    // RabbitMQ adds headers to a dead letter.
    run.migration?.publishedBytes +=
      Int(clamping: min(header.bodySize, 1 << 32)) + header.payload.count + 1_000
    if exchange.isEmpty, key.hasPrefix(Recording.directReplyTo) {
      run.programs[program].repliesDirectly = true
    }
    if exchange.isEmpty { run.programs[program].namedQueues.formUnion(route.queues) }
    var facts = PublishFacts()
    facts.program = UInt8(program)
    facts.awaitsConfirm = mode != .unconfirmed
    facts.passedTransientExchange = route.passesTransientExchange
    facts.expiration = header.expiration ?? .max
    facts.messageIDDigest = Self.digest(of: header.messageID)
    facts.correlationDigest = Self.digest(of: header.correlationID)
    facts.contentDigest =
      Self.digest(of: header.payload) ^ UInt64(truncatingIfNeeded: exchange.hashValue)
    facts.isMandatory = isMandatory
    facts.isByName = exchange.isEmpty && run.migration != nil
    label = Array(header.messageID.isEmpty ? header.correlationID : header.messageID)
    if route.queues.isEmpty || route.doubt != nil {
      facts.unrouted = note(route, of: (exchange, key, isMandatory), header, &run)
      if facts.unrouted != nil, run.phase < .recovery { unrouted = facts }
    }
    for queue in route.queues {
      let session = sessions.session(of: queue, .publish, &run)
      let index = Int(queue.rawValue)
      facts.message = run.newMessage(of: session)
      facts.isTransient =
        run.topology.queues[index].plan.kind != .quorum
        && !(header.isPersistent && run.topology.queues[index].declaration.durable)
      facts.route =
        run.topology.queues[index].forwards
        ? run.deadLetters.number(
          from: run.topology.queues[index], key: key, headers: headers,
          matched: run.topology.matchedHeaders)
        : PublishFacts.noRoute
      current.append(
        Copy(
          operation: run.invoke(.publish(facts.message), on: session, sequence: sequence),
          session: session, sequence: sequence, facts: facts))
    }
    let ids = current.map(\.facts.message)
    (remaining, digest) = (header.bodySize, Hasher())
    take(body: [], &run)
    return ids
  }

  private mutating func route(
    key: String, headers: FieldTable?, through exchange: String, _ run: inout Recording
  ) -> Topology.Route {
    if headers == nil, let last = lastRoute, last.version == run.topology.version, last.key == key,
      last.exchange == exchange
    {
      return last.route
    }
    let route = run.topology.route(
      key: key, headers: headers, through: exchange, in: sessions.virtualHost)
    if headers == nil, !route.queues.isEmpty {
      lastRoute = (exchange, key, run.topology.version, route)
    }
    return route
  }

  private static func digest(of bytes: ArraySlice<UInt8>) -> UInt64 {
    if bytes.isEmpty { return 0 }
    var hasher = Hasher()
    bytes.withUnsafeBytes { hasher.combine(bytes: $0) }
    return UInt64(truncatingIfNeeded: hasher.finalize())
  }

  /// Notes a publish that is not followed to all its queues. Returns why it reaches none, if it
  /// should have.
  private func note(
    _ route: Topology.Route, of request: (exchange: String, key: String, isMandatory: Bool),
    _ header: RawContentHeader, _ run: inout Recording
  ) -> PublishFacts.Unrouted? {
    let (exchange, host) = (request.exchange, sessions.virtualHost)
    var subject: String {
      "a publish to the exchange \"\(exchange)\" with the routing key \"\(request.key)\""
    }
    if let doubt = route.doubt {
      run.note(.unknownOutcome, of: program, "\(subject) was not followed: \(doubt)")
      return nil
    }
    if route.isTemporary {
      run.note(.notFollowed, of: program, "\(subject) was for temporary queues")
      return nil
    }
    let isOptional = route.isBroadcast && (!header.isPersistent || route.passesTransientExchange)
    if route.lacksExchange { return .refused }
    if request.isMandatory, route.isExpected || !isOptional { return .returned }
    guard !route.isExpected, run.phase < .recovery else {
      run.note(.unroutable, of: program, "\(subject) matched no queue")
      return .dropped
    }
    let known = run.early.firstIndex {
      ($0.program, $0.exchange, $0.virtualHost, $0.isOptional)
        == (program, exchange, host, isOptional)
    }
    if let known {
      run.early[known].count += 1
    } else {
      run.early.append(
        Recording.EarlyPublishes(
          program: program, exchange: exchange, virtualHost: host, isOptional: isOptional,
          example: "at \(run.now.inSeconds), \(subject) found no binding"))
    }
    return header.isPersistent && !isOptional ? .dropped : nil
  }

  mutating func take(body: ArraySlice<UInt8>, _ run: inout Recording) {
    if current.isEmpty, unrouted == nil { return }
    body.withUnsafeBytes { digest.combine(bytes: $0) }
    remaining -= min(remaining, UInt64(body.count))
    guard remaining == 0 else { return }
    let bodyDigest = UInt64(truncatingIfNeeded: digest.finalize())
    func store(_ known: PublishFacts) {
      var facts = known
      facts.bodyDigest = bodyDigest
      facts.contentDigest &+= bodyDigest
      facts.append(at: run.now, label: label, to: &run.publishes)
    }
    if let facts = unrouted.take() { store(facts) }
    for copy in current { store(copy.facts) }
    if current.isEmpty { return }
    if mode == .unconfirmed {
      for copy in current {
        run.emit(.completed(copy.operation, .info(.timeout)))
        noteArrival(of: copy, &run)
      }
    } else {
      unanswered.append(contentsOf: current)
      run.programs[program].unconfirmed += current.count
    }
    (lastPublish, run.programs[program].lastProgress) = (run.now, run.now)
    current.removeAll(keepingCapacity: true)
  }

  private func noteArrival(of copy: Copy, _ run: inout Recording) {
    run.programs[program].noteArrival(at: run.now)
    run.count(.publishing(to: .queue(copy.queue)), of: program, on: copy.session.id)
  }

  mutating func takeReturn(of ids: [MessageID], _ run: inout Recording) {
    for id in ids {
      guard let queue = run.queue(of: id) else { continue }
      let session = sessions.session(of: queue, .publish, &run)
      run.emit(.returned(session.id, id))
      if let index = unanswered.firstIndex(where: { $0.facts.message == id }) {
        unanswered[index].isReturned = true
      }
    }
  }

  mutating func commit() { committed = sequence }

  mutating func takeCommit(_ run: inout Recording) {
    complete(0...committed, as: .ok(.confirmed), &run)
  }

  mutating func rollBack(_ run: inout Recording) {
    complete(committed + 1 ... .max, as: .fail(.notWritten), &run)
  }

  mutating func answer(_ tag: UInt64, multiple: Bool, as outcome: Outcome, _ run: inout Recording) {
    complete(multiple ? 0...(tag == 0 ? .max : tag) : tag...tag, as: outcome, &run)
  }

  private mutating func complete(
    _ sequences: ClosedRange<UInt64>, as outcome: Outcome, _ run: inout Recording
  ) {
    let answered = unanswered.drop { $0.sequence < sequences.lowerBound }.prefix {
      $0.sequence <= sequences.upperBound
    }.indices
    for copy in unanswered[answered] {
      run.emit(.completed(copy.operation, copy.isReturned ? .fail(.returned) : outcome))
      guard outcome.isConfirmed, !copy.isReturned else { continue }
      run.topology.queues[Int(copy.queue.rawValue)].confirmed += 1
      run.programs[program].lastProgress = run.now
      noteArrival(of: copy, &run)
    }
    if !outcome.isConfirmed, !answered.isEmpty { run.lastUnconfirmed = run.now }
    run.programs[program].unconfirmed -= answered.count
    unanswered.removeSubrange(answered)
  }

  mutating func close(_ doubt: Doubt, because reason: String, _ run: inout Recording) {
    if !current.isEmpty {
      run.note(
        mode == .unconfirmed ? .unknownOutcome : .notFollowed, of: program,
        "a publish was cut off before its body was complete")
    }
    abandonCurrent(run)
    complete(0 ... .max, as: .info(doubt), &run)
    sessions.close(because: reason, run)
  }

  /// The broker discards a message whose body is incomplete.
  private mutating func abandonCurrent(_ run: Recording) {
    for copy in current { run.emit(.completed(copy.operation, .fail(.notWritten))) }
    unrouted = nil
    current.removeAll(keepingCapacity: true)
  }
}
