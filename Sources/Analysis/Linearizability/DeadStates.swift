import Environment

/// The states of a model that no read of a history can observe, now or after further updates.
///
/// In a dead state every read-only operation of the history fails and every other one succeeds. A
/// reset leads to a state that does not depend on the previous one; any other update leads to
/// another dead state. Dead states are therefore equivalent, and a search needs only one of them.
package struct DeadStates<State, Operation>: Sendable {
  /// Whether a state is dead. A false negative only costs time.
  let contains: @Sendable (State) -> Bool
  /// Whether an operation is a reset.
  let isReset: @Sendable (Operation) -> Bool
}

extension KeyValueStore {
  /// A value is dead if no get returned a value that starts with it.
  ///
  /// This applies to ASCII only: other strings can be equal although their bytes differ.
  package func deadStates(
    in operations: [ConcurrentOperation<Operation>]
  ) -> DeadStates<String, Operation>? {
    var values: [String] = []
    for call in operations {
      guard case .get(_, let value) = call.operation, value != values.last else { continue }
      guard value.hasOnlyASCII else { return nil }
      values.append(value)
    }
    let sorted = values.sorted()
    return DeadStates(
      contains: { state in !Self.isPrefix(state, ofAnyOf: sorted) && state.hasOnlyASCII },
      isReset: { operation in
        if case .put = operation { return true }
        return false
      })
  }

  private static func isPrefix(_ prefix: String, ofAnyOf sorted: [String]) -> Bool {
    let low = sorted.firstPlace { $0 < prefix }
    guard low < sorted.count else { return false }
    // `hasPrefix` is faster, but treats CR LF as one character.
    if prefix.utf8.last == 0x0D { return sorted[low].utf8.starts(with: prefix.utf8) }
    return sorted[low].hasPrefix(prefix)
  }
}

extension String {
  fileprivate var hasOnlyASCII: Bool {
    var copy = self
    return copy.withUTF8 { bytes in
      var union: UInt8 = 0
      for byte in bytes { union |= byte }
      return union < 0x80
    }
  }
}
