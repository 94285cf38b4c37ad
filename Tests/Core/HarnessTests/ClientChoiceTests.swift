import ClientLogic
import Environment
import Operations
import TestNeeds
import Testing

@testable import Harness

/// Resends, automatic acks and consumers that only drain, in the interpreter.
@Suite struct ClientChoiceTests {
  /// One client with an open session, in the load phase.
  private struct Bench {
    var interpreter: Interpreter
    var now = Instant.zero
    var commands: [SessionCommand] = []
    var events: [Event] = []
    var outstanding: [OperationID] = []
    var sizes: [MessageID: Int] = [:]

    init(_ client: ClientPlan) {
      let queue = QueueDescription(id: QueueID(0), name: "q", kind: .plain)
      interpreter = Interpreter(clients: [client], queues: [queue])
      report(.opened(incarnation: 1))
      receive(.phase(.load))
    }

    mutating func receive(_ input: Interpreter.Input) {
      var actions: [Interpreter.Action] = []
      interpreter.receive(input, at: now, into: &actions)
      for action in actions {
        switch action {
        case .record(let event): events.append(event.event)
        case .submit(_, let command):
          commands.append(command)
          guard case .publish(let operation, _, let message, let bytes) = command else { continue }
          outstanding.append(operation)
          sizes[message] = bytes
        }
      }
    }

    mutating func report(_ event: SessionEvent) { receive(.session(ClientID(0), event)) }

    mutating func pass(milliseconds: Int) {
      now = now + .milliseconds(milliseconds)
      receive(.tick)
    }

    mutating func complete(_ place: Int, _ outcome: SessionOutcome) {
      let operation = outstanding.remove(at: place)
      report(.completed(operation, outcome))
    }

    /// Each attempt in order, with the original that `ResendTracker` finds for it.
    func attempts(resending: Bool = true) -> [(message: MessageID, original: MessageID?)] {
      var traffic = Traffic()
      traffic.resendsUnconfirmed = resending
      var tracker = ResendTracker(traffic)
      var found: [(message: MessageID, original: MessageID?)] = []
      for event in events {
        let original = tracker.observe(event)
        if case .invoked(let invocation) = event, case .publish(let message) = invocation.action {
          found.append((message, original))
        }
      }
      return found
    }
  }

  /// Publishes messages whose sizes count up from 100, so that a size identifies an original.
  private struct Numbered: Generator {
    var size = 99

    mutating func next(in situation: Situation) -> Step {
      size += 1
      return .invoke(.publish(bytes: size))
    }
  }

  private static let failures: [SessionOutcome] = [
    .indefinite(.nacked, ""), .indefinite(.timeout, ""), .indefinite(.connectionLost, ""),
    .failed(.notWritten), .failed(.returned),
  ]

  private func publisher(window: Int) -> Bench {
    var client = ClientPlan(
      Samples.client(0, .publisher), .publish(Windowed(Numbered(), limit: window)))
    client.resendsUnconfirmed = true
    return Bench(client)
  }

  private func consumer(
    _ supply: Consumption.Supply, change: (inout ClientPlan) -> Void
  ) -> Bench {
    var client = ClientPlan(
      Samples.client(0, .consumer), .consume(Consumption(supply: supply, hold: .seconds(1))))
    change(&client)
    return Bench(client)
  }

  private static func receipt(_ tag: UInt64) -> SessionReceipt {
    SessionReceipt(tag: tag, message: MessageID(rawValue: tag), redelivered: false)
  }

  @Test(arguments: failures)
  func unconfirmedMessagesGoAgainOldestFirstAndBeforeNewOnes(outcome: SessionOutcome) {
    var bench = publisher(window: 2)
    bench.complete(1, outcome)
    bench.complete(0, outcome)
    #expect(bench.outstanding.isEmpty)
    bench.pass(milliseconds: 100)
    bench.complete(0, .confirmed)
    let originals: [UInt32?] = bench.attempts().map { $0.original?.sequence }
    #expect(originals == [nil, nil, 0, 1, nil])
    #expect(bench.attempts().map { $0.message.sequence } == [0, 1, 2, 3, 4])
    #expect(bench.attempts(resending: false).allSatisfy { $0.original == nil })
  }

  @Test func aBrokerThatNacksEverythingGetsTenResendsPerSecond() {
    var bench = publisher(window: 50)
    for _ in 0..<1_000 {
      while !bench.outstanding.isEmpty { bench.complete(0, .indefinite(.nacked, "")) }
      bench.pass(milliseconds: 1)
    }
    #expect(bench.attempts().count == 50 + 10)
  }

  @Test(arguments: 0..<20 as Range<UInt64>) func theTrackerAgreesWithTheClient(seed: UInt64) {
    var draws = SeededGenerator(seed: seed, stream: 1)
    var bench = publisher(window: 8)
    for _ in 0..<300 {
      bench.pass(milliseconds: draws.index(of: 40))
      if bench.outstanding.isEmpty { continue }
      let outcome = draws.index(of: 3) == 0 ? Self.failures[draws.index(of: 5)] : .confirmed
      let place = draws.index(of: bench.outstanding.count)
      bench.complete(place, outcome)
    }
    var firstOfSize: [Int: MessageID] = [:]
    for attempt in bench.attempts() {
      let size = bench.sizes[attempt.message] ?? 0
      #expect(attempt.original == firstOfSize[size])
      if firstOfSize[size] == nil { firstOfSize[size] = attempt.message }
    }
    #expect(firstOfSize.count < bench.sizes.count)
  }

  @Test(arguments: [true, false]) func anAutomaticAckIsRecordedAndNotSent(isPushed: Bool) {
    var bench = consumer(isPushed ? .push(prefetch: 5) : .get(pause: .seconds(1))) {
      $0.acknowledgesAutomatically = true
    }
    if isPushed {
      #expect(bench.commands == [.consume(OperationID(0), queue: "q", prefetch: 0)])
      bench.report(.completed(OperationID(0), .accepted))
    }
    let before = bench.events.count
    bench.report(
      isPushed
        ? .delivered(incarnation: 1, Self.receipt(1))
        : .completed(OperationID(0), .message(incarnation: 1, Self.receipt(1))))
    let ack = Settlement(session: SessionID(0), tag: 1, multiple: false, kind: .ack)
    #expect(bench.events.dropFirst(before + 1).first == .settled(ack))
    bench.receive(.phase(.drain))
    let sent = bench.commands.count { if case .settle = $0 { true } else { false } }
    #expect(sent == 0)
  }

  @Test func aDrainingConsumerWaitsForTheDrain() {
    var bench = consumer(.push(prefetch: 5)) { $0.consumesOnlyInDrain = true }
    bench.pass(milliseconds: 10_000)
    #expect(bench.commands.isEmpty)
    bench.receive(.phase(.drain))
    #expect(bench.commands == [.consume(OperationID(0), queue: "q", prefetch: 5)])
  }

  @Test(.needs(.time)) func anUnlimitedPrefetchHoldsABoundedNumberOfMessages() {
    var bench = consumer(.push(prefetch: 0)) { _ in }
    for tag in 1...UInt64(Interpreter.maximumHeld + 1) {
      bench.report(.delivered(incarnation: 1, Self.receipt(tag)))
    }
    #expect(bench.interpreter.holdings[0].held == Interpreter.maximumHeld)
    #expect(bench.commands.last == .settle(incarnation: 1, tag: 1, multiple: false, kind: .ack))
  }
}
