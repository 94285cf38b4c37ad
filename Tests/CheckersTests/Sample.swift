import Foundation

/// The seeds of a randomised test. `make check` sets STOAT_QUICK and runs the first tenth of them.
enum Sample {
  /// Whether all seeds run. Only then can a test require that its seeds reached every case.
  static let isComplete = ProcessInfo.processInfo.environment["STOAT_QUICK"] != "1"

  static func seeds(_ all: Range<UInt64>) -> Range<UInt64> {
    isComplete ? all : all.prefix((all.count + 9) / 10)
  }
}
