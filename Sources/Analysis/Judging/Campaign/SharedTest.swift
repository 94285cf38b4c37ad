package import CanonicalJSON
package import Harness

/// A tested queue group that also stands for groups that differ from it only in lower limits.
package struct SharedTest: Hashable, Sendable, JSONRecord {
  /// The id of the group whose settings the test queues have.
  package let tested: Int
  package let others: [Int]
  /// The tested values of the limits that differ.
  package let values: QueueSettings

  package init(tested: Int, others: [Int], values: QueueSettings) {
    self.tested = tested
    self.others = others
    self.values = values
  }

  package static let codec = JSONCodec<Self>.object { field in
    try Self(
      tested: field("tested_group", \.tested, .count),
      others: field("other_groups", \.others, .list(.count)),
      values: field("tested_values", \.values, .record))
  }
}
