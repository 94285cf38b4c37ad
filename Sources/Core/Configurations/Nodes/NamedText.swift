import Environment

/// The text of an input file, with the name that error messages use for it.
package struct NamedText: Hashable, Sendable {
  package var name: String
  package var text: String
  /// The line of the named file at which the text begins; nil if it was generated from that file.
  var firstLine: Int? = 1

  package init(name: String, text: String) {
    self.name = name
    self.text = text
  }

  /// The line of the named file for a line of the text.
  func line(_ number: Int) -> Int { (firstLine ?? 1) + number - 1 }

  /// The text without a byte order mark.
  var content: String { text.removingBytePrefix("\u{FEFF}") ?? text }
}
