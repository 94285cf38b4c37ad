package import CanonicalJSON

/// A node of a YAML document.
package struct YAMLNode {
  enum Content {
    /// A plain scalar is unquoted and untagged, so it may be a number, a Boolean or null.
    case scalar(String, isPlain: Bool)
    case sequence([YAMLNode])
    case mapping([(key: YAMLNode, value: YAMLNode)])
    case alias
  }

  var content: Content
  /// The line on which the node starts, counted from 1.
  package var line: Int
  var hasAnchor = false
  /// Whether it has a tag other than the default for its content, such as `!!binary`.
  var hasCustomTag = false
  /// For a mapping in another program's file, the position of the pair that each key selects.
  var positions: [String: Int] = [:]
}

extension YAMLNode {
  /// The documents of another program's file, with aliases and merge keys resolved. The last of two
  /// equal keys wins, as in Helm.
  package static func documents(in text: String, file: String) throws(DocumentError) -> [YAMLNode] {
    do throws(DocumentError) {
      return try YAMLParser.roots(of: text, file: file, isForeign: true)
    } catch {
      throw error.withCause(in: text)
    }
  }

  package subscript(key: String) -> YAMLNode? {
    guard case .mapping(let pairs) = content else { return nil }
    return positions[key].map { pairs[$0].value }
  }

  /// A scalar or a list of scalars, typed as YAML reads them. Anything deeper becomes null.
  package var flatJSON: JSONValue {
    if case .sequence(let nodes) = content { return .array(nodes.map(\.scalarJSON)) }
    return scalarJSON
  }

  private var scalarJSON: JSONValue {
    guard case .scalar(let text, let isPlain) = content else { return .null }
    guard isPlain else { return .string(text) }
    return Bool(text.lowercased()).map { .bool($0) } ?? Int64(text).map { .integer($0) }
      ?? .string(text)
  }

  mutating func indexKeys() {
    guard case .mapping(let pairs) = content else { return }
    for (position, pair) in pairs.enumerated() where !pair.value.isNull {
      if let key = pair.key.scalar { positions[key] = position }
    }
  }

  /// The entries of a mapping, except those that are null.
  package var members: [(name: String, value: YAMLNode)] {
    guard case .mapping(let pairs) = content else { return [] }
    return pairs.compactMap { pair in
      pair.value.isNull ? nil : pair.key.scalar.map { ($0, pair.value) }
    }
  }

  package var elements: [YAMLNode] { if case .sequence(let nodes) = content { nodes } else { [] } }

  package var scalar: String? { if case .scalar(let text, _) = content { text } else { nil } }

  /// Whether it is `""`, `[]` or `{}`.
  package var isEmpty: Bool {
    if case .mapping(let pairs) = content { return pairs.isEmpty }
    return scalar?.isEmpty ?? elements.isEmpty
  }

  /// Whether YAML 1.1, which Helm and Kubernetes read, takes it as false or zero.
  package var isPlainlyFalse: Bool {
    guard case .scalar(let text, isPlain: true) = content, text.utf8.count <= 5 else {
      return false
    }
    return ["false", "no", "off", "0"].contains(text.lowercased())
  }

  private var isNull: Bool {
    guard case .scalar(let text, isPlain: true) = content else { return false }
    return ["", "~", "null", "Null", "NULL"].contains(text)
  }
}
