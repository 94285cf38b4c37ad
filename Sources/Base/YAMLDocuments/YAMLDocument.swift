package import CanonicalJSON

/// A YAML text as the values of JSON, and the lines on which they stand.
///
/// Only what JSON has: one document of mappings with short names, lists, texts, whole numbers, true
/// and false. Aliases, anchors, tags and null are refused. So are texts that are too long or nested
/// too deep, before they cost anything. Keys are turned into lower case, with `-` for `_`.
package struct YAMLDocument {
  /// The largest text, in bytes.
  package static let byteLimit = 1 << 20

  /// The file, for errors.
  package let file: String
  /// The root, which is a mapping.
  package let value: JSONValue
  /// The source, in which errors look for their cause.
  let text: String
  private let lines: [String: Int]

  /// Reads `text`; the paths in errors begin with `root`. Null is refused unless `allowsNull`.
  package init(
    _ text: String, file: String, root: String, allowsNull: Bool = false
  ) throws(DocumentError) {
    self.file = file
    self.text = text
    guard text.utf8.count <= Self.byteLimit else {
      throw DocumentError(
        file: file, line: nil,
        problem: "found \(text.utf8.count) bytes, expected at most \(Self.byteLimit)")
    }
    do throws(DocumentError) {
      guard let node = try YAMLParser.root(of: text, file: file) else {
        throw DocumentError(file: file, line: nil, problem: "the file is empty")
      }
      var converter = YAMLConverter(file: file, allowsNull: allowsNull)
      value = try converter.value(of: node, path: root, depth: 0)
      lines = converter.lines
    } catch {
      throw error.withCause(in: text)
    }
  }

  /// The line of the value at `path`, or of the nearest one around it.
  package func line(of path: String) -> Int? {
    var path = path[...]
    while !path.isEmpty {
      if let line = lines[String(path)] { return line }
      path = path.lastIndex { $0 == "." || $0 == "[" }.map { path[..<$0] } ?? ""
    }
    return nil
  }
}
