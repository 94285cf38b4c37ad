package import Environment
package import Harness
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
