/// The methods and flags with which a client's session does its operations.
package struct SessionStyle: Hashable, Sendable {
  /// How the broker answers for publishes.
  package enum Mode: Hashable, Sendable {
    case confirmed
    /// It does not, and publishes are not mandatory.
    case unconfirmed
    /// Publishes and settlements take effect with `tx.commit`.
    case transactional
  }

  package var mode = Mode.confirmed
  package var marks = MessageMarks()
  /// Whether `basic.consume` has the flags `exclusive` and `no-local`.
  package var consumesExclusively = false
  /// Whether every second single discard is a `basic.reject` instead of a `basic.nack`.
  package var discardsByReject = false

  package init() {}
}
