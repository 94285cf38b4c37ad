import Glibc

/// Which RabbitMQ tests speak to: the installed one, or a version that scripts/rabbitmq has
/// unpacked.
package enum TestedRabbitMQ {
  /// The user's directory for caches, in which scripts/rabbitmq has one for each version.
  package static var cache: String {
    variable("XDG_CACHE_HOME") ?? (variable("HOME") ?? "") + "/.cache"
  }

  /// The directory of an unpacked version, as `--rabbitmq-home` takes it.
  package static func home(of version: String) -> String {
    "\(cache)/stoat/rabbitmq-\(version)/home"
  }

  /// That of the version that STOAT_RABBITMQ names; nil for the installed one.
  package static var home: String? { variable("STOAT_RABBITMQ").map { home(of: $0) } }

  private static func variable(_ name: String) -> String? {
    getenv(name).map { String(cString: $0) }
  }
}
