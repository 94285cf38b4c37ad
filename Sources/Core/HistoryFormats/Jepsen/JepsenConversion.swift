import Environment
import Operations

/// Turns the operations of a Jepsen history into events, one by one: everything that has to be
/// known before is found out once, so that the events can be made as often as they are wanted.
struct JepsenConversion: Sendable {
  static let queue = QueueID(0)
  /// What is between two operations at least, in nanoseconds, so that their order shows in their
  /// times, also where those are rounded to microseconds.
  private static let step: Int64 = 1_000

  private(set) var roster: JepsenRoster
  private(set) var messages: JepsenMessages
  private var batch = EventBatch()
  private var eventCount = 0
  private let jepsen: JepsenHistory
  private let takes: JepsenTakes
  private let emptiness: JepsenEmptiness?
  private var now = Instant.zero
  private var next: UInt32 = 0
  /// By operation: the place of its invocation, which for the takes of a drain is the drain's.
  private var places: [Int32] = []
  /// By the place of an invocation: its operation; for a drain those of its takes come behind it.
  private var numbers: [UInt32]
  /// The messages of the enqueues, in the order of their invocations.
  private var published: [MessageID] = []
  private var refused: Set<MessageID> = []
  private var repeated = RepeatedValues()
  private var nextPublished = 0
  /// By session: the last delivery tag.
  private var tags: [UInt64] = []

  /// Checks that the history is one of a queue, and gives each value its message.
  init(_ jepsen: JepsenHistory) throws(JepsenError) {
    self.jepsen = jepsen
    roster = JepsenRoster(for: jepsen)
    messages = JepsenMessages(operations: jepsen.operations.count)
    let mark = ExportMark(of: jepsen)
    let takes = JepsenTakes(jepsen, isExport: mark != nil)
    self.takes = takes
    // What is gone from there may be in another queue, or dropped by a correct broker.
    emptiness =
      mark?.gaps.isDisjoint(with: [.deadLetters, .drops]) == false
      ? nil : JepsenEmptiness(of: jepsen, takes: takes, provers: mark?.provers)
    numbers = Array(repeating: 0, count: jepsen.operations.count)
    places.reserveCapacity(jepsen.operations.count / 2 + 16)
    published.reserveCapacity(jepsen.operations.count / 2)
    try prepare()
  }

  /// Not inlined: in an initializer, each call of a method copies the whole value.
  @inline(never)
  private mutating func prepare() throws(JepsenError) {
    var unmatched: [JepsenKey] = []
    for place in jepsen.operations.indices {
      do throws(JepsenPairing.Failure) {
        try prepare(at: place, &unmatched)
      } catch {
        throw JepsenError(line: Int(jepsen.lines[place]), error.problem)
      }
    }
    // Values that nobody enqueued belong to a client that the header does not list.
    let stranger = ClientID(UInt32(roster.publishes.count))
    for key in unmatched where messages.message(key) == nil { _ = messages.add(key, by: stranger) }
  }

  /// Whether two enqueues that did not fail have the same value.
  var hasRepeatedValues: Bool { !repeated.isEmpty }

  /// Checks and numbers an operation. Returned values that have not been enqueued so far are added
  /// to `unmatched`.
  @inline(always)
  private mutating func prepare(
    at place: Int, _ unmatched: inout [JepsenKey]
  ) throws(JepsenPairing.Failure) {
    let operation = jepsen.operations[place].plain
    guard case .client(let process) = operation.process else { return }
    let (type, function) = (operation.type, operation.function)
    let client = roster.add(process, type, function, at: place)
    switch function {
    case .enqueue:
      if type == .invoke, let key = jepsen.key(of: operation, at: place) {
        addMessage(key, by: client, fails: endType(of: place) == .fail)
      }
    case .dequeue, .drain:
      if type != .invoke, !returnsKnownValue(operation) {
        try checkReturnedValues(at: place, &unmatched)
      }
      if function == .drain, type == .ok || type == .info { try checkDrain(at: place) }
    default:
      throw JepsenPairing.Failure(
        problem: .notOfQueue(function: jepsen.operations[place].functionName))
    }
    if type == .invoke { try number(at: place) }
  }

  /// Numbers an operation, and the takes of a drain or batch behind it.
  @inline(always)
  private mutating func number(at place: Int) throws(JepsenPairing.Failure) {
    let taken = extraTakes(at: place)
    guard places.count + taken + 1 < UInt32.max else {
      throw JepsenPairing.Failure(problem: .tooLong)
    }
    numbers[place] = UInt32(places.count)
    for _ in 0...taken { places.append(Int32(place)) }
  }

