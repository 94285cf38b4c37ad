import ClientLogic
import Environment
import Operations
import Testing

@testable import Harness

/// The commands of a consumer that has a lifecycle.
@Suite struct SubscriptionTests {
  private struct Bench {
    var interpreter: Interpreter
    var commands: [SessionCommand] = []
    var completed: [OperationID] = []

    init(_ lifecycle: ConsumerLifecycle) {
      var plan = ClientPlan(
        Samples.client(0, .consumer), .consume(Consumption(prefetch: 5, hold: .seconds(60))))
      plan.lifecycle = lifecycle
      interpreter = Interpreter(
        clients: [plan], queues: [QueueDescription(id: QueueID(0), name: "q", kind: .plain)])
      receive(.session(ClientID(0), .opened(incarnation: 1)), at: 0)
      receive(.phase(.load), at: 0)
    }

    mutating func receive(_ input: Interpreter.Input, at seconds: Int) {
      var actions: [Interpreter.Action] = []
      interpreter.receive(input, at: Instant.zero + .seconds(seconds), into: &actions)
      for case .submit(_, let command) in actions { commands.append(command) }
      for case .record(let timed) in actions {
        if case .completed(let operation, _) = timed.event { completed.append(operation) }
      }
    }

    mutating func accept(_ operation: UInt32, at seconds: Int) {
      receive(.session(ClientID(0), .completed(OperationID(operation), .accepted)), at: seconds)
    }
  }

  private static let churn = ConsumerChurn(
    seed: 1, lifetime: .milliseconds(400), absence: .seconds(1_000))

  @Test(arguments: [(1_000, "stoat"), (0, "stoat-1")])
  func aResubscriptionFollowsCancelOkWithoutQos(sameTag: Int, tag: String) {
    var churn = Self.churn
    churn.sameTag = sameTag
    var bench = Bench(ConsumerLifecycle(churn: churn))
    bench.accept(0, at: 0)
    bench.receive(.tick, at: 1)
    bench.accept(1, at: 1)
    let expected: [SessionCommand] = [
      .subscribe(OperationID(0), Subscription(queue: "q", tag: "stoat", prefetch: 5)),
      .cancel(OperationID(1), tag: "stoat"),
      .subscribe(OperationID(2), Subscription(queue: "q", tag: tag, prefetch: nil)),
    ]
    #expect(bench.commands == expected)
  }

  @Test func aCancelByTheBrokerDuringAPipelinedResubscriptionClosesTheChannel() {
    var churn = Self.churn
    churn.pipelined = 1_000
    var bench = Bench(ConsumerLifecycle(churn: churn))
    bench.accept(0, at: 0)
    bench.receive(.tick, at: 1)
    bench.receive(.session(ClientID(0), .consumerCancelled(incarnation: 1)), at: 2)
    bench.receive(.tick, at: 4)
    for operation in [UInt32(1), 2] { bench.accept(operation, at: 5) }
    bench.receive(.tick, at: 8)
    #expect(bench.commands.count == 3 && bench.commands.last == .closeChannel)
    #expect(bench.completed == [0, 1, 2].map { OperationID($0) })
  }

  @Test func aLateConsumerSubscribesWhenTheLoadEnds() {
    var bench = Bench(ConsumerLifecycle(priority: 3, joinDelay: .seconds(100), churn: Self.churn))
    bench.receive(.tick, at: 5)
    #expect(bench.commands.isEmpty)
    bench.receive(.phase(.recovery), at: 6)
    bench.accept(0, at: 6)
    bench.receive(.tick, at: 50)
    let subscription = Subscription(queue: "q", tag: "stoat", prefetch: 5, priority: 3)
    #expect(bench.commands == [.subscribe(OperationID(0), subscription)])
  }

  @Test func everyDepartureIsDrawn() {
    var churn = Self.churn
    churn.cancelled = 200
    churn.closedChannel = 200
    churn.closedConnection = 200
    churn.dropped = 200
    let drawn = (UInt64(0)..<200).map { churn.turn(of: ClientID(0), number: $0).departure }
    #expect(Set(drawn) == Set(ConsumerChurn.Departure.allCases))
  }
}
