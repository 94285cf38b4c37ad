/// The name of a night and of its directory, such as `2026-03-01` or `2026-03-01-2`.
package struct NightID: Hashable, Sendable, CustomStringConvertible {
  package let description: String

  /// Nil unless the text is a plain file name.
  package init?(_ text: String) {
    guard text.isPlainName else { return nil }
    description = text
  }
}

/// Identifies a configuration, a spec without its seed, from night to night.
package struct CellID: Hashable, Comparable, Sendable, CustomStringConvertible {
  package let description: String

  /// Nil unless the text is a plain file name.
  package init?(_ text: String) {
    guard text.isPlainName else { return nil }
    description = text
  }

  /// The first 12 characters of a hexadecimal digest.
  package init(digest: String) {
    description = String(digest.prefix(12))
    precondition(description.isPlainName, "a digest is hexadecimal")
  }

  package static func < (left: CellID, right: CellID) -> Bool {
    left.description < right.description
  }
}

extension String {
  /// Whether the text is safe in a path and in a URL without escaping.
  fileprivate var isPlainName: Bool {
    let isAlphanumeric = { (byte: UInt8) in
      (0x30...0x39).contains(byte) || (0x61...0x7A).contains(byte | 0x20)
    }
    guard let first = utf8.first, isAlphanumeric(first), utf8.count <= 64 else { return false }
    return utf8.allSatisfy { isAlphanumeric($0) || "-_.".utf8.contains($0) }
  }
}
