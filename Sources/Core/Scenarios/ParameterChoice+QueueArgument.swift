import CanonicalJSON
import Environment
package import Harness

extension ParameterChoice {
  /// The queue arguments that may be written like parameters of the workload.
  static let queueArgumentNames = [
    "max-length", "max-length-bytes", "overflow", "message-ttl", "delivery-limit",
  ]
  /// The values of `x-overflow`.
  static let overflowModes = ["drop-head", "reject-publish", "reject-publish-dlx"]

  /// The name of the queue argument that `name` spells, without its `x-` prefix.
  static func queueArgumentName(_ name: String) -> String? {
    queueArgumentNames.first { key in
      WrittenName.matches(name, key) || WrittenName.matches(name, "x-\(key)")
    }
  }

  /// The queue argument that this choice means, as `x-name=value`; nil if it names a parameter of
  /// `workload` or no queue argument.
  package func queueArgument(of workload: any Workload.Type) throws(ParameterError) -> String? {
    guard canonicalName(among: workload.parameters.map(\.name)) == nil,
      let key = Self.queueArgumentName(name)
    else { return nil }
    var value = Int64(text.trimmingSpace).flatMap { $0 >= 0 ? String($0) : nil }
    var expected = "a whole number from 0"
    switch key {
    case "overflow":
      value = WrittenName.find(text, among: Self.overflowModes)
      expected = "one of " + Self.overflowModes.joined(separator: ", ")
    case "message-ttl":
      if value == nil, let time = Duration(written: text), time.nanoseconds % 1_000_000 == 0 {
        value = String(time.nanoseconds / 1_000_000)
      }
      expected = "a number of milliseconds, or a duration such as 30s"
    case "max-length-bytes":
      if value == nil, let bytes = ByteSize.bytes(written: text) { value = String(bytes) }
      expected = "a number of bytes, or a size such as 4KiB or 1 MB"
    default: break
    }
    guard let value else {
      throw ParameterError("\(key) takes \(expected), not \(JSONValue.string(text).text())")
    }
    return "x-\(key)=\(value)"
  }
}
