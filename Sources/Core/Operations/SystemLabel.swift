/// The `system` of a history's header: a name, followed by a version or by what the history omits.
///
/// It selects the rules by which a history is checked. Letter case and spacing are ignored.
package struct SystemLabel: Hashable, Sendable {
  /// The name in the header of an imported history.
  package static let imported = "jepsen"
  /// The names that Stoat itself writes.
  private static let knownNames = [imported, "rabbitmq", "stoat-node", "simulated", "none"]

  private let original: String
  /// The first word, in lower case.
  package let name: String
  /// The other words, as they are written.
  package let details: [String]

  package init(_ text: String) {
    let words = text.split(whereSeparator: \.isWhitespace).map { String($0) }
    original = text
    name = words.first?.lowercased() ?? ""
    details = Array(words.dropFirst())
  }

  package var isImported: Bool { name == Self.imported }

  package var isKnown: Bool { Self.knownNames.contains(name) }

  /// A known label as Stoat would write it; any other label unchanged.
  package var normalized: String {
    guard isKnown else { return original }
    let rest = isImported ? details.map { $0.lowercased() } : details
    return ([name] + rest).joined(separator: " ")
  }
}
