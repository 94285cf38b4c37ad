import Environment

/// What `stoat-node copy` answers.
///
/// The controller sends the copy's directory, a record for each file, and an empty record. Unless
/// the answer is `intact`, the files' contents follow, and a second answer. Both ends are the same
/// build, so the protocol has no version.
package enum CopyAnswer: Hashable, Sendable {
  /// The directory has exactly these files.
  case intact
  /// There was no directory.
  case missing
  /// The directory had other files, and has been removed.
  case damaged
  case failed(String)

  /// A login shell may print text before it.
  private static let mark = "stoat-copy:"

  var record: String {
    switch self {
    case .intact: Self.mark + "intact"
    case .missing: Self.mark + "missing"
    case .damaged: Self.mark + "damaged"
    case .failed(let reason): Self.mark + "failed " + reason
    }
  }

  init?(record: String) {
    guard let start = record.firstRange(of: Self.mark)?.lowerBound else { return nil }
    let text = String(record[start...])
    if let reason = text.removingBytePrefix(Self.failed("").record) {
      self = .failed(reason)
    } else if let answer = [Self.intact, .missing, .damaged].first(where: { $0.record == text }) {
      self = answer
    } else {
      return nil
    }
  }
}
