/// A step that violates an invariant.
struct Breach: Error, Equatable {
  var invariant: Invariant
  var detail: String

  init(_ invariant: Invariant, _ detail: String) {
    self.invariant = invariant
    self.detail = detail
  }
}

extension Invariant {
  /// Throws a breach of this invariant unless `condition` holds.
  func require(_ condition: Bool, else detail: @autoclosure () -> String) throws(Breach) {
    if !condition { throw Breach(self, detail()) }
  }
}
