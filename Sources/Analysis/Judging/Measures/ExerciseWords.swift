package import Harness

extension Finding {
  /// What the guarantee was held over, for people: `over 3,403 deliveries, 222 repeats`; empty
  /// where the checker does not say.
  package var exerciseWords: String {
    if exercises.isEmpty { return "" }
    return "over " + exercises.map(\.words).joined(separator: ", ")
  }
}

extension Exercise {
  /// `222 repeats`, for people.
  fileprivate var words: String { "\(Readable.count(count)) \(kind.words(count))" }
}

extension Judgement {
  /// The name in prose and tables; `name` is the one in files and expectations.
  package var reportedName: String {
    if case .notExercised = self { "not tested" } else { name }
  }
}