  /// A receipt counts for a failed enqueue only if all enqueues of its value failed.
  private mutating func addMessage(_ key: JepsenKey, by client: ClientID, fails: Bool) {
    var isReceivable = true
    if let earlier = messages.message(key), !refused.contains(earlier) {
      isReceivable = false
      if !fails { repeated.declare(key, after: earlier) }
    }
    let message = messages.add(key, by: client, isReceivable: isReceivable)
    published.append(message)
    if fails { refused.insert(message) }
  }

  /// The usual case, which needs no further check.
  @inline(always)
  private func returnsKnownValue(_ operation: JepsenOperation.Plain) -> Bool {
    guard operation.function == .dequeue, let value = operation.integerValue else { return false }
    return messages.message(.integer(value)) != nil
  }

  private func checkDrain(at place: Int) throws(JepsenPairing.Failure) {
    let value = jepsen.operations[place].value
    guard takes.listed(at: place) == nil, value.drained == nil else { return }
    throw JepsenPairing.Failure(problem: .drained(JepsenKey(value)?.text ?? "nil"))
  }

  /// A collection was never enqueued. Calling it a phantom would blame the queue for the format.
  private func checkReturnedValues(
    at place: Int, _ unmatched: inout [JepsenKey]
  ) throws(JepsenPairing.Failure) {
    let known = unmatched.count
    takes.forEachValue(of: jepsen, at: place) { key in
      if messages.message(key) == nil { unmatched.append(key) }
    }
    guard unmatched.count > known,
      let collection = unmatched[known...].first(where: { $0.isCollection })
    else { return }
    throw JepsenPairing.Failure(
      problem: .returnedCollection(
        collection.text, function: jepsen.operations[place].functionName))
  }

  /// Whether the operation invoked at `place` becomes a `drain`, which takes any number of values.
  @inline(always)
  private func isUnbounded(at place: Int) -> Bool {
    let function = jepsen.operations[place].plain.function
    if function == .drain { return true }
    return takes.hasBatches && function == .dequeue && (endType(of: place) ?? .info) == .info
  }

  /// How many takes follow the operation invoked at `place`. A batch is itself its first take.
  @inline(always)
  private func extraTakes(at place: Int) -> Int {
    guard takes.hasBatches || jepsen.operations[place].plain.function == .drain else {
      return 0
    }
    let count = takes.listed(at: Int(jepsen.partners[place]))?.count ?? 0
    return isUnbounded(at: place) ? count : max(0, count - 1)
  }

  /// The place at which an operation was invoked.
  func place(of operation: OperationID) -> Int? {
    operation.rawValue < places.count ? Int(places[Int(operation.rawValue)]) : nil
  }

  /// The place at which a message was published; found by looking at all.
  func place(ofPublishing message: MessageID) -> Int? {
    guard var earlier = published.firstIndex(of: message) else { return nil }
    for place in places where jepsen.operations[Int(place)].function == .enqueue {
      if earlier == 0 { return Int(place) }
      earlier -= 1
    }
    return nil
  }

  /// The `:index` of the operation at a place, or its place in the file if it has none.
  func index(at place: Int) -> Int64 {
    jepsen.operations[place].index ?? Int64(jepsen.givenPlace(place))
  }

  /// The process that does the operation at a place; nil for the nemesis.
  func process(at place: Int) -> Int64? {
    guard case .client(let process) = jepsen.operations[place].process else { return nil }
    return process
  }

  /// How the operation that begins at a place ended; nil if it never did.
  @inline(always)
  private func endType(of place: Int) -> JepsenType? {
    let partner = Int(jepsen.partners[place])
    return partner < 0 ? nil : jepsen.outline.types[partner]
  }

  /// Makes the events, and returns how many there were; called once.
  mutating func run(_ body: (inout EventBatch) throws -> Void) rethrows -> Int {
    tags = Array(repeating: 0, count: roster.processes.count)
    let operations = jepsen.operations
    for place in operations.indices {
      let operation = operations[place].plain
      advance(to: operation.time, isFirst: place == 0)
      if place == 0 { add(.phase(.load)) }
      if case .client(let process) = operation.process {
        convert(operation, at: place, roster.member(process))
      } else if let fault = FaultEvent(operations[place]) {
        add(.fault(fault))
      }
      if let emptiness, place == emptiness.proof { add(.broker(proof(emptiness))) }
      if batch.isFull { try batch.hand(to: body) }
    }
    add(.phase(.done))
    try batch.hand(to: body)
    return eventCount
  }

  @inline(always)
  private mutating func convert(
    _ operation: JepsenOperation.Plain, at place: Int, _ member: JepsenRoster.Member
  ) {
    if member.first == place { open(member) }
    if operation.type == .invoke {
      invoke(operation, at: place, member)
    } else {
      complete(operation, at: place, member)
    }
    if member.last == place { add(.sessionLost(member.session, reason: "its process is retired")) }
  }

