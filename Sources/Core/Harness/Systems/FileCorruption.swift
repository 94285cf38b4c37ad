package import Environment
package import Operations

/// A system whose stopped nodes can have their files damaged.
package protocol FileCorruption: ProcessFaults {
  /// The largest file of each format that has one of these roles, relative to the data directory.
  func dataFiles(_ roles: [DataFileRole], of node: NodeID) async throws(SystemFailure) -> [String]

  /// Damages a file at positions that follow from `seed`. Throws if the node is running.
  func corrupt(_ file: String, of node: NodeID, by damage: FileDamage, seed: UInt64)
    async throws(SystemFailure)

  /// Evidence from the disk: the file's size and a checksum of its contents.
  func fingerprint(of file: String, on node: NodeID) async throws(SystemFailure) -> (
    size: Int, checksum: UInt32
  )
}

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
