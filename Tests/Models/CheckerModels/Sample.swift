import Foundation

/// The seeds of a randomised test. Without STOAT_FULL_SIZE, only the first tenth of them run.
package enum Sample {
  /// Whether all seeds run. Only then can a test require that its seeds reached every case.
  package static let isComplete = ProcessInfo.processInfo.environment["STOAT_FULL_SIZE"] != nil

  package static func seeds(_ all: Range<UInt64>) -> Range<UInt64> {
    isComplete ? all : all.prefix((all.count + 9) / 10)
  }
}
