import Glibc

/// The part of the test suite that a test belongs to. `make test-all` runs them all.
package enum Gate: String, CaseIterable, Sendable {
  /// `make test`: every test that needs no time, process or RabbitMQ node.
  case quick
  /// `make test-main`, which CI runs: the default for all other tests.
  case main
  case migration
  case applications
  case attached
  /// The remaining features, and long variations of what `main` covers.
  case extended

  /// The gates that STOAT_GATES names, separated by commas; nil if it is not set.
  static let selected: [Gate]? = getenv("STOAT_GATES").map { names in
    String(cString: names).split(separator: ",").map { name in
      guard let gate = Gate(rawValue: String(name)) else {
        preconditionFailure("STOAT_GATES: unknown gate \"\(name)\"")
      }
      return gate
    }
  }

  /// Why a test of this gate does not run; nil if it does. scripts/test matches these words.
  var obstacle: String? {
    Self.selected?.contains(self) == false ? "in the gate \(rawValue)" : nil
  }
}
