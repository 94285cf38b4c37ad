import Program
import CanonicalJSON
import Store

/// A kind of JSON file in a store. Each file begins with `format` and `version`.
enum StoreFile: String {
  case store = "stoat-store"
  case plan = "stoat-night"
  case status = "stoat-night-status"
  case record = "stoat-run-record"

  /// Unix seconds up to the end of the year 9999.
  static let time = JSONCodec<Int>.integer(in: 0...253_402_300_799)
  /// Small enough that sums over a store cannot overflow.
  static let count = JSONCodec<Int>.integer(in: 0...1_000_000_000_000)
  static let duration = JSONCodec<Duration>.converted(.duration, write: { max($0, .zero) }) { $0 }

  var format: StoredFormat { StoredFormat(rawValue) }

  /// Throws a `CommandFailure` that names the file if it is corrupt or of a later version.
  func read<Value>(_ path: String, _ decode: (JSONReader) throws -> Value) throws -> Value {
    let bytes = try SmallFile.read(path)
    do {
      let value = try JSONValue(parsing: bytes, limits: JSONLimits(bytes: 64 << 20))
      let reader = JSONReader(value, path: "$")
      try format.check(reader)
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
    (try? format.isLaterVersion(JSONValue(parsing: SmallFile.read(path)))) == true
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
