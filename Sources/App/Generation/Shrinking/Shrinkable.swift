/// One way to make a failing case simpler, such as removing a fault.
package struct Simplification<Edit: Hashable & Sendable>: Sendable {
  package var edit: Edit
  /// How much simpler the case becomes, relative to its other simplifications.
  package var gain: Double
  /// The prior probability that the failure does not survive it; above 0 and below 1.
  package var risk: Double

  package init(_ edit: Edit, gain: Double, risk: Double) {
    self.edit = edit
    self.gain = gain
    self.risk = risk
  }
}

/// A failing case that `Reducer` can simplify.
package protocol Shrinkable: Sendable {
  /// Identifies a simplification. It keeps its meaning when other edits are applied.
  associatedtype Edit: Hashable & Sendable

  /// What can be tried next. Every chain of simplifications must be finite.
  var simplifications: [Simplification<Edit>] { get }

  /// The case with all of `edits`; nil if that is not a valid case.
  func applying(_ edits: [Edit]) -> Self?
}
