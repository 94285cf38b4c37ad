import DequeModule
import Environment
import Harness
import Operations

extension Interpreter {
  /// One client's state between inputs.
  struct Client: Sendable {
    /// A delivery that the consumer still works on.
    struct Held: Sendable {
      var due: Instant
      var incarnation: UInt32
      var tag: UInt64
      var choice: AnswerMix.Choice
      var reach = SettlingHabits.Reach.single
    }
    enum ConsumerState: Hashable, Sendable {
      case idle(retryAt: Instant)
      case asked(OperationID)
      case consuming
      case cancelling(OperationID, reusesTag: Bool)
      /// It has asked its session to close, and waits for the loss.
      case closing
      /// The broker has cancelled it, and it keeps its channel until the drain.
      case cancelled
    }
    struct Session: Sendable {
      var id: SessionID
      var incarnation: UInt32
      /// The sequence numbers of the publishes that the broker has yet to ack or nack, ascending.
      var unanswered = Deque<UInt64>()
      /// How many consumers it has asked for.
      var subscriptions = 0

      mutating func noteAnswer(to sequence: UInt64, multiple: Bool) {
        if multiple {
          while let first = unanswered.first, first <= sequence || sequence == 0 {
            unanswered.removeFirst()
          }
        } else if let place = unanswered.firstIndex(of: sequence) {
          unanswered.remove(at: place)
        }
      }
    }

    let description: ClientDescription
    var behaviour: ClientBehaviour
    var session: Session?
    /// Why the broker will not open one, if it says so for certain.
    var refusal: String?
    var wake: Instant?
    var outstanding = 0
    var published: UInt32 = 0
    var received: UInt64 = 0
    var consumer = ConsumerState.idle(retryAt: .zero)
    var held = Deque<Held>()
    var flush = ConsumerFlush.none
    /// Nil unless it resends unconfirmed messages.
    var resender: Resender?
    /// Nil unless it is a consumer with a lifecycle.
    var schedule: SubscriptionSchedule?
    /// Nil unless it is a publisher with bursts.
    var bursts: BurstTimer?
    /// Nil unless it is a publisher that works in rounds.
    var rounds: RoundState?
    let habits: SettlingHabits?
    /// A cancel with `no-wait`, which completes with the consume behind it.
    var pipelinedCancel: OperationID?
    let acknowledgesAutomatically: Bool
    let consumesOnlyInDrain: Bool
    let closesChannelWhenCancelled: Bool
    let staysCancelled: Bool
    let unroutableEvery: UInt32
    /// The node of its latest session.
    var node: NodeID
    /// Nil unless its queue is a stream.
    var stream: StreamCursor?

    init(_ plan: ClientPlan) {
      description = plan.description
      behaviour = plan.behaviour
      schedule = plan.lifecycle.map { SubscriptionSchedule($0, of: plan.description.id) }
      resender = plan.resendsUnconfirmed ? Resender() : nil
      bursts = plan.bursts
      rounds = plan.rounds.map { RoundState($0, mode: plan.style?.mode ?? .confirmed) }
      habits = plan.habits
      acknowledgesAutomatically = plan.acknowledgesAutomatically
      consumesOnlyInDrain = plan.consumesOnlyInDrain
      closesChannelWhenCancelled = plan.closesChannelWhenCancelled
      staysCancelled = plan.staysCancelled
      unroutableEvery = plan.unroutableEvery
      node = plan.description.node
    }

    var isPublisher: Bool {
      if case .publish = behaviour { true } else { false }
    }

    /// The session of this incarnation, if it is the open one.
    func session(of incarnation: UInt32) -> SessionID? {
      session?.incarnation == incarnation ? session?.id : nil
    }
  }

