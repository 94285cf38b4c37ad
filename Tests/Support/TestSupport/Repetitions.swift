import Glibc

/// The size of a test that repeats. The gates run the short form, and `make soak` the full one.
package enum Repetitions {
  package static let areFull = getenv("STOAT_FULL_SIZE") != nil

  package static func choose<Value>(short: Value, full: Value) -> Value { areFull ? full : short }
}
