import AMQP
import CanonicalJSON
import Environment
import RecordingProxy
import TestSupport
import Testing

@testable import Rehearsal

/// What the generated clients do with an export.
@Suite struct LoadPlanTests: RehearsalPlanning {
  let scratch: ScratchDirectory

  init() throws { scratch = try ScratchDirectory() }

  /// Each binding leads from an exchange to a queue.
  private func load(
    _ queues: [(String, JSONValue)], bindings: [(String, String, JSONValue)] = [],
    retrying: [String] = []
  ) async throws -> LoadPlan {
    let export: JSONValue = [
      "rabbit_version": "3.13.7",
      "queues": .array(
        queues.map { ["vhost": "/", "name": .string($0), "durable": true, "arguments": $1] }),
      "bindings": .array(
        bindings.map {
          [
            "vhost": "/", "source": .string($0), "destination": .string($1),
            "destination_type": "queue", "routing_key": "", "arguments": $2,
          ]
        }),
    ]
    return try #require(await plan(export.text()) { $0.retryQueues = retrying }.load)
  }

  private func stream(_ key: String, through exchange: String = "", in load: LoadPlan) throws
    -> LoadPlan.Stream
  {
    try #require(load.streams.first { $0.route.key == key && $0.route.exchange == exchange })
  }

  @Test func messagesAreFollowedThroughRetryQueuesAndShovels() async throws {
    let load = try #require(await plan().load)
    func ends(_ exchange: String, _ key: String) throws -> [String] {
      try stream(key, through: exchange, in: load).path.ends
        .map { $0.isStandIn ? "elsewhere" : $0.name }.sorted()
    }
    #expect(try ends("orders", "order.paid") == ["elsewhere", "orders.paid"])
    #expect(try ends("retry", "10m") == ["unrouted"])
    #expect(try ends("", "payments.retry.30s") == ["ledger.sync", "payments.capture"])
    #expect(!load.streams.contains { $0.route.exchange == "cache" })
  }

  @Test(arguments: [false, true]) func aQueueWithATTLHasConsumersUnlessItIsNamed(isNamed: Bool)
    async throws
  {
    let plan = try await plan { $0.retryQueues = isNamed ? ["(?i)retry"] : [] }
    let load = try #require(plan.load)
    #expect(load.consumed.contains { $0.name == "retry.orders.5s" } == !isNamed)
    #expect(plan.notes.contains { $0.contains("--retry-queues '(?i)retry'") } == !isNamed)
    // A consumer's own backlog would expire without any migration.
    #expect(try stream("retry.orders.1m", in: load).backlog == (isNamed ? 200 : 0))
  }

  /// Each queue expires its messages into a fanout exchange that leads to all of them.
  @Test(arguments: [3, 50]) func retryQueuesThatMultiplyMessagesAreLeftOut(count: Int) async throws
  {
    let names = (0..<count).map { "q\($0)" }
    let retry: JSONValue = ["x-message-ttl": 1000, "x-dead-letter-exchange": "amq.fanout"]
    let load = try await load(
      names.map { ($0, retry) } + [("end", [:])],
      bindings: (names + ["end"]).map { ("amq.fanout", $0, [:]) }, retrying: ["^q"])
    #expect(load.streams.map(\.route.key) == ["end"] && load.unusedRoutes.count == count + 1)
    #expect(load.notes.count == 1)
  }

  @Test func aConsumerRejectsOnlyWhereTheMessageIsKept() async throws {
    let load = try await load(
      [
        ("kept", ["x-dead-letter-exchange": "amq.headers"]), ("plain", [:]), ("dead", [:]),
        ("mistyped", ["x-dead-letter-exchange": "", "x-dead-letter-routing-key": "ded"]),
      ],
      bindings: [
        ("amq.match", "kept", ["tier": "gold"]), ("amq.headers", "dead", ["tier": "gold"]),
      ]
    )
    let rejecting = load.streams.filter { $0.rejection != nil }
    #expect(rejecting.map(\.route.exchange) == ["amq.match"])
    #expect(rejecting.first?.rejection?.ends.map(\.name) == ["dead"])
  }

  @Test func queuesThatRejectPublishesAreFullUnlessThatLosesMessages() async throws {
    func limited(_ length: Int64) -> JSONValue {
      ["x-max-length": .integer(length), "x-overflow": "reject-publish"]
    }
    let load = try await load([
      ("small", limited(300)), ("huge", limited(1_000_000)), ("dead", limited(10)),
      ("ring", ["x-max-length": 30]),
      ("work", ["x-dead-letter-exchange": "", "x-dead-letter-routing-key": "dead"]),
    ])
    #expect(load.queues.values.filter(\.isFull).map(\.name.name) == ["small"])
    #expect(load.unfilled.map(\.name).sorted() == ["dead", "huge"])
    let backlogs = try ["small", "huge", "dead", "ring"].map { try stream($0, in: load).backlog }
    #expect(backlogs == [300, 200, 5, 15])
  }

  @Test func aQueueWithAShortTTLHasNoBacklog() async throws {
    let times: [Int64] = [5_000, 119_000, 120_000, 900_000]
    let load = try await load(times.map { ("q\($0)", ["x-message-ttl": .integer($0)]) })
    #expect(try times.map { try stream("q\($0)", in: load).backlog } == [0, 0, 200, 200])
  }

  @Test(arguments: ["nothing", "dead letter", "body", "user", "expiration"])
  func aChangedMessageIsNoticed(change: String) async throws {
    let habits = LoadState.Habits(redeclares: true, rebinds: true, rejects: true, user: "app")
    var altered = 0
    let state = try await LoadState(load([("work", [:])]), habits: habits) { _ in altered += 1 }
    var message = state.message(number: 6, ofStream: 0).1
    if change == "body" { message.body = [] }
    if change == "user" { message.properties.userID = nil }
    if change == "expiration" || change == "dead letter" { message.properties.expiration = nil }
    if change == "dead letter" { message.properties.headers = ["x-death": .array([])] }
    let arguments = DeliverArguments(
      consumerTag: "", deliveryTag: 1, redelivered: false, exchange: "", routingKey: "work")
    state.verify(
      ChannelDelivery(
        incarnation: 1, arguments: arguments, properties: message.properties, body: message.body),
      from: QueueName(vhost: "/", name: "work"))
    #expect(altered == (change == "nothing" || change == "dead letter" ? 0 : 1))
  }

  @Test func aRetryQueueWithALimitIsNotOverfilled() async throws {
    let retry: JSONValue = [
      "x-message-ttl": 2000, "x-max-length": 10, "x-dead-letter-exchange": "",
      "x-dead-letter-routing-key": "work",
    ]
    let load = try await load([("retry", retry), ("work", [:])], retrying: ["retry"])
    let stream = try stream("retry", in: load)
    #expect(stream.interval == .milliseconds(400) && stream.backlog == 0)
  }
}
