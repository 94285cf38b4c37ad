import AMQP
import ClientLogic
import Harness
import Operations
import Sessions
import SystemControl
import Testing

@Suite struct QueueDefaultsTests {
  private func queue(_ kind: QueueKind, limit: Int = 0) -> QueuePlan {
    var queue = QueuePlan(
      id: QueueID(0), name: "q", kind: kind,
      mirroring: Mirroring(replicas: 0, syncMode: .automatic, promoteOnFailure: .always),
      groupSize: 0, required: [])
    queue.options.deliveryLimit = limit
    return queue
  }

  private func arguments(_ queue: QueuePlan, _ defaults: QueueDefaults) -> FieldTable {
    QueueDeclaration(queue, deadLetters: nil, defaults: defaults).arguments
  }

  @Test(
    arguments: [
      ("rabbitmq", "3.8.9", nil), ("rabbitmq", "3.13.7", nil), ("rabbitmq", "unknown", nil),
      ("rabbitmq", "4.0.5", 1_000_000_000), ("tanzu rabbitmq", "4.1.0-beta.1", 1_000_000_000),
      ("stoat-node", "", nil), ("other", "4.0.0", nil),
    ] as [(String, String, Int64?)])
  func realBrokersAreToldTypeAndLimit(name: String, version: String, limit: Int64?) {
    let defaults = QueueDefaults.suiting(
      SystemDescription(name: name, version: version, settings: []))
    let classic: FieldTable = ["x-queue-type": "classic"]
    #expect(arguments(queue(.plain), defaults) == classic)
    #expect(arguments(queue(.mirrored), defaults) == classic)
    let quorum = arguments(queue(.quorum), defaults)
    #expect(quorum["x-queue-type"]?.text == "quorum")
    #expect(quorum["x-delivery-limit"]?.integer == limit)
    let planned = arguments(queue(.quorum, limit: 7), defaults)
    #expect(planned["x-delivery-limit"]?.integer == 7)
  }

  @Test func theSimulatorSendsOnlyWhatThePlanSays() {
    let (plain, quorum): (FieldTable, FieldTable) = ([:], ["x-queue-type": "quorum"])
    #expect(arguments(queue(.plain), .planOnly) == plain)
    #expect(arguments(queue(.quorum), .planOnly) == quorum)
  }

  @Test func theUsersSettingsOverrideTheDefaults() {
    let defaults = QueueDefaults.suiting(
      SystemDescription(name: "rabbitmq", version: "4.2.5", settings: []))
    var given = queue(.quorum)
    given.options.arguments = [
      "x-delivery-limit": .integer(3), "x-flag": .bool(true), "x-queue-type": .string("stream"),
      "x-list": .list([.string("a"), .integer(1)]),
    ]
    let table = arguments(given, defaults)
    #expect(table["x-delivery-limit"]?.integer == 3)
    #expect(table["x-queue-type"]?.text == "quorum")
    #expect(table["x-flag"] == FieldValue.boolean(true))
    #expect(table["x-list"] == FieldValue.array([.longString(LongString("a")), .int64(1)]))
    var limited = queue(.quorum)
    limited.policy["delivery-limit"] = .integer(-1)
    #expect(arguments(limited, defaults)["x-delivery-limit"]?.integer == nil)
  }

  @Test func aSessionDeclaresWithItsDefaults() throws {
    var bench = DriverBench()
    bench.driver = SessionDriver(
      SessionSettings(
        configuration: SessionConfiguration(), body: DriverBench.body, queueDefaults: .explicitType)
    )
    bench.feed(.start)
    try bench.open()
    _ = bench.take()
    bench.feed(.submit([.declare(OperationID(1), queue: queue(.plain), deadLetters: nil)]))
    let expected = QueueDeclaration(
      queue: "q", durable: true, arguments: ["x-queue-type": "classic"])
    #expect(try bench.methods() == [.queue(.declare(expected))])
  }
}