  /// Publishes until the generator wants to wait; returns when to ask it again.
  mutating func publish(_ index: Int, at now: Instant, into actions: inout [Action]) -> Instant? {
    if phase == .recovery, clients[index].rounds?.mode ?? .confirmed != .confirmed {
      _ = pauseBetweenRounds(index, at: now, into: &actions)
    }
    if phase == .drain { return publishMarker(index, at: now, into: &actions) }
    guard phase == .load, case .publish(var generator) = clients[index].behaviour else {
      return nil
    }
    defer { clients[index].behaviour = .publish(generator) }
    var burstInterval: Duration?
    var nextBurst: Instant?
    if let bursts = clients[index].bursts {
      let confirmed = progress.queues[Int(clients[index].description.queue.rawValue)].confirmed
      burstInterval = bursts.interval(at: now, loadBegan: loadBegan, confirmed: confirmed)
      nextBurst = bursts.nextStart(after: now, loadBegan: loadBegan)
    }
    while clients[index].outstanding < Self.maximumOutstanding {
      if let pause = pauseBetweenRounds(index, at: now, into: &actions) { return pause }
      var situation = Situation(
        now: now, loadBegan: loadBegan, outstanding: clients[index].outstanding,
        isOpen: clients[index].session != nil)
      situation.burstInterval = burstInterval
      let resend = clients[index].resender?.step(at: now)
      switch resend ?? generator.next(in: situation) {
      case .exhausted: return nil
      case .wait(let until): return min(until, nextBurst ?? until)
      case .invoke(let request, let due):
        perform(request, by: index, due: due, at: now, into: &actions)
      }
    }
    return now + .milliseconds(10)
  }

  /// Wakes the publishers for which an event may start a burst.
  mutating func startBursts(on event: Event, at now: Instant, into actions: inout [Action]) {
    guard phase == .load else { return }
    for index in clients.indices {
      let mayStart = clients[index].bursts?.observe(event, at: now) ?? false
      if mayStart { advance(index, at: now, into: &actions) }
    }
  }

  mutating func perform(
    _ request: Request, by index: Int, due: Instant?, at now: Instant,
    into actions: inout [Action]
  ) {
    let client = clients[index].description
    let queue = queueNames[Int(client.queue.rawValue)]
    clients[index].outstanding += 1
    switch request {
    case .publish(let bytes):
      let message = MessageID(client: client.id, sequence: clients[index].published)
      clients[index].published += 1
      let operation = invoke(.publish(message), by: index, due: due, at: now, into: &actions)
      clients[index].resender?.begin(operation, publishing: message, bytes: bytes)
      clients[index].rounds?.sent += 1
      if clients[index].rounds?.mode ?? .confirmed != .confirmed {
        clients[index].rounds?.messages[operation] = message
      }
      if invokeCopies(of: message, due: due, at: now, into: &actions) {
        let command = SessionCommand.publishToExchange(
          operation, key: queue, message: message, bytes: bytes)
        return actions.append(.submit(client.id, command))
      }
      let every = clients[index].unroutableEvery
      let isUnroutable = every > 0 && phase == .load && clients[index].published % every == 0
      let key = isUnroutable ? queue + ".absent" : queue
      actions.append(
        .submit(client.id, .publish(operation, queue: key, message: message, bytes: bytes)))
    case .get:
      let operation = invoke(.get, by: index, due: due, at: now, into: &actions)
      actions.append(.submit(client.id, .get(operation, queue: queue)))
    }
  }

  /// Settles what is due and asks for more; returns when there is more to do.
  mutating func consume(
    _ index: Int, _ consumption: Consumption, at now: Instant, into actions: inout [Action]
  ) -> Instant? {
    guard phase != .setup, phase != .done, let session = clients[index].session else { return nil }
    if clients[index].consumesOnlyInDrain, phase != .drain { return nil }
    settleDue(index, session, at: now, into: &actions)
    if phase == .drain, clients[index].consumer == .cancelled {
      clients[index].consumer = .closing
      actions.append(.submit(clients[index].description.id, .closeChannel))
    }
    let due = clients[index].held.first?.due
    if clients[index].schedule != nil, case .push(let prefetch) = consumption.supply {
      let change = followLifecycle(
        index, prefetch: prefetch, incarnation: session.incarnation, at: now, into: &actions)
      return change.map { min(due ?? $0, $0) } ?? due
    }
    guard case .idle(let retryAt) = clients[index].consumer else { return due }
    if case .get = consumption.supply, due != nil { return due }
    if retryAt > now { return min(due ?? retryAt, retryAt) }
    ask(index, consumption.supply, at: now, into: &actions)
    return due
  }

