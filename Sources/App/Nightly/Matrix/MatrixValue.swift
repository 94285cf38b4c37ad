import Planning
import CanonicalJSON
import Environment
import Scenarios
import Systems
import YAMLDocuments

/// The value that a nightly file gives to one option of `stoat compare`.
package struct MatrixValue: Sendable {
  /// The option, without its dashes.
  package let name: String
  /// A scalar, the elements of a list, or a map as sorted `key=value`. Empty if it is not given.
  package private(set) var items: [String] = []
  package let line: Int?
  private(set) var isMap = false
  /// Whether this scenario comes from `scenario: all`, so that it is skipped where it cannot run.
  package private(set) var isOptional = false

  static let scenario = "scenario"

  /// The option that a key of the file stands for.
  static func optionName(_ key: String) -> String {
    let name = String(key.drop { $0 == "-" })
    return ["schedule": scenario, "queue-types": "kinds"][name] ?? name
  }

  /// The name of an option in commands and labels. Stores record the released name.
  static func shownName(_ option: String) -> String { option == "kinds" ? "queue-types" : option }

  /// The values of a map of options, in their order.
  static func all(in map: JSONReader, of document: YAMLDocument) throws -> [MatrixValue] {
    try options(in: map).map { try MatrixValue($0.name, $0.reader, in: document) }
  }

  /// The members of a map by option name; throws if two keys name the same option.
  static func options(in map: JSONReader) throws -> [(name: String, reader: JSONReader)] {
    var found: [(name: String, reader: JSONReader)] = []
    for member in try map.members() {
      let name = optionName(member.name)
      guard !found.contains(where: { $0.name == name }) else {
        throw JSONError.field(
          path: member.reader.path, found: "a second \"\(name)\"", expected: "each option once")
      }
      found.append((name, member.reader))
    }
    return found
  }

  init(_ name: String, _ reader: JSONReader, in document: YAMLDocument) throws {
    self.name = name
    line = document.line(of: reader.path)
    switch reader.value {
    case .null: break
    case .array: items = try reader.array().map { try Self.scalar($0) }
    case .object:
      let given = try reader.members().filter { $0.reader.value != .null }
      items = try given.map { member in "\(member.name)=\(try Self.scalar(member.reader))" }
      items.sort()
      isMap = true
    default: items = [try Self.scalar(reader)]
    }
    if name == Self.scenario { items = items.map { ScenarioLibrary.canonicalName($0) ?? $0 } }
  }

  /// The text of a string, number or boolean.
  static func scalar(_ reader: JSONReader) throws -> String {
    switch reader.value {
    case .string(let text) where !text.trimmingSpace.isEmpty: return text.trimmingSpace
    case .integer, .bool: return reader.value.text()
    default: throw reader.mismatch(expected: "a name, a number, true or false")
    }
  }

  /// The value in one piece, by which values are compared. It may contain credentials.
  var text: String { items.joined(separator: name == "expect" ? " " : ",") }

  /// The value without credentials.
  package var shown: String {
    var safe = self
    safe.items = items.map { item -> String in
      let cleaned = QueueOptionSecrets.hidden(in: ["--\(name)", item])[1]
      guard name == "attach" || (cleaned.contains("://") && cleaned.contains(byte: "@")) else {
        return cleaned
      }
      let addresses = item.fields(separatedBy: ",").map { uri -> String in
        (try? AttachedAddress(parsing: uri.trimmingSpace))?.uri() ?? "(an address)"
      }
      return addresses.joined(separator: ",")
    }
    return safe.text
  }

  /// One value per scenario if this names several, as a list, a suite or `all`; otherwise itself.
  var alternatives: [MatrixValue] {
    guard name == Self.scenario, !isMap, !items.isEmpty else { return [self] }
    // The name of a file may contain a comma.
    let names = items.flatMap { $0.contains(byte: ".") ? [$0] : $0.fields(separatedBy: ",") }
    guard !names.isEmpty else { return [self] }
    return names.flatMap { written -> [MatrixValue] in
      if WrittenName.matches(written, ScenarioLibrary.suiteName) {
        return ScenarioLibrary.suite.map { with([$0], isOptional: true) }
      }
      guard WrittenName.matches(written, "all") else {
        let name = ScenarioLibrary.canonicalName(written) ?? written.trimmingSpace
        return [with([name], isOptional: isOptional)]
      }
      let library = ScenarioLibrary.portable.map(\.name).filter { $0 != ScenarioLibrary.none.name }
      return library.map { with([$0], isOptional: true) }
    }
  }

  /// Whether an `exclude` entry with this value covers `other`. A map covers any that contains it.
  func covers(_ other: MatrixValue) -> Bool {
    guard name == other.name else { return false }
    guard isMap, !items.isEmpty else { return text == other.text }
    return items.allSatisfy { other.items.contains($0) }
  }

  /// Two maps are combined, and this one's members win. Any other value replaces `base`.
  func overlaying(_ base: MatrixValue) -> MatrixValue {
    guard isMap, base.isMap else { return self }
    func key(_ item: String) -> String { String(item.prefix { $0 != "=" }) }
    let own = Set(items.map { key($0) })
    let inherited: [String] = base.items.filter { !own.contains(key($0)) }
    return with((inherited + items).sorted())
  }

  func with(_ items: [String], isOptional: Bool = false) -> MatrixValue {
    var copy = self
    copy.items = items
    copy.isOptional = isOptional
    return copy
  }
}
