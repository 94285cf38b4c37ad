/// What the user says about the queues of an export: which to convert, which to take as temporary,
/// and which have no consumers.
package struct QueueSelection: Sendable {
  /// Why a queue is left as it is.
  enum Exclusion: String {
    case notSelected = "not-selected"
    case ignored

    var concern: MigrationConcern {
      let text =
        self == .ignored ? "It matches --ignore-queues." : "It is not among the selected queues."
      return MigrationConcern(severity: .blocker, key: rawValue, text: text, source: nil)
    }
  }

  /// As `InstallationItem.name` writes them; nil for all queues that can move.
  package var converted: Set<String>?
  private var ignored: [PolicyPattern] = []
  private var retries: [PolicyPattern] = []

  package init() {}

  /// Regular expressions that are searched for in a queue's name, as those of policies are.
  package var ignoredPatterns: [String] { ignored.map(\.text) }

  /// Returns what is wrong with the pattern.
  package mutating func ignore(_ pattern: String) -> String? {
    do {
      let compiled = try PolicyPattern(pattern)
      if compiled.matches("") { return "the pattern \"\(pattern)\" also matches an empty name" }
      ignored.append(compiled)
      return nil
    } catch {
      return error.text
    }
  }

  /// Returns what is wrong with the pattern.
  package mutating func addRetryQueues(_ pattern: String) -> String? {
    do {
      retries.append(try PolicyPattern(pattern))
      return nil
    } catch {
      return error.text
    }
  }

  package func ignores(_ name: String) -> Bool { ignored.contains { $0.matches(name) } }

  func isRetryQueue(_ name: String) -> Bool { retries.contains { $0.matches(name) } }

  func exclusion(of name: String, in vhost: String) -> Exclusion? {
    if ignores(name) { return .ignored }
    return converted?.contains(InstallationItem.name(of: name, in: vhost)) == false
      ? .notSelected : nil
  }
}