  private mutating func settleDue(
    _ index: Int, _ session: Client.Session, at now: Instant, into actions: inout [Action]
  ) {
    let client = clients[index].description.id
    while let held = clients[index].held.first,
      held.due <= now || phase == .drain || clients[index].held.count > Self.maximumHeld
    {
      clients[index].held.removeFirst()
      guard held.incarnation == session.incarnation else { continue }
      switch phase == .drain ? .settle(.ack) : held.choice {
      case .settle(let kind) where held.reach != .single && phase != .drain:
        settleAll(with: held, as: kind, by: index, into: &actions)
      case .settle(let kind):
        actions.append(
          .submit(
            client,
            .settle(incarnation: held.incarnation, tag: held.tag, multiple: false, kind: kind)))
      case .drop:
        clients[index].held.removeAll()
        actions.append(.submit(client, .drop))
      }
    }
  }

  /// Settles `first` and all else that a consumer holds.
  ///
  /// basic.recover also requeues the deliveries in flight, which a history could not show. So it is
  /// used only while there can be none, and a nack otherwise.
  private mutating func settleAll(
    with first: Client.Held, as kind: SettlementKind, by index: Int, into actions: inout [Action]
  ) {
    let client = clients[index]
    let tag = client.held.reduce(first.tag) { max($0, $1.tag) }
    var command = SessionCommand.settle(
      incarnation: first.incarnation, tag: tag, multiple: true,
      kind: first.reach == .recover ? .requeue : kind)
    if first.reach == .recover, case .consume(let consumption) = client.behaviour {
      let isFull =
        consumption.supply == .push(prefetch: client.held.count + 1)
        && client.session?.subscriptions == 1 && client.consumer == .consuming
      let isIdle = if case .idle = client.consumer { true } else { false }
      if isFull || isIdle { command = .recover(incarnation: first.incarnation, tag: tag) }
    }
    clients[index].held.removeAll()
    actions.append(.submit(client.description.id, command))
  }

  private mutating func ask(
    _ index: Int, _ supply: Consumption.Supply, at now: Instant, into actions: inout [Action]
  ) {
    let client = clients[index].description
    let queue = queueNames[Int(client.queue.rawValue)]
    clients[index].outstanding += 1
    switch supply {
    case .push(let limit):
      // A prefetch limits unacknowledged messages, and with automatic acks there are none.
      let prefetch = clients[index].acknowledgesAutomatically ? 0 : limit
      let action = Operations.Action.consume(prefetch: UInt16(clamping: prefetch))
      let operation = invoke(action, by: index, at: now, into: &actions)
      clients[index].consumer = .asked(operation)
      clients[index].session?.subscriptions += 1
      if let offset = clients[index].stream?.attach() {
        var subscription = Subscription(queue: queue, tag: "stoat", prefetch: prefetch)
        subscription.offset = offset
        return actions.append(.submit(client.id, .subscribe(operation, subscription)))
      }
      actions.append(.submit(client.id, .consume(operation, queue: queue, prefetch: prefetch)))
    case .get:
      let operation = invoke(.get, by: index, at: now, into: &actions)
      clients[index].consumer = .asked(operation)
      actions.append(.submit(client.id, .get(operation, queue: queue)))
    }
  }

  /// Lets each consumer of these queues ask on its own channel what its queue holds.
  mutating func flush(_ queues: [QueueID], into actions: inout [Action]) {
    for index in clients.indices {
      guard case .consume = clients[index].behaviour,
        queues.contains(clients[index].description.queue)
      else { continue }
      clients[index].flush = .unanswered
      guard clients[index].session != nil else { continue }
      let client = clients[index].description
      actions.append(
        .submit(
          client.id,
          .count(Self.flushing(client.id), queue: queueNames[Int(client.queue.rawValue)])))
    }
  }

  /// The number of a consumer's question behind its deliveries, and of the end of a publisher's
  /// transaction. Neither is an operation of the history.
  static func flushing(_ client: ClientID) -> OperationID {
    OperationID(UInt32.max - client.rawValue)
  }

  /// What a consumer does after its question was answered.
  mutating func answered(_ index: Int, _ outcome: SessionOutcome, at now: Instant) {
    switch outcome {
    case .accepted: clients[index].consumer = .consuming
    case .message: clients[index].consumer = .idle(retryAt: now)
    case .empty:
      var pause = Self.consumeRetry
      if case .consume(let consumption) = clients[index].behaviour,
        case .get(let chosen) = consumption.supply
      {
        pause = chosen
      }
      clients[index].consumer = .idle(retryAt: now + pause)
    default: clients[index].consumer = .idle(retryAt: now + Self.consumeRetry)
    }
  }
}
