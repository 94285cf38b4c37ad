import CanonicalJSON
import Environment
import Operations

/// How a value is written and read: `encode` and `decode` in binary, `json` and `parse` in JSONL.
struct ValueCodec<Value>: Sendable {
  /// Whether the value has fields of its own.
  var isRecord = false
  /// Appends the given key and the value.
  let encode: @Sendable (inout FieldList, UInt64, Value) -> Void
  /// Reads the value that follows a key.
  let decode: @Sendable (inout PayloadInput) throws(MalformedPayload) -> Value
  let json: @Sendable (Value) -> JSONValue
  let parse: @Sendable (JSONReader) throws(JSONError) -> Value
}

/// The codecs of scalar values.
enum Codec {
  static let flag = ValueCodec<Bool>(
    encode: { list, key, value in list.flag(key, value) },
    decode: { (input) throws(MalformedPayload) in try input.flag() },
    json: { value in JSONValue.bool(value) },
    parse: { (reader) throws(JSONError) in try reader.bool() })

  static let node = ValueCodec<NodeID>(
    encode: { list, key, value in list.node(key, value) },
    decode: { (input) throws(MalformedPayload) in NodeID(try input.number()) },
    json: { value in JSONValue.string(value.description) },
    parse: { (reader) throws(JSONError) in try reader.node() })

  /// A non-negative number.
  static let count = ValueCodec<Int>(
    encode: { list, key, value in list.count(key, value) },
    decode: { (input) throws(MalformedPayload) in try input.amount() },
    json: { value in JSONValue.integer(Int64(value)) },
    parse: { (reader) throws(JSONError) in try reader.integer(in: 0...Int.max) })

  static let uint32 = ValueCodec<UInt32>(
    encode: { list, key, value in list.number(key, UInt64(value)) },
    decode: { (input) throws(MalformedPayload) in try input.number() },
    json: { value in JSONValue.integer(Int64(value)) },
    parse: { (reader) throws(JSONError) in try reader.integer(in: 0...UInt32.max) })

  static let int64 = ValueCodec<Int64>(
    encode: { list, key, value in list.signed(key, value) },
    decode: { (input) throws(MalformedPayload) in unzigzag(try input.varint()) },
    json: { value in JSONValue.integer(value) },
    parse: { (reader) throws(JSONError) in try reader.integer(in: Int64.min...Int64.max) })

  /// Whole nanoseconds. A negative duration is written as zero.
  static let duration = ValueCodec<Duration>(
    encode: { list, key, value in list.number(key, UInt64(value.nonNegativeNanoseconds)) },
    decode: { (input) throws(MalformedPayload) in Duration.nanoseconds(try input.amount()) },
    json: { value in JSONValue.integer(value.nonNegativeNanoseconds) },
    parse: { (reader) throws(JSONError) in
      let nanoseconds: Int = try reader.integer(in: 0...Int.max)
      return Duration.nanoseconds(nanoseconds)
    })

  /// A name that this version does not know is read as nil.
  static let figureName = ValueCodec<FaultFigure.Name?>(
    encode: { list, key, value in list.number(key, value.map { UInt64($0.rawValue) }) },
    decode: { (input) throws(MalformedPayload) in
      let number = try input.varint()
      return UInt8(exactly: number).flatMap { FaultFigure.Name(rawValue: $0) }
    },
    json: { value in JSONValue.string(value?.name ?? "") },
    parse: { (reader) throws(JSONError) in
      let name = try reader.string()
      return FaultFigure.Name.allCases.first { $0.name == name }
    })

  /// A string, truncated to `limit` bytes on writing. Only the binary reader rejects a longer one.
  static func text(bytes limit: Int = HistoryFormat.maximumStringBytes) -> ValueCodec<String> {
    ValueCodec<String>(
      encode: { list, key, value in list.text(key, value, bytes: limit) },
      decode: { (input) throws(MalformedPayload) in try input.string(atMost: limit) },
      json: { value in JSONValue.string(value.cut(toBytes: limit)) },
      parse: { (reader) throws(JSONError) in try reader.string() })
  }
}

extension Duration {
  fileprivate var nonNegativeNanoseconds: Int64 { Swift.max(0, self.nanoseconds) }
}

extension PayloadInput {
  /// Zero or one.
  fileprivate mutating func flag() throws(MalformedPayload) -> Bool {
    let start = offset
    let value = try varint()
    guard value <= 1 else {
      throw MalformedPayload(offset: start, problem: "invalid boolean: \(value)")
    }
    return value == 1
  }

  /// A non-negative number that fits an `Int`.
  fileprivate mutating func amount() throws(MalformedPayload) -> Int {
    let start = offset
    guard let value = Int(exactly: try varint()) else {
      throw MalformedPayload(offset: start, problem: "a number beyond 63 bits")
    }
    return value
  }
}
