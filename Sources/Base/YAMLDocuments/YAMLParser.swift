import CYAML
import CanonicalJSON

/// Builds the nodes of YAML documents from the events of libyaml.
struct YAMLParser {
  private enum Event {
    /// A scalar or an alias, or the start of a sequence or mapping that has no elements yet.
    case node(YAMLNode, anchor: String? = nil)
    case documentStart(line: Int)
    /// The start or end of the stream, or the end of a document, sequence or mapping.
    case boundary
  }

  /// Bounds the recursion. `YAMLConverter` has a lower limit, and names the path that exceeds it.
  private static let depthLimit = 4 * YAMLConverter.depthLimit

  private let parser: UnsafeMutablePointer<yaml_parser_t>
  private let input: UnsafeBufferPointer<UInt8>
  private let file: String
  /// Whether there may be several documents, and aliases are resolved.
  private let isForeign: Bool
  private var anchors: [String: YAMLNode] = [:]
  /// An alias shares its node, but a chain of them deepens the tree, and a merge copies keys.
  private var aliasesLeft = 500

  /// The root of the document in `text`; nil if there is no document.
  static func root(of text: String, file: String) throws(DocumentError) -> YAMLNode? {
    try roots(of: text, file: file, isForeign: false).first
  }

  static func roots(of text: String, file: String, isForeign: Bool) throws(DocumentError)
    -> [YAMLNode]
  {
    // libyaml rejects a null pointer, which an empty buffer may have.
    guard !text.isEmpty else { return [] }
    let input = UnsafeMutableBufferPointer<UInt8>.allocate(capacity: text.utf8.count)
    defer { input.deallocate() }
    _ = input.initialize(from: text.utf8)
    let state = UnsafeMutablePointer<yaml_parser_t>.allocate(capacity: 1)
    defer { state.deallocate() }
    guard yaml_parser_initialize(state) == 1 else {
      throw DocumentError(file: file, line: nil, problem: "out of memory")
    }
    defer { yaml_parser_delete(state) }
    yaml_parser_set_encoding(state, YAML_UTF8_ENCODING)
    yaml_parser_set_input_string(state, input.baseAddress, input.count)
    var parser = YAMLParser(
      parser: state, input: UnsafeBufferPointer(input), file: file, isForeign: isForeign)
    return try parser.documents()
  }

  private mutating func documents() throws(DocumentError) -> [YAMLNode] {
    _ = try nextEvent()
    var roots: [YAMLNode] = []
    while case .documentStart(let line) = try nextEvent() {
      guard isForeign || roots.isEmpty else {
        throw invalid("but found another document, expected a single document in the stream", line)
      }
      if let root = try nextNode(depth: 0) { roots.append(root) }
      _ = try nextEvent()
    }
    return roots
  }

  /// The next node with all its descendants; nil at the end of the enclosing collection.
  private mutating func nextNode(depth: Int) throws(DocumentError) -> YAMLNode? {
    guard case .node(var node, let anchor) = try nextEvent() else { return nil }
    guard depth < Self.depthLimit else {
      throw DocumentError(file: file, line: node.line, problem: YAMLConverter.tooDeep)
    }
    switch node.content {
    case .scalar: break
    case .alias:
      guard isForeign, let anchor else { return node }
      aliasesLeft -= 1
      guard aliasesLeft >= 0 else { throw invalid("too many aliases", node.line) }
      return anchors[anchor]
    case .sequence(var elements):
      while let element = try nextNode(depth: depth + 1) { elements.append(element) }
      node.content = .sequence(elements)
    case .mapping(var pairs):
      while let key = try nextNode(depth: depth + 1), let value = try nextNode(depth: depth + 1) {
        pairs.append((key, value))
      }
      if !isForeign { try rejectDuplicates(among: pairs.map(\.key)) }
      node.content = .mapping(isForeign ? Self.merging(pairs) : pairs)
      if isForeign { node.indexKeys() }
    }
    if let anchor { anchors[anchor] = node }
    return node
  }

