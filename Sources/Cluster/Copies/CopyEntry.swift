import Environment

/// One file of a copy.
struct CopyEntry: Hashable, Sendable {
  /// Relative to the copy's directory.
  var path: String
  var size: Int
  var isExecutable: Bool
  /// The SHA-256 of its content.
  var digest: String

  var record: String { "\(digest) \(size) \(isExecutable ? "x" : "-") \(path)" }
}

extension CopyEntry {
  /// Nil if the record is malformed, or its path leaves the copy's directory.
  init?(record: String) {
    guard let digest = record.cut(atFirst: " "), let size = digest.after.cut(atFirst: " "),
      let mode = size.after.cut(atFirst: " "), let bytes = UInt32(size.before),
      !mode.after.fields(separatedBy: "/", omittingEmpty: false)
        .contains(where: ["", ".", ".."].contains)
    else { return nil }
    self.init(
      path: mode.after, size: Int(bytes), isExecutable: mode.before == "x", digest: digest.before)
  }
}
