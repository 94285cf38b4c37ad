import Digests

/// The SHA-256 of a file's bytes.
package enum FileDigest {
  private static let pieceBytes = 1 << 18

  /// Sixty-four hexadecimal digits; memory stays at one piece of the file.
  package static func text(of path: String) throws(StoreError) -> String {
    let file = try OpenFile.reading(path)
    var offset = 0
    let digest = try SHA256Digest.of { (piece: inout [UInt8]) throws(StoreError) in
      try file.read(at: offset, count: pieceBytes, into: &piece)
      offset += piece.count
    }
    return digest.description
  }
}
