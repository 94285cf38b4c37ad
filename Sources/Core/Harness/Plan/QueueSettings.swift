package import CanonicalJSON

/// The arguments of a queue, or the definition of a policy: values by key, sorted by key.
package struct QueueSettings: Hashable, Sendable, JSONRecord {
  /// The value of an argument or policy key.
  package enum Value: Hashable, Sendable {
    case integer(Int64)
    case string(String)
    case bool(Bool)
    case list([Value])
  }

  /// A key and its value.
  package struct Entry: Hashable, Sendable {
    package let key: String
    package let value: Value
  }

  package private(set) var entries: [Entry] = []

  package init() {}

  package var isEmpty: Bool { entries.isEmpty }

  package subscript(key: String) -> Value? {
    get { entries.first { $0.key == key }?.value }
    set {
      entries.removeAll { $0.key == key }
      guard let newValue else { return }
      let index = entries.firstIndex { $0.key > key } ?? entries.count
      entries.insert(Entry(key: key, value: newValue), at: index)
    }
  }

  package static let codec = JSONCodec<Self>(
    write: { .object($0.entries.map { JSONMember($0.key, $0.value.json) }) },
    read: { try $0.members().reduce(into: QueueSettings()) { $0[$1.name] = try Value($1.reader) } })
}

extension QueueSettings: ExpressibleByDictionaryLiteral {
  package init(dictionaryLiteral elements: (String, Value)...) {
    for (key, value) in elements { self[key] = value }
  }
}

extension QueueSettings.Value: CustomStringConvertible {
  package var integer: Int64? { if case .integer(let number) = self { number } else { nil } }
  package var string: String? { if case .string(let text) = self { text } else { nil } }

  package var description: String {
    switch self {
    case .integer(let number): "\(number)"
    case .string(let text): text
    case .bool(let flag): "\(flag)"
    case .list(let values): values.map(\.description).joined(separator: ",")
    }
  }

  package var json: JSONValue {
    switch self {
    case .integer(let number): .integer(number)
    case .string(let text): .string(text)
    case .bool(let flag): .bool(flag)
    case .list(let values): .array(values.map(\.json))
    }
  }

  package init(_ reader: JSONReader) throws(JSONError) {
    switch reader.value {
    case .integer(let number): self = .integer(number)
    case .string(let text): self = .string(text)
    case .bool(let flag): self = .bool(flag)
    case .array:
      var values: [Self] = []
      for element in try reader.array() { values.append(try Self(element)) }
      self = .list(values)
    case .null, .object:
      throw reader.mismatch(expected: "a whole number, a string, true, false or a list")
    }
  }
}
