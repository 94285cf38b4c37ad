import CanonicalJSON

/// The schemas of Stoat's output let later releases add keys, and names to lists of `examples`.
extension SchemaValidator {
  /// A validator that accepts only the keys and names which the schema describes.
  package var closed: SchemaValidator { SchemaValidator(root: root.closed) }

  /// A validator for an earlier release's schema that allows what `current` lets grow.
  package func opened(like current: SchemaValidator) -> SchemaValidator {
    SchemaValidator(root: root.opened(like: current.root))
  }
}

extension JSONValue {
  fileprivate var closed: JSONValue {
    switch self {
    case .array(let elements): return .array(elements.map(\.closed))
    case .object(let members):
      var keywords = members.map { JSONMember($0.name, $0.value.closed) }
      guard self["type"] != nil else { return .object(keywords) }
      if self["properties"] != nil { keywords.append(JSONMember("additionalProperties", false)) }
      if let names = self["examples"] { keywords.append(JSONMember("enum", names)) }
      return .object(keywords)
    default: return self
    }
  }

  fileprivate func opened(like current: JSONValue?) -> JSONValue {
    switch self {
    case .array(let elements):
      return .array(
        elements.enumerated().map { $1.opened(like: current?.elements.dropFirst($0).first) })
    case .object(let members):
      let kept = members.filter { member in
        let restricts = member.name == "enum" || member.name == "additionalProperties"
        return !restricts || current == nil || current?[member.name] != nil
      }
      return .object(
        kept.map { member in
          // Objects that allow further keys can match several alternatives.
          let name = member.name == "oneOf" && current?["anyOf"] != nil ? "anyOf" : member.name
          return JSONMember(name, member.value.opened(like: current?[name]))
        })
    default: return self
    }
  }
}
