/// Matches names as people write them: letter case, hyphens, underscores and spaces do not count,
/// so `Pause-Minority` names `pause_minority`.
package enum WrittenName {
  /// Whether both texts name the same thing.
  package static func matches(_ written: some StringProtocol, _ name: some StringProtocol) -> Bool {
    significant(written) == significant(name)
  }

  /// The canonical spelling of `written` among `names`. An exact match wins.
  package static func find(_ written: some StringProtocol, among names: [String]) -> String? {
    let exact = String(written)
    return names.contains(exact) ? exact : names.first { matches(exact, $0) }
  }

  /// The case of `type` that `written` names.
  package static func choice<Choice: RawRepresentable<String> & CaseIterable>(
    _ written: some StringProtocol, of type: Choice.Type = Choice.self
  ) -> Choice? {
    find(written, among: type.allCases.map(\.rawValue)).flatMap { Choice(rawValue: $0) }
  }

  private static func significant(_ text: some StringProtocol) -> [Unicode.Scalar] {
    Array(text.lowercased().unicodeScalars).filter { scalar in
      scalar != "-" && scalar != "_" && !scalar.properties.isWhitespace
    }
  }
}
