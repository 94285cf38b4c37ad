import Campaign
import CanonicalJSON
import Store

/// A kind of JSON file in a store. Each file begins with `format` and `version`.
enum StoredFormat: String {
  case store = "stoat-store"
  case plan = "stoat-night"
  case status = "stoat-night-status"
  case record = "stoat-run-record"

  static let version: Int64 = 1
  /// Unix seconds up to the end of the year 9999.
  static let times = 0...253_402_300_799
  /// Small enough that sums over a store cannot overflow.
  static let counts = 0...1_000_000_000_000

  func document(_ members: KeyValuePairs<String, JSONValue>) -> JSONValue {
    let header = [
      JSONMember("format", .string(rawValue)), JSONMember("version", .integer(Self.version)),
    ]
    return .object(header + members.map { JSONMember($0.key, $0.value) })
  }

  func checkHeader(_ reader: JSONReader) throws {
    let format = try reader.member("format")
    guard format.value == .string(rawValue) else {
      throw format.mismatch(expected: "\"\(rawValue)\"")
    }
    let version = try reader.member("version")
    guard version.value == .integer(Self.version) else {
      throw version.mismatch(expected: "\(Self.version), the only supported version")
    }
  }

  /// Throws a `CommandFailure` that names the file if it is corrupt or of a later version.
  func read<Value>(_ path: String, _ decode: (JSONReader) throws -> Value) throws -> Value {
    let bytes = try SmallFile.read(path)
    do {
      let value = try JSONValue(parsing: bytes, limits: JSONLimits(bytes: 64 << 20))
      let reader = JSONReader(value, path: "$")
      try checkHeader(reader)
      return try decode(reader)
    } catch {
      let advice = isOfLaterVersion(path) ? "use the version of Stoat that wrote it" : remedy
      throw CommandFailure(ExitStatus.corrupt, "\(path): \(error); \(advice)")
    }
  }

  /// Replaces the file atomically, unless the existing one is unreadable.
  func write(_ document: JSONValue, to path: String) throws {
    if Paths.isFile(path) { try read(path) { _ in } }
    try SmallFile.replace(path, with: document.bytes(pretty: true))
  }

  func isOfLaterVersion(_ path: String) -> Bool {
    guard let bytes = try? SmallFile.read(path), let value = try? JSONValue(parsing: bytes),
      case .string(let format)? = value["format"], case .integer(let version)? = value["version"]
    else { return false }
    return format == rawValue && version > Self.version
  }

  private var remedy: String {
    switch self {
    case .store: "restore the file, or choose another directory for the store"
    case .plan: "restore the file, or move the night's directory out of the store"
    case .status: "restore or delete the file"
    case .record: "restore it with stoat nightly --rebuild, or delete it"
    }
  }
}

/// The encodings of scalars in stored files; nil is `null`.
enum StoredValue {
  static func text(_ text: String?) -> JSONValue {
    guard let text else { return .null }
    return .string(text)
  }

  static func number(_ number: Int?) -> JSONValue {
    guard let number else { return .null }
    return .integer(Int64(number))
  }

  static func duration(_ duration: Duration?) -> JSONValue {
    guard let duration else { return .null }
    return .nanoseconds(max(duration, .zero))
  }
}
