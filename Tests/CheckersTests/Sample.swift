import Foundation

/// The seeds of a randomised test. Without STOAT_FULL_SIZE, only the first tenth of them run.
enum Sample {
  /// Whether all seeds run. Only then can a test require that its seeds reached every case.
  static let isComplete = ProcessInfo.processInfo.environment["STOAT_FULL_SIZE"] != nil

  static func seeds(_ all: Range<UInt64>) -> Range<UInt64> {
    isComplete ? all : all.prefix((all.count + 9) / 10)
  }
}
