import Scans

extension MinimalWitness {
  /// Whether the checker has found the violation in `history` alone.
  var isVerified: Bool {
    if case .alone = evidence { true } else { false }
  }

  /// Whether, besides, every message and operation that is left is needed.
  var isMinimal: Bool { evidence == .alone(isMinimal: true) }
}
