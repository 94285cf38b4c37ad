import DiskControl

/// What a request does, as far as faults are concerned.
struct Access: OptionSet {
  let rawValue: UInt8

  /// Changes data, attributes or a directory.
  static let change = Access(rawValue: 1)
  static let write = Access(rawValue: 2)
  static let sync = Access(rawValue: 4)
  /// Needs space wherever it happens. Whether a write does depends on its offset.
  static let allocate = Access(rawValue: 8)
}

/// The faults in force on a disk.
struct ActiveFaults {
  var isFrozen = false
  var delays: (sync: Duration, write: Duration)?
  var isFull = false
  var errors: DiskCommand.ErrorScope = []

  var list: [DiskCommand.Fault] {
    DiskCommand.Fault.allCases.filter { fault in
      switch fault {
      case .freeze: isFrozen
      case .slow: delays != nil
      case .full: isFull
      case .error: !errors.isEmpty
      }
    }
  }

  mutating func clear(_ fault: DiskCommand.Fault?) {
    switch fault {
    case .freeze: isFrozen = false
    case .slow: delays = nil
    case .full: isFull = false
    case .error: errors = []
    case nil: self = ActiveFaults()
    }
  }

  func delay(of access: Access) -> Duration {
    guard let delays else { return .zero }
    return (access.contains(.sync) ? delays.sync : .zero)
      + (access.contains(.write) ? delays.write : .zero)
  }

  func failsWithIOError(_ access: Access) -> Bool {
    errors.contains(.changes) && access.contains(.change)
      || errors.contains(.syncs) && access.contains(.sync)
  }
}
