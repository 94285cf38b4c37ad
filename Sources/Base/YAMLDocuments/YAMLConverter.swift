import CanonicalJSON
import Environment

/// Turns the nodes of a YAML text into JSON values, and notes the line of each by its path.
struct YAMLConverter {
  /// The deepest nesting of mappings and lists.
  static let depthLimit = 16
  /// The message for a document that exceeds `depthLimit`.
  static let tooDeep = "nested too deeply; the limit is \(depthLimit) levels"
  /// The longest name of a member, in bytes.
  static let nameLimit = 64

  let file: String
  let allowsNull: Bool
  /// The lines by path.
  private(set) var lines: [String: Int] = [:]

  /// The value of `node`, which stands at `path`.
  mutating func value(
    of node: YAMLNode, path: String, depth: Int
  ) throws(DocumentError) -> JSONValue {
    if lines[path] == nil { lines[path] = node.line }
    guard !node.hasAnchor else {
      throw refusal(node, path, found: "an anchor (&)", expected: "none: aliases are not supported")
    }
    guard depth < Self.depthLimit else {
      throw DocumentError(file: file, line: node.line, path: path, problem: Self.tooDeep)
    }
    try refuseTag(of: node, path)
    switch node.content {
    case .scalar(let text, let isPlain):
      return isPlain ? try plainScalar(text, node, path) : .string(text)
    case .mapping(let mapping): return try self.mapping(mapping, path, depth)
    case .sequence(let sequence):
      var elements: [JSONValue] = []
      for element in sequence {
        try elements.append(
          value(of: element, path: "\(path)[\(elements.count)]", depth: depth + 1))
      }
      return .array(elements)
    case .alias: throw refusal(node, path, found: "an alias (*)", expected: "a value")
    }
  }

  private mutating func mapping(
    _ mapping: [(key: YAMLNode, value: YAMLNode)], _ path: String, _ depth: Int
  ) throws(DocumentError) -> JSONValue {
    var members: [JSONMember] = []
    var names: Set<String> = []
    for (key, member) in mapping {
      let name = try name(key, path)
      let inner = "\(path).\(name)"
      lines[inner] = key.line
      guard names.insert(name).inserted else {
        throw refusal(key, inner, found: "a second one", expected: "each key once")
      }
      try members.append(JSONMember(name, value(of: member, path: inner, depth: depth + 1)))
    }
    return .object(members)
  }

  private func name(_ key: YAMLNode, _ path: String) throws(DocumentError) -> String {
    guard case .scalar(let name, _) = key.content, !key.hasAnchor else {
      throw refusal(key, path, found: "a key that is not a string", expected: "a string")
    }
    try refuseTag(of: key, path)
    guard (1...Self.nameLimit).contains(name.utf8.count),
      !name.unicodeScalars.contains(where: { $0.properties.generalCategory == .control })
    else {
      throw refusal(
        key, path, found: "a key of \(name.utf8.count) bytes",
        expected: "a key of 1 to \(Self.nameLimit) bytes without control characters")
    }
    return name.lowercased().fields(separatedBy: "_", omittingEmpty: false).joined(separator: "-")
  }

  private func plainScalar(
    _ text: String, _ node: YAMLNode, _ path: String
  ) throws(DocumentError) -> JSONValue {
    switch text {
    case "", "~", "null", "Null", "NULL":
      if allowsNull { return .null }
      throw refusal(node, path, found: "nothing", expected: "a value (or remove the key)")
    case "true", "True", "TRUE": return .bool(true)
    case "false", "False", "FALSE": return .bool(false)
    default: return Self.integer(text).map { .integer($0) } ?? .string(text)
    }
  }

  /// A whole number that has only one way to be read: no leading zero or plus, no underscores.
  private static func integer(_ text: String) -> Int64? {
    let digits = text.utf8.drop { $0 == UInt8(ascii: "-") }
    guard text.utf8.count - digits.count <= 1, let first = digits.first,
      digits.allSatisfy({ (UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0) }),
      first != UInt8(ascii: "0") || digits.count == 1
    else { return nil }
    return Int64(text)
  }

  private func refuseTag(of node: YAMLNode, _ path: String) throws(DocumentError) {
    guard !node.hasCustomTag else {
      throw refusal(node, path, found: "a tag (!)", expected: "a value without one")
    }
  }

  private func refusal(
    _ node: YAMLNode, _ path: String, found: String, expected: String
  ) -> DocumentError {
    DocumentError(
      file: file, line: node.line, path: path,
      problem: "found \(found), expected \(expected)")
  }
}
