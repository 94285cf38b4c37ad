extension JSONCodec {
  /// An object, described once for reading and writing:
  ///
  ///     JSONCodec<Point>.object { field in
  ///       try Point(x: field("x", \.x, .count), y: field("y", \.y, .count))
  ///     }
  ///
  /// For reading, `field` returns the stored values. For writing, it returns those of the value to
  /// write and emits their keys in the order of the calls, so only `field` may throw. A strict
  /// object rejects unknown keys.
  package static func object(
    _ format: StoredFormat? = nil, isStrict: Bool = false,
    _ describe: @escaping @Sendable (JSONFields<Value>) throws -> Value
  ) -> Self {
    Self { value in
      let fields = JSONFields(.writing(value))
      do { _ = try describe(fields) } catch { preconditionFailure("writing threw \(error)") }
      return .object((format?.header ?? []) + fields.members)
    } read: { reader in
      try format?.check(reader)
      let fields = JSONFields<Value>(.reading(reader))
      fields.isStrict = isStrict
      let value = try describe(fields)
      if isStrict {
        try reader.rejectUnknownMembers(allowed: (format?.header.map(\.name) ?? []) + fields.keys)
      }
      for check in fields.checks { try check(value) }
      return value
    }
  }
}

/// The keys of an object while it is read or written; see `JSONCodec.object`.
package final class JSONFields<Root> {
  fileprivate enum Direction {
    case reading(JSONReader)
    case writing(Root)
  }

  private let direction: Direction
  fileprivate var isStrict = false
  fileprivate var members: [JSONMember] = []
  fileprivate var keys: [String] = []
  fileprivate var checks: [(Root) throws -> Void] = []

  fileprivate init(_ direction: Direction) { self.direction = direction }

  /// The stored object, to look ahead; nil while writing.
  package var reader: JSONReader? {
    if case .reading(let reader) = direction { reader } else { nil }
  }

  /// A key that is always written.
  package func callAsFunction<Value>(
    _ key: String, _ get: (Root) -> Value, _ codec: JSONCodec<Value>
  ) throws(JSONError) -> Value {
    switch direction {
    case .writing(let root):
      let value = get(root)
      members.append(JSONMember(key, codec.write(value)))
      return value
    case .reading(let reader):
      keys.append(key)
      if isStrict, !codec.isOptional { try rejectMisspelling(of: key, in: reader) }
      guard codec.isOptional else { return try codec.read(reader.member(key)) }
      return try codec.read(reader.optional(key) ?? JSONReader(.null, path: reader.path))
    }
  }

  /// Unknown keys are found last, so a misspelled required key would only be called missing.
  private func rejectMisspelling(of key: String, in reader: JSONReader) throws(JSONError) {
    guard reader.value[key] == nil else { return }
    let unread = try reader.members().map(\.name).filter { !keys.contains($0) }
    guard let name = NearestName.find(key, among: unread) else { return }
    throw .field(path: "\(reader.path).\(name)", found: "an unknown key", expected: "\"\(key)\"")
  }

  /// A key that earlier releases did not write.
  package func callAsFunction<Value>(
    _ key: String, _ get: (Root) -> Value, _ codec: JSONCodec<Value>, ifMissing fallback: Value
  ) throws(JSONError) -> Value {
    guard let reader, try reader.optional(key) == nil else { return try self(key, get, codec) }
    keys.append(key)
    return fallback
  }

  /// A key that is omitted for its default, so that adding it changes no earlier digest.
  package func callAsFunction<Value: Equatable>(
    _ key: String, _ get: (Root) -> Value, _ codec: JSONCodec<Value>, omitting fallback: Value
  ) throws(JSONError) -> Value {
    if case .writing(let root) = direction, get(root) == fallback { return fallback }
    return try self(key, get, codec, ifMissing: fallback)
  }

  /// A key that follows from the others. A reader rejects a stored value that does not.
  package func derived<Value: Equatable>(
    _ key: String, _ get: @escaping (Root) -> Value, _ codec: JSONCodec<Value>, from source: String
  ) throws(JSONError) {
    let stored = try self(key, get, codec)
    guard let member = try reader?.member(key) else { return }
    checks.append { root in
      if get(root) == stored { return }
      throw member.mismatch(
        expected: "\(codec.write(get(root)).text()), which follows from \(source)")
    }
  }

  /// Rejects the stored value of `key` unless it is valid.
  package func require(_ isValid: Bool, _ key: String, expected: @autoclosure () -> String)
    throws(JSONError)
  {
    if let reader, !isValid { throw try reader.member(key).mismatch(expected: expected()) }
  }
}
