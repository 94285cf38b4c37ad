import Environment
import Glibc

/// The RabbitMQs that scripts/rabbitmq has unpacked beside the installed one.
package enum UnpackedRabbitMQ {
  private static let prefix = "rabbitmq-"

  private static var cache: String {
    func variable(_ name: String) -> String? { getenv(name).map { String(cString: $0) } }
    return (variable("XDG_CACHE_HOME") ?? (variable("HOME") ?? "") + "/.cache") + "/stoat"
  }

  /// Their versions, in alphabetical order.
  package static var versions: [String] {
    (Paths.readableEntries(of: cache) ?? []).filter { $0.hasPrefix(prefix) }
      .filter { Paths.readableEntries(of: "\(cache)/\($0)")?.contains("packages") ?? false }
      .map { String($0.dropFirst(prefix.count)) }.sorted()
  }

  /// The directory of a version; throws if it is not there.
  package static func home(_ version: String) throws -> String {
    if versions.contains(version) { return "\(cache)/\(prefix)\(version)/home" }
    let others = versions.isEmpty ? "none" : versions.joined(separator: ", ")
    throw CommandFailure(
      ExitStatus.unavailable,
      "RabbitMQ \(version) is not unpacked (available: \(others)): run scripts/rabbitmq \(version) "
        + "to download it")
  }
}