  private func proof(_ emptiness: JepsenEmptiness) -> BrokerEvent {
    let process = jepsen.operations[emptiness.seen].process
    let isLater = emptiness.proof > emptiness.seen
    return BrokerEvent(
      kind: .drained, queue: Self.queue,
      detail: "process \(process) \(isLater ? "had " : "")found it empty after everything had been "
        + "enqueued" + (isLater ? "; other dequeues or drains were open after that" : ""))
  }

  @inline(always)
  private mutating func advance(to time: Int64?, isFirst: Bool) {
    if isFirst {
      now = Instant(nanoseconds: time ?? 0)
    } else {
      let (next, overflow) = now.nanoseconds.addingReportingOverflow(Self.step)
      now = Instant(nanoseconds: max(overflow ? .max : next, time ?? .min))
    }
  }

  @inline(always)
  private mutating func add(_ event: Event) {
    batch.append(TimedEvent(at: now, event))
    eventCount += 1
  }

  private mutating func open(_ member: JepsenRoster.Member) {
    add(
      .sessionOpened(
        SessionOpening(
          session: member.session, client: member.client, node: JepsenImport.node)))
  }

  // MARK: - Invocations

  @inline(always)
  private mutating func invoke(
    _ operation: JepsenOperation.Plain, at place: Int, _ member: JepsenRoster.Member
  ) {
    next = numbers[place]
    switch operation.function {
    case .enqueue:
      let (message, end) = (published[nextPublished], endType(of: place))
      nextPublished += 1
      begin(.publish(message), member, isWritten: end != .fail)
      if !repeated.isEmpty, end != .fail, let key = jepsen.key(of: operation, at: place) {
        repeated.enqueue(key, as: message, isConfirmed: end == .ok)
      }
    default:
      begin(isUnbounded(at: place) ? .drain : .take, member)
      for _ in 0..<extraTakes(at: place) { begin(.take, member) }
    }
  }

  @inline(always)
  private mutating func begin(
    _ action: Action, _ member: JepsenRoster.Member, isWritten: Bool = true
  ) {
    let operation = OperationID(next)
    next += 1
    add(
      .invoked(
        Invocation(
          operation: operation, client: member.client, queue: Self.queue, action: action,
          lateMilliseconds: 0)))
    if isWritten {
      add(.written(Written(operation: operation, session: member.session, sequence: 0)))
    }
  }

  // MARK: - Ends

  @inline(always)
  private mutating func complete(
    _ operation: JepsenOperation.Plain, at place: Int, _ member: JepsenRoster.Member
  ) {
    let invocation = Int(jepsen.partners[place])
    let number = numbers[invocation]
    let mayList = takes.hasBatches || operation.function == .drain
    if mayList, let listed = takes.listed(at: place), !listed.isEmpty {
      let isDrain = isUnbounded(at: invocation)
      let first = isDrain ? number + 1 : number
      for (offset, key) in listed.enumerated() {
        let outcome = receive(key, flagged: operation.redelivered, member)
        add(.completed(OperationID(first + UInt32(offset)), outcome))
      }
      if !isDrain { return }
    }
    let outcome: Outcome
    switch operation.type {
    case .info: outcome = .info(Doubt(jepsen.operations[place]))
    case .fail: outcome = .fail(.notWritten)
    default:
      if operation.function == .enqueue {
        outcome = .ok(.confirmed)
      } else if let number = operation.integerValue, operation.function == .dequeue {
        outcome = receive(.integer(number), flagged: operation.redelivered, member)
      } else if let key = takes.single(operation, at: place, of: jepsen) {
        outcome = receive(key, flagged: operation.redelivered, member)
      } else {
        outcome = takes.isInconclusive(at: place) ? .fail(.notWritten) : .ok(.empty)
      }
    }
    add(.completed(OperationID(number), outcome))
  }

  @inline(always)
  private mutating func receive(
    _ key: JepsenKey, flagged: Bool?, _ member: JepsenRoster.Member
  ) -> Outcome {
    let session = Int(member.session.rawValue)
    tags[session] += 1
    let matched = repeated.isEmpty ? nil : repeated.receive(key)
    let message = matched ?? messages.message(key) ?? MessageID.foreign
    return .ok(
      .message(
        Receipt(
          session: member.session, tag: tags[session], message: message,
          redelivered: flagged ?? true)))
  }
}

extension Doubt {
  /// Why an operation is in doubt, as far as its error says.
  fileprivate init(_ operation: JepsenOperation) {
    let words = [operation.error, JepsenKey(operation.value)?.text].compactMap(\.self)
    self = words.contains { $0.contains("timeout") } ? .timeout : .connectionLost
  }
}
