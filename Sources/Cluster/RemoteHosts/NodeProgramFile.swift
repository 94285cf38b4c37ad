import Digests
package import Environment
import Hosts

/// The program `stoat-node` of this machine, which other hosts are given.
package struct NodeProgramFile: Sendable {
  /// Its bytes: a program that needs no library.
  let bytes: [UInt8]
  /// The SHA-256 of its bytes in hexadecimal, by which hosts know whether they have it.
  let digest: String
  private static let mostBytes = 1 << 28

  /// Reads the program at a path of this machine.
  package init(path: String) throws(SystemFailure) {
    guard let bytes = LocalHost().read(path, from: 0, limit: Self.mostBytes), !bytes.isEmpty else {
      throw SystemFailure(
        .unavailable, "cannot read stoat-node, which is copied to the hosts, at \(path)")
    }
    self.bytes = bytes
    digest = "\(SHA256Digest.of(bytes))"
  }
}
