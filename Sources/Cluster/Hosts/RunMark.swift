/// The mark by which the processes of a run are known on every host: a variable of their
/// environment.
package enum RunMark {
  /// The variable's name; its value is the run's token.
  package static let variable = "STOAT_RUN"
}

/// What was found of runs that work in a directory.
package struct MarkSearch: Hashable, Sendable {
  /// The directory, with all links followed.
  package var directory: String
  /// The marks, in alphabetical order.
  package var tokens: [String]
  /// How many processes of the host's user could not be looked into.
  package var unseen: Int

  /// What was found.
  package init(directory: String, tokens: [String], unseen: Int) {
    self.directory = directory
    self.tokens = tokens
    self.unseen = unseen
  }
}
