package import Broker

/// One of the `LogLimits`, under the name by which users set it.
package enum LogLimit: String, CaseIterable, Sendable {
  /// `LogLimits.entriesBeforeSnapshot`.
  case entriesBeforeSnapshot
  /// `LogLimits.bytesBeforeSnapshot`.
  case bytesBeforeSnapshot
  /// `LogLimits.entriesBehindSnapshot`.
  case entriesBehindSnapshot
  /// `LogLimits.entriesOfMessage`.
  case entriesOfMessage
  /// `LogLimits.bytesOfSnapshotPart`.
  case bytesOfSnapshotPart

  /// The names of all that there are.
  package static var allNames: [String] { allCases.map(\.rawValue) }

  /// What it may be: nothing is sent in empty messages.
  package var range: ClosedRange<Int> {
    switch self {
    case .entriesBeforeSnapshot, .bytesBeforeSnapshot, .entriesBehindSnapshot: 0...1 << 30
    case .entriesOfMessage: 1...1 << 20
    case .bytesOfSnapshotPart: 1 << 10...1 << 26
    }
  }

  /// Whether it counts bytes, and so may be written with a unit.
  package var isSize: Bool { self == .bytesBeforeSnapshot || self == .bytesOfSnapshotPart }

  fileprivate var place: WritableKeyPath<LogLimits, Int> {
    switch self {
    case .entriesBeforeSnapshot: \.entriesBeforeSnapshot
    case .bytesBeforeSnapshot: \.bytesBeforeSnapshot
    case .entriesBehindSnapshot: \.entriesBehindSnapshot
    case .entriesOfMessage: \.entriesOfMessage
    case .bytesOfSnapshotPart: \.bytesOfSnapshotPart
    }
  }
}

extension LogLimits {
  /// The limit with this name.
  package subscript(_ limit: LogLimit) -> Int {
    get { self[keyPath: limit.place] }
    set { self[keyPath: limit.place] = newValue }
  }
}
