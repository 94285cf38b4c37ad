/// The keys `format` and `version`, with which a stored JSON file begins.
package struct StoredFormat: Hashable, Sendable {
  package let name: String
  package let version: Int64

  package init(_ name: String, version: Int64 = 1) {
    self.name = name
    self.version = version
  }

  package var header: [JSONMember] {
    [JSONMember("format", .string(name)), JSONMember("version", .integer(version))]
  }

  /// A file that is written but never read back.
  package func document(_ members: KeyValuePairs<String, JSONValue>) -> JSONValue {
    .object(header + members.map { JSONMember($0.key, $0.value) })
  }

  package func check(_ reader: JSONReader) throws(JSONError) {
    let format = try reader.member("format")
    guard format.value == .string(name) else { throw format.mismatch(expected: "\"\(name)\"") }
    let stated = try reader.member("version")
    guard stated.value == .integer(version) else {
      throw stated.mismatch(expected: "\(version), the only supported version")
    }
  }

  package func isLaterVersion(_ document: JSONValue) -> Bool {
    guard case .integer(let stated)? = document["version"] else { return false }
    return document["format"] == .string(name) && stated > version
  }
}
