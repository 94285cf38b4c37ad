/// Whether a history is about one object or about one per key.
package enum KeyMode: String, Hashable, Sendable, CaseIterable {
  /// Detected from the operations.
  case auto
  /// Values are `[key value]`, as `jepsen.independent` writes them.
  case independent
  /// There is one object, and a vector is an ordinary value.
  case single = "none"
}

/// How the values of a history are interpreted.
package struct GeneralOptions: Hashable, Sendable {
  /// Whether values carry keys.
  package var keys: KeyMode
  /// Whether a register's read of nil is legal in every state, as in Knossos.
  package var nilMatchesAny: Bool
  /// Whether all reads of a counter are checked, even if some are marked `:final?`.
  package var checksAllReads = false

  /// By default keys are detected and nil is the value of an empty register.
  package init(keys: KeyMode = .auto, nilMatchesAny: Bool = false) {
    self.keys = keys
    self.nilMatchesAny = nilMatchesAny
  }
}
