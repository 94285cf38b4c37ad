import CanonicalJSON
import YAMLDocuments

/// The `explore` entry of a nightly file.
package struct ExploreEntry: Sendable {
  static let keys = ["budget", "options"]
  /// The options of `stoat explore` that a night sets itself.
  static let reservedOptions = [
    "budget", "corpus", "runs-directory", "json", "quiet", "shrink", "until-found",
  ]

  package let budget: Duration
  package let options: [MatrixValue]
  package let line: Int?

  init(_ reader: JSONReader, in document: YAMLDocument) throws {
    let entry = try reader.withCanonicalKeys(Self.keys)
    let written = try entry.member("budget")
    budget = try written.writtenDuration()
    guard budget > .zero else { throw written.mismatch(expected: "a duration above zero") }
    options = try entry.optional("options").map { try MatrixValue.all(in: $0, of: document) } ?? []
    line = document.line(of: reader.path)
  }
}
