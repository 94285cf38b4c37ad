import Operations

/// The binary keys of fault and broker events. Those of their evidence are in `EvidenceTable`.
///
/// Even keys are numbers; odd keys are strings and records (see `FieldList`). Never reuse a key.
enum FieldKey {
  /// The fields of a fault event.
  enum Fault {
    static let fault: UInt64 = 2
    static let name: UInt64 = 5
    static let stage: UInt64 = 6
    static let node: UInt64 = 8
    static let detail: UInt64 = 11
    static let evidence: UInt64 = 13
  }

  /// The fields of a broker event; from `leaders` on its evidence, of which one is there at most.
  enum Broker {
    static let kind: UInt64 = 2
    static let node: UInt64 = 4
    static let queue: UInt64 = 6
    static let detail: UInt64 = 9
    static let leaders: UInt64 = 11
    static let lacking: UInt64 = 13
    static let emptiness: UInt64 = 15
    static let log: UInt64 = 17
    static let state: UInt64 = 19
    static let passive: UInt64 = 21
    static let replicas: UInt64 = 23
    static let churn: UInt64 = 25
  }
}

extension FieldList {
  /// The fields of a fault event.
  init(_ event: FaultEvent) {
    typealias Key = FieldKey.Fault
    number(Key.fault, UInt64(event.fault.rawValue))
    text(Key.name, event.name)
    number(Key.stage, UInt64(event.stage.rawValue))
    nodes(Key.node, event.nodes, atMost: HistoryFormat.maximumFaultNodes)
    if !event.detail.isEmpty { text(Key.detail, event.detail) }
    if let evidence = event.evidence { list(Key.evidence, EvidenceTable.fault.encode(evidence)) }
  }

  /// The fields of a broker event.
  init(_ event: BrokerEvent) {
    typealias Key = FieldKey.Broker
    number(Key.kind, UInt64(event.kind.rawValue))
    node(Key.node, event.node)
    number(Key.queue, event.queue.map { UInt64($0.rawValue) })
    if !event.detail.isEmpty { text(Key.detail, event.detail) }
    switch event.evidence {
    case nil: break
    case .leaders(let nodes): list(Key.leaders, EvidenceTable.leaders.encode(nodes))
    case .lacking(let nodes): list(Key.lacking, EvidenceTable.lacking.encode(nodes))
    case .replicas(let replicas): list(Key.replicas, EvidenceTable.replicas.encode(replicas))
    case .emptiness(let evidence): list(Key.emptiness, EvidenceTable.emptiness.encode(evidence))
    case .passive(let evidence): list(Key.passive, EvidenceTable.passive.encode(evidence))
    case .churn(let operation): list(Key.churn, EvidenceTable.churn.encode(operation))
    case .log(.read): list(Key.log, FieldList())
    case .log(.matched(let found)): list(Key.log, EvidenceTable.log.encode(found.row))
    case .node(let state): list(Key.state, EvidenceTable.nodeState.encode(state))
    }
  }

  /// The fields of a `watched` event.
  init(_ watch: HarnessWatch) {
    self = EvidenceTable.watch.encode(watch)
  }
}

extension PayloadInput {
  /// The event behind a tag whose fields are a list; nil if there is no such tag.
  mutating func fieldEvent(_ tag: UInt8) throws(MalformedPayload) -> Event? {
    switch tag {
    case EventTag.fault: .fault(try faultEvent())
    case EventTag.broker: .broker(try brokerEvent())
    case EventTag.watched: .watched(try EvidenceTable.watch.decode(&self))
    default: nil
    }
  }

  private mutating func faultEvent() throws(MalformedPayload) -> FaultEvent {
    typealias Key = FieldKey.Fault
    let start = offset
    var event = FaultEvent(
      fault: FaultID(0), name: "", stage: .began, nodes: [], detail: "")
    var (fault, stage): (FaultID?, FaultStage?)
    try fields { (input, key) throws(MalformedPayload) in
      switch key {
      case Key.fault: fault = FaultID(try input.number())
      case Key.name: event.name = try input.string()
      case Key.stage: stage = try input.named("fault stage")
      case Key.node:
        let node = NodeID(try input.number())
        try input.checkRoom(after: event.nodes.count, atMost: HistoryFormat.maximumFaultNodes)
        event.nodes.append(node)
      case Key.detail: event.detail = try input.string()
      case Key.evidence: event.evidence = try EvidenceTable.fault.decode(&input)
      default: return false
      }
      return true
    }
    guard let fault, let stage else {
      throw MalformedPayload.missing("fault's number or stage", at: start)
    }
    event.fault = fault
    event.stage = stage
    return event
  }

  private mutating func brokerEvent() throws(MalformedPayload) -> BrokerEvent {
    typealias Key = FieldKey.Broker
    let start = offset
    var kind: BrokerEventKind?
    var event = BrokerEvent(kind: .leader)
    try fields { (input, key) throws(MalformedPayload) in
      switch key {
      case Key.kind: kind = try input.named("broker event kind")
      case Key.node: event.node = NodeID(try input.number())
      case Key.queue: event.queue = QueueID(try input.number())
      case Key.detail: event.detail = try input.string()
      case Key.leaders: event.evidence = .leaders(try EvidenceTable.leaders.decode(&input))
      case Key.lacking: event.evidence = .lacking(try EvidenceTable.lacking.decode(&input))
      case Key.replicas: event.evidence = .replicas(try EvidenceTable.replicas.decode(&input))
      case Key.emptiness: event.evidence = .emptiness(try EvidenceTable.emptiness.decode(&input))
      case Key.passive: event.evidence = .passive(try EvidenceTable.passive.decode(&input))
      case Key.churn: event.evidence = .churn(try EvidenceTable.churn.decode(&input))
      case Key.log: event.evidence = .log(try EvidenceTable.log.decode(&input).record)
      case Key.state: event.evidence = .node(try EvidenceTable.nodeState.decode(&input))
      default: return false
      }
      return true
    }
    guard let kind else { throw MalformedPayload.missing("broker event's kind", at: start) }
    event.kind = kind
    if let evidence = event.evidence, !evidence.belongs(to: kind) {
      throw MalformedPayload(
        offset: start, problem: "evidence that a \(kind.name) event cannot carry")
    }
    return event
  }

  /// The case with this number, which people know as a `what`.
  mutating func named<Value: RawRepresentable>(
    _ what: String
  ) throws(MalformedPayload) -> Value where Value.RawValue == UInt8 {
    let start = offset
    let number = try varint()
    guard let value = UInt8(exactly: number).flatMap({ Value(rawValue: $0) }) else {
      throw MalformedPayload(offset: start, problem: "unknown \(what) \(number)")
    }
    return value
  }
}
