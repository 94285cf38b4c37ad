import AMQP
import Applications
import Environment
import Harness
import Judging
import Locks
import Operations
import Planning
@testable import RecordingProxy

/// Plays both ends of one program's connections through the tap, and judges the recording.
final class Conversation {
  private final class Log: Sendable {
    let events = Lock<[TimedEvent]>([])
  }

  var run: Recording
  var tap = ConnectionTap(program: 0, node: NodeID(1))
  /// Set by `findings`.
  private(set) var result: RunJudgement?
  private var plan: TestPlan
  private let log = Log()
  private var deliveryTag: UInt64 = 0

  /// Connects, and declares the durable queue `q`.
  init(
    _ kind: QueueKind = .quorum, confirms: Bool = true, arguments: FieldTable = [:],
    accepting accepted: [String] = [], checks: [String] = []
  ) throws {
    var options = PlanOptions()
    (options.kinds, options.applications) = ([kind], ["program"])
    options.applicationOptions.accepted = accepted
    options.applicationOptions.checks = checks
    plan = options.plan()
    let topology = Topology(template: plan.queues[0], capacity: 3, release: nil)
    run = Recording(commands: ["program"], topology: topology) { [log] event in
      log.events.withLock { $0.append(event) }
    }
    run.emit(.phase(.load))
    try connect(confirms: confirms)
    try change(.queue(.declare(QueueDeclaration(queue: "q", durable: true, arguments: arguments))))
  }

  static func frame(_ method: Method) throws -> [UInt8] {
    var writer = WireWriter()
    try writer.method(method, channel: 1, frameMax: 131_072)
    return writer.bytes
  }

  /// The frames that follow a publish or a delivery.
  static func content(_ body: String, _ properties: BasicProperties = .persistent) throws -> [UInt8]
  {
    var writer = WireWriter()
    let method = Method.basic(.publish(exchange: "", routingKey: "", mandatory: false))
    try writer.content(
      method, properties: properties, body: Array(body.utf8), channel: 1, frameMax: 131_072)
    return Array(writer.bytes.dropFirst(try frame(method).count))
  }

  func wait(_ seconds: Int) { run.now = run.now + .seconds(seconds) }

  @discardableResult
  func client(_ method: Method) throws -> [UInt8] {
    tap.pass(try Self.frame(method), isFromClient: true, &run)
  }

  func broker(_ method: Method) throws {
    _ = tap.pass(try Self.frame(method), isFromClient: false, &run)
  }

  func change(_ method: Method) throws {
    try client(method)
    try broker(.queue(.bindOk))
  }

  func connect(confirms: Bool = true, asHelper: Bool = false) throws {
    wait(1)
    (tap, deliveryTag) = (ConnectionTap(program: asHelper ? 2 : 0, node: NodeID(1)), 0)
    _ = tap.pass(ProtocolHeader.bytes, isFromClient: true, &run)
    try broker(.connection(.openOk))
    try client(.channel(.open))
    if confirms { try client(.confirm(.select(noWait: true))) }
  }

  func loseConnection() { tap.close(byClient: false, &run) }

  /// Returns the content as the broker gets it. It passes byte by byte.
  @discardableResult
  func publish(
    _ body: String, to exchange: String = "", key: String = "q",
    _ properties: BasicProperties = .persistent, mandatory: Bool = false
  ) throws -> [UInt8] {
    try client(.basic(.publish(exchange: exchange, routingKey: key, mandatory: mandatory)))
    return try Self.content(body, properties).flatMap { tap.pass([$0], isFromClient: true, &run) }
  }

  func confirmAll() throws { try broker(.basic(.ack(deliveryTag: 0, multiple: true))) }

  func subscribe(to queue: String = "q", noAck: Bool = false) throws {
    try client(.basic(.consume(ConsumeRequest(queue: queue, consumerTag: queue, noAck: noAck))))
    try broker(.basic(.consumeOk(consumerTag: queue)))
  }

  func declare(_ queue: String, _ arguments: FieldTable = [:]) throws {
    try change(
      .queue(.declare(QueueDeclaration(queue: queue, durable: true, arguments: arguments))))
  }

