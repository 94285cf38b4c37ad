import Environment
import Operations

/// The field table of each evidence type. A new field needs one row here for both formats.
///
/// Even keys are numbers; odd keys are strings and records (see `FieldList`). Never reuse a key.
enum EvidenceTable {
  static let fault = FieldTable<FaultEvidence>(
    blank: FaultEvidence(),
    fields: [
      .mappedList(
        3, "figures", \.figures, figure.codec, atMost: HistoryFormat.maximumFigures,
        toRow: { (item: FaultFigure) -> FigureRow in
          FigureRow(name: item.name, node: item.node, value: item.value)
        },
        toItem: { (row: FigureRow) -> FaultFigure? in row.figure }),
      .list(
        5, "incarnations", \.incarnations, incarnation.codec,
        atMost: HistoryFormat.maximumIncarnations),
    ])

  private static let figure = FieldTable<FigureRow>(
    blank: FigureRow(name: nil, node: nil, value: 0), missing: "figure's name or value",
    fields: [
      .required(2, "name", \.name, Codec.figureName),
      .optional(4, "node", \.node, Codec.node),
      .required(6, "value", \.value, Codec.int64),
    ])

  private static let incarnation = FieldTable<IncarnationChange>(
    blank: IncarnationChange(node: NodeID(0), before: nil, after: nil),
    missing: "incarnation's node",
    fields: [
      .required(2, "node", \.node, Codec.node),
      .optional(5, "before", \.before, Codec.text(bytes: HistoryFormat.maximumIncarnationBytes)),
      .optional(7, "after", \.after, Codec.text(bytes: HistoryFormat.maximumIncarnationBytes)),
    ])

  static let leaders: FieldTable<[NodeID]> = nodes("leaders")
  static let lacking: FieldTable<[NodeID]> = nodes("lacking")

  /// A record whose only field is a list of nodes.
  static func nodes(_ name: String) -> FieldTable<[NodeID]> {
    FieldTable<[NodeID]>(blank: [], fields: [.list(2, name, \.self, Codec.node, style: .mandatory)])
  }

  static let replicas = FieldTable<[ReplicaSight]>(
    blank: [], fields: [.list(3, "replicas", \.self, replicaSight.codec, style: .mandatory)])

  private static let replicaSight = FieldTable<ReplicaSight>(
    blank: ReplicaSight(node: NodeID(0)), missing: "replica's node, presence or state",
    fields: [
      .required(2, "node", \.node, Codec.node),
      .required(4, "online", \.isOnline, Codec.flag),
      .required(6, "synchronised", \.isSynchronised, Codec.flag),
    ])

  static let emptiness = FieldTable<EmptinessEvidence>(
    blank: EmptinessEvidence(looks: nil, isOpen: false, isWell: nil), missing: "proof's openness",
    fields: [
      .optional(2, "looks", \.looks, Codec.count),
      .required(4, "open", \.isOpen, Codec.flag),
      .optional(6, "well", \.isWell, Codec.flag),
      .list(8, "unasked", \.unasked, Codec.node),
      .list(10, "strangers", \.strangers, Codec.node),
      .list(13, "queues", \.queues, queueCount.codec),
      .list(
        15, "replicas", \.replicas, replicaCount.codec, atMost: HistoryFormat.maximumReplicaCounts),
    ])

  private static let queueCount = FieldTable<QueueCount>(
    blank: QueueCount(seenBy: NodeID(0), ready: nil, unacknowledged: nil), missing: "count's node",
    fields: [
      .required(2, "seen_by", \.seenBy, Codec.node),
      .optional(4, "ready", \.ready, Codec.count),
      .optional(6, "unacknowledged", \.unacknowledged, Codec.count),
    ])

  private static let replicaCount = FieldTable<ReplicaCount>(
    blank: ReplicaCount(seenBy: NodeID(0), replica: NodeID(0), depth: nil),
    missing: "count's node, replica or presence",
    fields: [
      .required(2, "seen_by", \.seenBy, Codec.node),
      .required(8, "replica", \.replica, Codec.node),
      .optional(10, "depth", \.depth, Codec.count),
      .required(12, "online", \.isOnline, Codec.flag),
    ])

