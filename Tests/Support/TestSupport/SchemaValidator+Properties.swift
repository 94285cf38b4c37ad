package import CanonicalJSON

/// What a schema describes, compared with what values have. A property is named by its place in the
/// schema: `#/$defs/run/properties/seed`.
extension SchemaValidator {
  /// A validator for a schema among the documents of the project.
  package init(document name: String) throws {
    self.init(root: try JSONValue(parsing: ProjectFiles.text("docs/\(name)")))
  }

  /// The words of the `enum` at a place in the schema, such as `$defs/verdict`.
  package func words(at place: String) -> [String] {
    let schema = place.split(separator: "/").reduce(root) { $0[String($1)] ?? .null }
    return schema["enum"]?.elements.map(\.string) ?? []
  }

  /// The properties that the schema describes.
  package var properties: Set<String> { Self.properties(of: root, at: "#") }

  private static func properties(of schema: JSONValue, at place: String) -> Set<String> {
    guard case .object(let keywords) = schema else { return [] }
    return keywords.reduce(into: []) { found, keyword in
      let place = "\(place)/\(keyword.name)"
      switch (keyword.name, keyword.value) {
      case ("properties", .object(let members)), ("$defs", .object(let members)):
        for member in members {
          if keyword.name == "properties" { found.insert("\(place)/\(member.name)") }
          found.formUnion(properties(of: member.value, at: "\(place)/\(member.name)"))
        }
      case ("anyOf", .array(let schemas)), ("oneOf", .array(let schemas)):
        for (index, schema) in schemas.enumerated() {
          found.formUnion(properties(of: schema, at: "\(place)/\(index)"))
        }
      case ("items", let schema): found.formUnion(properties(of: schema, at: place))
      default: break
      }
    }
  }

  /// The properties that a valid value has, and those that it has without being described.
  package func properties(of value: JSONValue) throws -> Set<String> {
    try properties(of: value, root, at: "#")
  }

  private func properties(
    of value: JSONValue, _ schema: JSONValue, at place: String
  ) throws -> Set<String> {
    guard case .object(let keywords) = schema else { return [] }
    return try keywords.reduce(into: []) { found, keyword in
      let place = "\(place)/\(keyword.name)"
      switch (keyword.name, value) {
      case ("$ref", _):
        let name = keyword.value.string
        found.formUnion(try properties(of: value, definition(keyword.value), at: name))
      case ("properties", .object(let members)):
        for member in members {
          found.insert("\(place)/\(member.name)")
          guard let schema = keyword.value[member.name] else { continue }
          found.formUnion(
            try properties(of: member.value, schema, at: "\(place)/\(member.name)"))
        }
      case ("anyOf", _), ("oneOf", _):
        for (index, schema) in keyword.value.elements.enumerated() {
          guard try accepts(value, schema) else { continue }
          found.formUnion(try properties(of: value, schema, at: "\(place)/\(index)"))
        }
      case ("items", .array(let elements)):
        for element in elements {
          found.formUnion(try properties(of: element, keyword.value, at: place))
        }
      default: break
      }
    }
  }
}