  /// Rejects the last delivery.
  func reject(requeue: Bool = false) throws {
    try client(.basic(.reject(deliveryTag: deliveryTag, requeue: requeue)))
  }

  func inject(_ fault: String, on node: NodeID = NodeID(1)) {
    run.observe(
      FaultEvent(fault: FaultID(0), name: fault, stage: .began, nodes: [node], detail: ""))
  }

  /// Makes it a run of a rehearsal, whose only step begins now.
  func migrate(hasOwnClients: Bool = false, accepting accepted: [String] = []) {
    run.migration = MigrationRecord(hasOwnClients: hasOwnClients, accepted: accepted)
    let step = MigrationRecord.Step("move", at: run.now)
    run.migration?.steps = [step]
    run.scriptPrefix = "migration."
    wait(1)
  }

  func failNode() { run.emit(.broker(BrokerEvent(kind: .nodeDown, node: NodeID(1)))) }

  /// The content as a dead letter from this queue, or as a shovel has moved it from there.
  static func deadLetter(_ content: [UInt8], from queue: String = "q", isShovelled: Bool = false)
    throws -> [UInt8]
  {
    var splitter = FrameSplitter()
    var properties = BasicProperties.persistent
    try splitter.split(content) { bytes, frame in
      guard frame.type == FrameType.header else { return }
      properties.headers = try? RawContentHeader(bytes, frame).headers
    }
    let name = FieldValue.longString(LongString(queue))
    properties.headers?[isShovelled ? "x-shovelled" : "x-death"] = .array([
      .table(isShovelled ? ["src-queue": name] : ["queue": name])
    ])
    return try Self.content("letter", properties)
  }

  /// Returns the content as the program gets it.
  @discardableResult
  func deliver(
    _ content: [UInt8], from queue: String = "q", acks: Bool = true, isRedelivered: Bool = false,
    exchange: String = "", key: String = "q"
  ) throws -> [UInt8] {
    deliveryTag += 1
    try broker(
      .basic(
        .deliver(
          DeliverArguments(
            consumerTag: queue, deliveryTag: deliveryTag, redelivered: isRedelivered,
            exchange: exchange, routingKey: key))))
    let received = tap.pass(content, isFromClient: false, &run)
    if acks { try client(.basic(.ack(deliveryTag: deliveryTag, multiple: false))) }
    return received
  }

  func total(_ measure: MeasureName) -> Int {
    result?.queues.compactMap { $0.count(measure) }.reduce(0, +) ?? 0
  }

  /// The count of each finding about the program, and under `broker` the broker's losses.
  func findings(isDrained: Bool = true) throws -> [String: Int] {
    wait(5)
    let record = run.record()
    run.emit(.phase(.recovery))
    tap.close(byClient: true, &run)
    run.emit(.phase(.drain))
    plan.queues = run.topology.queues.map(\.plan)
    for queue in plan.queues where isDrained {
      run.emit(.broker(BrokerEvent(kind: .drained, queue: queue.id)))
    }
    run.emit(.phase(.done))
    let header = HistoryHeader(
      name: "test", seed: 1, system: "test", originUnixNanoseconds: 0, nodes: plan.nodes,
      queues: plan.queueDescriptions, clients: run.clientDescriptions)
    let events = log.events.withLock { $0 }
    var trails = MessageTrails(header: header, record: record)
    for event in events { trails.observe(event) }
    _ = trails.add(publishes: run.publishes)
    let attribution = ApplicationLosses(trails, plan: plan) { [bytes = run.publishes] offset in
      offset == 0
        ? nil : String(decoding: bytes[(offset + 1)...].prefix(Int(bytes[offset])), as: UTF8.self)
    }
    var judge = try HistoryJudge(plan: plan, header: header, attribution: attribution)
    judge.observe(events.span)
    result = judge.conclude().run
    let lost = total(.lost)
    return Dictionary(
      (result?.application?.findings ?? []).map { ($0.kind.rawValue, $0.count) }
        + (lost > 0 ? [("broker", lost)] : []), uniquingKeysWith: +)
  }
}
