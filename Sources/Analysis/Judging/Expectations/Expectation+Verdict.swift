package import Harness
package import Operations

extension Expectation {
  /// Whether all terms are met.
  package func isMet(by result: CompareResult) -> Bool {
    outcomes(for: result).allSatisfy(\.isMet)
  }

  /// Whether it is met, and everything that keeps the result from being valid is what it expects: a
  /// known outcome must not hide another one.
  package func accounts(for result: CompareResult) -> Bool {
    guard isMet(by: result), result.control?.verdict ?? .valid == .valid else { return false }
    var expected = result
    expected.expectation = self
    let found = RunFindings(expected, for: .test(isExpectationExplicit: false))
    return found.doubt == nil && found.violations.allSatisfy { $0.exemption == .expectation }
  }
}

extension ExpectationTerm {
  /// Whether it foretells a judgement that is not held.
  package func expects(
    _ guarantee: Guarantee, _ judgement: Judgement, of kind: QueueKind
  ) -> Bool {
    guard subject == .kind(kind) else { return false }
    switch demand {
    case .verdict(let verdict): return verdict == judgement.verdict
    case .judgement(let expected, let name):
      return expected == guarantee && name == judgement.expectedName
    case .latency: return false
    case .measure(let key, let relation, _):
      return key == .whole(.lost) && !relation.isUpperBound && guarantee == .atLeastOnce
        && judgement == .violated
    }
  }
}
