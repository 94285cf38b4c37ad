extension [AdvancedSetting] {
  /// The text of advanced.config, with each application and key once: a later entry replaces an
  /// earlier one.
  package var fileText: String {
    var applications: [String] = []
    var kept: [AdvancedSetting] = []
    for entry in self {
      if !applications.contains(entry.application) { applications.append(entry.application) }
      kept.removeAll { $0.application == entry.application && $0.key == entry.key }
      kept.append(entry)
    }
    let sections = applications.map { application -> String in
      let pairs = kept.filter { $0.application == application }
        .map { "{\($0.key.erlangAtom),\($0.term)}" }
      return "{\(application.erlangAtom),[\(pairs.joined(separator: ",\n  "))]}"
    }
    return "[\(sections.joined(separator: ",\n "))].\n"
  }
}

extension String {
  /// The name as an Erlang atom, quoted unless it is certain to need no quotes.
  package var erlangAtom: String {
    let isPlain = allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "_") }
    // No reserved word has an underscore.
    if isPlain, first?.isLowercase == true, contains("_") || self == "rabbit" { return self }
    return "'" + replacing("\\", with: "\\\\").replacing("'", with: "\\'") + "'"
  }
}
