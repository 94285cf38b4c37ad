import CanonicalJSON
import Operations

extension EvidenceTable {
  static let churn = FieldTable<ChurnOperation>(
    blank: ChurnOperation(number: 0, function: .declare, stage: .invoke),
    missing: "queue operation's number, function or stage",
    fields: [
      .required(2, "number", \.number, Codec.count),
      .required(4, "function", \.function, churnFunction),
      .required(6, "stage", \.stage, churnStage),
      .optional(8, "message", \.message, Codec.count),
      .optional(10, "witness", \.witnessVersion, Codec.uint32),
      .optional(12, "publisher", \.publisher, Codec.uint32),
      .optional(15, "routing", \.routing, routing.codec),
    ])

  private static let routing = FieldTable<RoutingOperation>(
    blank: RoutingOperation(.declare), missing: "routing operation's version or function",
    fields: [
      .required(2, "version", \.version, Codec.count),
      .required(
        4, "function", \.function,
        Codec.choice("routing function", RoutingOperation.Function.allCases.map { ($0, $0.name) })),
      .optional(6, "subject", \.subject, Codec.count),
    ])

  private static let churnFunction: ValueCodec<ChurnOperation.Function> = Codec.choice(
    "queue function", ChurnOperation.Function.allCases.map { ($0, $0.name) })

  private static let churnStage: ValueCodec<ChurnOperation.Stage> = Codec.choice(
    "operation stage", ChurnOperation.Stage.allCases.map { ($0, $0.name) })
}

extension Codec {
  /// One of these cases: its raw value in binary, its name in JSONL. Both readers reject others.
  fileprivate static func choice<Value: RawRepresentable & Sendable>(
    _ what: String, _ cases: [(Value, String)]
  ) -> ValueCodec<Value> where Value.RawValue == UInt8 {
    let values: [Value] = cases.map { $0.0 }
    let numbers: [UInt64] = values.map { UInt64($0.rawValue) }
    let names: [String] = cases.map { $0.1 }
    return ValueCodec<Value>(
      encode: { list, key, value in list.number(key, UInt64(value.rawValue)) },
      decode: { (input) throws(MalformedPayload) in
        let start = input.offset
        let number = try input.varint()
        guard let index = numbers.firstIndex(of: number) else {
          throw MalformedPayload(offset: start, problem: "unknown \(what) \(number)")
        }
        return values[index]
      },
      json: { value in
        let index = numbers.firstIndex(of: UInt64(value.rawValue))
        return JSONValue.string(index.map { names[$0] } ?? "")
      },
      parse: { (reader) throws(JSONError) in
        guard let index = names.firstIndex(of: try reader.string()) else {
          throw reader.mismatch(expected: "one of " + names.joined(separator: ", "))
        }
        return values[index]
      })
  }
}
