/// What a broker keeps in a file.
package enum DataFileRole: String, CaseIterable, Sendable { case log, segment, snapshot }

/// What `corrupt-file` does to a file.
package enum FileDamage: String, CaseIterable, Sendable { case flip, truncate }

extension FaultOptionKey where Value == [DataFileRole] {
  package static var files: Self {
    .choices(
      "files", default: DataFileRole.allCases,
      "The kinds of file to damage, where they exist (default: all).")
  }
}

extension FaultOptionKey where Value == FileDamage {
  package static var damage: Self {
    .choice("damage", default: .flip, "Flip eight bits, or cut off up to half (default: flip).")
  }
}
