/// A node of a YAML document, as it was written. Aliases are never expanded.
struct YAMLNode {
  enum Content {
    /// A plain scalar is unquoted and untagged, so it may be a number, a Boolean or null.
    case scalar(String, isPlain: Bool)
    case sequence([YAMLNode])
    case mapping([(key: YAMLNode, value: YAMLNode)])
    case alias
  }

  var content: Content
  /// The line on which the node starts, counted from 1.
  var line: Int
  var hasAnchor = false
  /// Whether it has a tag other than the default for its content, such as `!!binary`.
  var hasCustomTag = false
}
