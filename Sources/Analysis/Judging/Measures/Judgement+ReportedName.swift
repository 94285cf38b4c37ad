package import Harness

extension Judgement {
  /// The name in prose and tables; `name` is the one in files and expectations.
  package var reportedName: String {
    if case .notExercised = self { "not tested" } else { name }
  }
}
