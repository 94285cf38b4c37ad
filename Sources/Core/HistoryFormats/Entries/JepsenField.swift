/// The keys of an operation that the readers interpret. Other keys are skipped.
enum JepsenField: UInt8 {
  case index, time, process, type, function, value, redelivered, error, key, isFinal

  /// The key without a colon or quotes.
  var name: String {
    switch self {
    case .index: "index"
    case .time: "time"
    case .process: "process"
    case .type: "type"
    case .function: "f"
    case .value: "value"
    case .redelivered: "redelivered"
    case .error: "error"
    case .key: "key"
    case .isFinal: "final?"
    }
  }
}

/// The fields that an operation has had so far.
struct JepsenFields {
  private var bits: UInt16 = 0

  @inline(__always)
  func contains(_ field: JepsenField) -> Bool { (bits &>> UInt16(field.rawValue)) & 1 != 0 }

  @inline(__always)
  mutating func insert(_ field: JepsenField) { bits |= (1 as UInt16) &<< UInt16(field.rawValue) }

  /// The first required field that is missing.
  @inline(__always) var missing: JepsenField? {
    if !contains(.process) { return .process }
    if !contains(.type) { return .type }
    return contains(.function) ? nil : JepsenField.function
  }
}
