import Environment

/// The text of an input file, with the name that error messages use for it.
package struct NamedText: Hashable, Sendable {
  package var name: String
  package var text: String

  package init(name: String, text: String) {
    self.name = name
    self.text = text
  }

  /// The text without a byte order mark.
  var content: String { text.removingBytePrefix("\u{FEFF}") ?? text }
}