  /// In JSONL, the member `passive` distinguishes this from `emptiness`, so it is always written.
  static let passive = FieldTable<PassiveEvidence>(
    blank: PassiveEvidence(looks: nil),
    fields: [
      .optional(2, "looks", \.looks, Codec.count),
      .list(5, "passive", \.counts, passiveCount.codec, style: .alwaysWritten),
      .list(6, "unasked", \.unasked, Codec.node),
      .list(8, "strangers", \.strangers, Codec.node),
      .optional(10, "consumers", \.consumers, Codec.count),
      .optional(12, "held", \.held, Codec.count),
      .optional(14, "empty_gets", \.emptyGets, Codec.count),
      .optional(16, "flushed", \.isFlushed, Codec.flag),
    ])

  private static let passiveCount = FieldTable<PassiveCount>(
    blank: PassiveCount(seenBy: NodeID(0), ready: 0, consumers: 0),
    missing: "count's node, messages or consumers",
    fields: [
      .required(2, "seen_by", \.seenBy, Codec.node),
      .required(4, "ready", \.ready, Codec.count),
      .required(6, "consumers", \.consumers, Codec.count),
    ])

  /// `LogRecord.read` has none of these fields, so the binary reader requires none.
  static let log = FieldTable<LogRow>(
    blank: LogRow(pattern: nil, line: "", unixNanoseconds: nil),
    fields: [
      .optional(3, "pattern", \.pattern, Codec.text()),
      .required(5, "line", \.line, Codec.text()),
      .optional(6, "unix_ns", \.unixNanoseconds, Codec.int64),
    ])

  static let nodeState = FieldTable<NodeState>(
    blank: NodeState(),
    fields: [
      .optional(2, "process", \.hasProcess, Codec.flag),
      .optional(4, "port_open", \.isPortOpen, Codec.flag),
      .optional(6, "serving", \.isServing, Codec.flag),
      .optionalNodes(9, "partitioned", \.partitioned),
      .optionalNodes(11, "unseen", \.unseen),
    ])

  static let watch = FieldTable<HarnessWatch>(
    blank: HarnessWatch(),
    fields: [
      .optional(2, "loop_lag_ns", \.loopLag, Codec.duration),
      .optional(4, "relay_lag_ns", \.relayLag, Codec.duration),
      .optional(6, "stolen_per_mille", \.stolenPerMille, Codec.uint32),
      .optional(8, "load_hundredths", \.loadHundredths, Codec.uint32),
      .list(11, "host_outages", \.hostOutages, hostOutage.codec),
    ])

  private static let hostOutage = FieldTable<HostOutage>(
    blank: HostOutage(of: "", .isolated, from: .zero),
    missing: "host outage's host, state or start",
    fields: [
      .required(2, "version", \.storedVersion, Codec.count),
      .required(5, "host", \.host, Codec.text(bytes: 255)),
      .required(7, "state", \.storedState, Codec.text(bytes: 32)),
      .required(8, "from_ns", \.storedStart, Codec.duration),
      .optional(10, "to_ns", \.storedEnd, Codec.duration),
    ])
}

/// A `FaultFigure` as stored. The name is nil if this version does not know it.
struct FigureRow: Sendable {
  var name: FaultFigure.Name?
  var node: NodeID?
  var value: Int64

  var figure: FaultFigure? { name.map { FaultFigure($0, value, of: node) } }
}

/// A `LogRecord` as stored. Without a pattern it is `read`.
struct LogRow: Sendable {
  var pattern: String?
  var line: String
  var unixNanoseconds: Int64?

  var record: LogRecord {
    guard let pattern else { return .read }
    return .matched(LogLine(pattern: pattern, line: line, unixNanoseconds: unixNanoseconds))
  }
}

extension LogLine {
  var row: LogRow { LogRow(pattern: pattern, line: line, unixNanoseconds: unixNanoseconds) }
}

extension HostOutage {
  /// Later versions may only add fields and states.
  fileprivate var storedVersion: Int {
    get { Self.version }
    set { _ = newValue }
  }

  /// A state that this version does not know still spoils the run.
  fileprivate var storedState: String {
    get { state.rawValue }
    set { state = State(rawValue: newValue) ?? .isolated }
  }

  fileprivate var storedStart: Duration {
    get { from - .zero }
    set { from = .zero + newValue }
  }

  fileprivate var storedEnd: Duration? {
    get { to.map { $0 - .zero } }
    set { to = newValue.map { .zero + $0 } }
  }
}
