import Environment

// Accessors for files that people write. Stored data is read with the exact ones.
extension JSONReader {
  /// The case of `type` that the value names, matched by `WrittenName`.
  package func writtenChoice<Choice: RawRepresentable<String> & CaseIterable>(
    of type: Choice.Type = Choice.self
  ) throws(JSONError) -> Choice {
    if case .string(let name) = value, let found = WrittenName.choice(name, of: type) {
      return found
    }
    return try choice(of: type)
  }

  /// A duration with a unit, as `Duration(written:)` reads it.
  package func writtenDuration() throws(JSONError) -> Duration {
    guard let parsed = Duration(written: scalarText) else {
      throw mismatch(expected: Duration.expectedForm(insteadOf: scalarText))
    }
    return parsed
  }

  /// A number of bytes within `range`, with or without a unit.
  package func writtenSize(in range: ClosedRange<Int>) throws(JSONError) -> Int {
    guard let bytes = ByteSize.bytes(written: scalarText), range.contains(bytes) else {
      throw mismatch(
        expected: "a size from \(ByteSize.written(range.lowerBound)) to "
          + "\(ByteSize.written(range.upperBound)), in bytes or with a unit such as MiB or MB")
    }
    return bytes
  }

  /// The object with its keys spelled as in `allowed`; throws for an unknown or repeated key.
  package func withCanonicalKeys(_ allowed: [String]) throws(JSONError) -> JSONReader {
    var renamed: [JSONMember] = []
    for (name, reader) in try members() {
      let key = WrittenName.find(name, among: allowed) ?? name
      if allowed.contains(key), renamed.contains(where: { $0.name == key }) {
        throw .field(path: reader.path, found: "a second \"\(key)\"", expected: "each key once")
      }
      renamed.append(JSONMember(key, reader.value))
    }
    let result = JSONReader(.object(renamed), path: path)
    try result.rejectUnknownMembers(allowed: allowed)
    return result
  }

  /// A string or an integer as it was typed; empty for other values.
  private var scalarText: String {
    switch value {
    case .string(let text): text
    case .integer(let number): String(number)
    default: ""
    }
  }
}
