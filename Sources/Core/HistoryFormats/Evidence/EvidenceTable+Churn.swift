import CanonicalJSON
import Environment
import Operations

extension EvidenceTable {
  static let churn = FieldTable<ChurnOperation>(
    blank: ChurnOperation(number: 0, function: .declare, stage: .invoke),
    missing: "queue operation's number, function or stage",
    fields: [
      .required(2, "number", \.number, Codec.count),
      .required(4, "function", \.function, Codec.choice("queue function") { $0.name }),
      .required(6, "stage", \.stage, Codec.choice("operation stage") { $0.name }),
      .optional(8, "message", \.message, Codec.count),
      .optional(10, "witness", \.witnessVersion, Codec.uint32),
      .optional(12, "publisher", \.publisher, Codec.uint32),
      .optional(15, "routing", \.routing, routing.codec),
      .optional(17, "operator", \.byOperator, byOperator.codec),
      .optional(19, "storm", \.storm, storm.codec),
    ])

  private static let storm = FieldTable<StormFault>(
    blank: StormFault(.cut, on: [], from: .zero, to: .zero),
    missing: "storm's version, fault or times",
    fields: [
      .required(2, "version", \.version, Codec.count),
      .required(4, "fault", \.kind, Codec.choice("storm's fault") { $0.name }),
      .list(6, "nodes", \.nodes, Codec.node, style: .mandatory),
      .required(8, "from_ns", \.from.nanoseconds, Codec.int64),
      .required(10, "to_ns", \.to.nanoseconds, Codec.int64),
    ])

  private static let byOperator = FieldTable<OperatorOperation>(
    blank: OperatorOperation(.purge), missing: "operator's version or action",
    fields: [
      .required(2, "version", \.version, Codec.count),
      .required(4, "action", \.action, Codec.choice("operator's action") { $0.name }),
    ])

  private static let routing = FieldTable<RoutingOperation>(
    blank: RoutingOperation(.declare), missing: "routing operation's version or function",
    fields: [
      .required(2, "version", \.version, Codec.count),
      .required(4, "function", \.function, Codec.choice("routing function") { $0.name }),
      .optional(6, "subject", \.subject, Codec.count),
    ])
}

extension Codec {
  /// One of these cases: its raw value in binary, its name in JSONL. Both readers reject others.
  fileprivate static func choice<Value: RawRepresentable & CaseIterable & Sendable>(
    _ what: String, name: @escaping @Sendable (Value) -> String
  ) -> ValueCodec<Value> where Value.RawValue == UInt8 {
    let values = Array(Value.allCases)
    let names = values.map(name)
    return ValueCodec<Value>(
      encode: { list, key, value in list.number(key, UInt64(value.rawValue)) },
      decode: { (input) throws(MalformedPayload) in try input.named(what) },
      json: { value in JSONValue.string(name(value)) },
      parse: { (reader) throws(JSONError) in
        guard let index = names.firstIndex(of: try reader.string()) else {
          throw reader.mismatch(expected: "one of " + names.joined(separator: ", "))
        }
        return values[index]
      })
  }
}
