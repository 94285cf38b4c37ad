import Judging

/// A file that a report points to.
package struct ReportFile: Hashable, Sendable {
  /// Its path.
  package var path: String
  /// What is in it, in a few words.
  package var about: String

  /// A file.
  package init(_ path: String, about: String) {
    self.path = path
    self.about = about
  }
}

extension RunIdentity {
  /// The seed as people type it, and as it stands in the name of the run's directory.
  package var seedText: String { String(seed) }

  /// By which plan and history the run can be told from others, as far as they are known.
  var digests: [(name: String, value: String)] {
    [("plan digest", planDigest), ("history sha256", historyDigest)].filter { !$0.1.isEmpty }
  }

  /// Name and version of the system.
  package var system: String {
    Readable.printable(systemVersion.isEmpty ? systemName : "\(systemName) \(systemVersion)")
  }
}