  /// Adds the entries under `<<` that the mapping itself lacks.
  private static func merging(_ pairs: [(key: YAMLNode, value: YAMLNode)]) -> [(
    key: YAMLNode, value: YAMLNode
  )] {
    guard let source = pairs.last(where: { $0.key.scalar == "<<" })?.value else { return pairs }
    var merged = pairs.filter { $0.key.scalar != "<<" }
    var taken = Set(merged.map(\.key.scalar))
    for case .mapping(let inherited) in ([source] + source.elements).map(\.content) {
      merged += inherited.filter { taken.insert($0.key.scalar).inserted }
    }
    return merged
  }

  private func rejectDuplicates(among keys: [YAMLNode]) throws(DocumentError) {
    var lines: [String: Int] = [:]
    var repeated: Set<String> = []
    for key in keys {
      guard case .scalar(let name, _) = key.content else { continue }
      if lines[name] == nil { lines[name] = key.line } else { repeated.insert(name) }
    }
    let names = repeated.sorted().prefix(3)
    guard let first = names.first else { return }
    let list = names.map { JSONValue.string(String($0.prefix(80))).text() }.joined(separator: ", ")
    throw DocumentError(
      file: file, line: lines[first], problem: "found \(list) twice in one mapping")
  }

  private mutating func nextEvent() throws(DocumentError) -> Event {
    var event = yaml_event_t()
    guard yaml_parser_parse(parser, &event) == 1 else { throw syntaxError }
    defer { yaml_event_delete(&event) }
    let line = event.start_mark.line + 1
    switch event.type {
    case YAML_SCALAR_EVENT:
      let scalar = event.data.scalar
      let bytes = UnsafeBufferPointer(start: scalar.value, count: scalar.length)
      let isPlain = scalar.style == YAML_PLAIN_SCALAR_STYLE && scalar.tag == nil
      let content = YAMLNode.Content.scalar(
        String(decoding: bytes, as: UTF8.self), isPlain: isPlain)
      return node(content, line, anchor: scalar.anchor, tag: scalar.tag, defaultTag: "str")
    case YAML_SEQUENCE_START_EVENT:
      let start = event.data.sequence_start
      return node(.sequence([]), line, anchor: start.anchor, tag: start.tag, defaultTag: "seq")
    case YAML_MAPPING_START_EVENT:
      let start = event.data.mapping_start
      return node(.mapping([]), line, anchor: start.anchor, tag: start.tag, defaultTag: "map")
    case YAML_ALIAS_EVENT:
      let anchor = String(cString: event.data.alias.anchor)
      guard anchors[anchor] != nil else {
        throw invalid("found undefined alias", line)
      }
      return .node(YAMLNode(content: .alias, line: line), anchor: anchor)
    case YAML_DOCUMENT_START_EVENT: return .documentStart(line: line)
    default: return .boundary
    }
  }

  private mutating func node(
    _ content: YAMLNode.Content, _ line: Int, anchor: UnsafeMutablePointer<UInt8>?,
    tag: UnsafeMutablePointer<UInt8>?, defaultTag: String
  ) -> Event {
    let anchor = anchor.map { String(cString: $0) }
    if let anchor { anchors[anchor] = YAMLNode(content: .alias, line: line) }
    let name = tag.map { String(cString: $0) } ?? "!"
    return .node(
      YAMLNode(
        content: content, line: line, hasAnchor: anchor != nil,
        hasCustomTag: name != "!" && name != "tag:yaml.org,2002:\(defaultTag)"), anchor: anchor)
  }

  /// The error at which libyaml stopped.
  private var syntaxError: DocumentError {
    let state = parser.pointee
    let problem = state.problem.map { String(cString: $0) } ?? "out of memory"
    guard state.error == YAML_READER_ERROR else {
      let context = state.context.map { ", " + String(cString: $0) } ?? ""
      return invalid(problem + context, state.problem_mark.line + 1)
    }
    let before = String(decoding: input.prefix(state.problem_offset), as: UTF8.self)
    let value = state.problem_value
    let code = value < 0 ? "" : " (U+\(String(value, radix: 16, uppercase: true)))"
    return invalid(problem + code, before.count(where: \.isNewline) + 1)
  }

  private func invalid(_ problem: String, _ line: Int) -> DocumentError {
    DocumentError(file: file, line: line, problem: "invalid YAML: \(problem)")
  }
}
