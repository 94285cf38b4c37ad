/// How one type is written as JSON and read back. Bounds apply only to reading.
package struct JSONCodec<Value>: Sendable {
  package let write: @Sendable (Value) -> JSONValue
  private let decode: @Sendable (JSONReader) throws -> Value
  /// Whether a missing key is read like `null`.
  private(set) var isOptional = false

  package init(
    write: @escaping @Sendable (Value) -> JSONValue,
    read: @escaping @Sendable (JSONReader) throws -> Value
  ) {
    self.write = write
    decode = read
  }

  package func read(_ reader: JSONReader) throws(JSONError) -> Value {
    do {
      return try decode(reader)
    } catch {
      throw error as? JSONError ?? reader.mismatch(expected: "a valid value, but \(error)")
    }
  }

  /// A value that is stored as another one. `read` returns nil for what is not `expected`.
  package static func converted<Stored>(
    _ stored: JSONCodec<Stored>, expected: String = "a valid value",
    write: @escaping @Sendable (Value) -> Stored,
    read: @escaping @Sendable (Stored) throws -> Value?
  ) -> Self {
    Self(write: { stored.write(write($0)) }) { reader in
      guard let value = try read(stored.read(reader)) else {
        throw reader.mismatch(expected: expected)
      }
      return value
    }
  }

  /// Rejects values that are not `expected`.
  package func requiring(_ expected: String, _ isValid: @escaping @Sendable (Value) -> Bool) -> Self
  {
    .converted(self, expected: expected, write: { $0 }, read: { isValid($0) ? $0 : nil })
  }

  package static func list<Element>(_ element: JSONCodec<Element>) -> Self
  where Value == [Element] {
    Self(write: { .array($0.map(element.write)) }, read: { try $0.array().map(element.read) })
  }

  /// A list whose elements are valid only at their index, or refer to each other by it.
  package static func list<Element>(
    _ element: @escaping @Sendable (_ index: Int, _ count: Int) -> JSONCodec<Element>
  ) -> Self where Value == [Element] {
    Self(write: { all in .array(all.indices.map { element($0, all.count).write(all[$0]) }) }) {
      let all = try $0.array()
      return try all.indices.map { try element($0, all.count).read(all[$0]) }
    }
  }

  /// Nil is `null`.
  package static func optional<Wrapped>(_ wrapped: JSONCodec<Wrapped>) -> Self
  where Value == Wrapped? {
    var codec = Self(
      write: { $0.map(wrapped.write) ?? JSONValue.null },
      read: { $0.value == .null ? nil : try wrapped.read($0) })
    codec.isOptional = true
    return codec
  }
}

extension JSONCodec<String> {
  package static let string = Self(write: { .string($0) }, read: { try $0.string() })
}

extension JSONCodec<Bool> {
  package static let bool = Self(write: { .bool($0) }, read: { try $0.bool() })
}

extension JSONCodec<UInt64> {
  package static let hex = Self(write: { .hex($0) }, read: { try $0.hex() })
}

extension JSONCodec<Duration> {
  package static let duration = Self(write: { .nanoseconds($0) }, read: { try $0.duration() })

  package static func duration(in range: ClosedRange<Duration>) -> Self {
    Self(write: { .nanoseconds($0) }, read: { try $0.duration(in: range) })
  }
}

extension JSONCodec where Value: FixedWidthInteger & Sendable {
  package static var count: Self { .integer(in: 0...Value.max) }

  package static func integer(in range: ClosedRange<Value> = Value.min...Value.max) -> Self {
    Self(write: { .integer(Int64($0)) }, read: { try $0.integer(in: range) })
  }
}

extension JSONCodec where Value: RawRepresentable<String> & CaseIterable & Sendable {
  package static var choice: Self {
    Self(write: { .string($0.rawValue) }, read: { try $0.choice() })
  }
}

/// A type with one stored form.
package protocol JSONRecord {
  /// That form, usually a `JSONCodec.object`.
  static var codec: JSONCodec<Self> { get }
}

extension JSONRecord {
  package var json: JSONValue { Self.codec.write(self) }

  package init(_ reader: JSONReader) throws(JSONError) { self = try Self.codec.read(reader) }
}

extension JSONCodec where Value: JSONRecord {
  package static var record: Self { Value.codec }
}
