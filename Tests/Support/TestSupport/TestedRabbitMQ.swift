import Glibc

/// Which RabbitMQ the tests use. Those that depend on the version are written for 3.10.8, which is
/// the package of Debian 12. On other systems, `make test-build` unpacks it into the cache.
package enum TestedRabbitMQ {
  /// The user's directory for caches, in which scripts/rabbitmq has one for each version.
  package static var cache: String {
    variable("XDG_CACHE_HOME") ?? (variable("HOME") ?? "") + "/.cache"
  }

  /// The directory of an unpacked version, as `--rabbitmq-home` takes it.
  package static func home(of version: String) -> String {
    "\(cache)/stoat/rabbitmq-\(version)/home"
  }

  /// That of the version that STOAT_RABBITMQ names, or of 3.10.8; nil for the system's package.
  package static var home: String? {
    if let version = variable("STOAT_RABBITMQ") { return home(of: version) }
    let isPackaged = access("/usr/lib/rabbitmq/lib/rabbitmq_server-3.10.8", F_OK) == 0
    return isPackaged ? nil : home(of: "3.10.8")
  }

  /// The options of `stoat` that select `home`.
  package static var options: [String] { home.map { ["--rabbitmq-home", $0] } ?? [] }

  private static func variable(_ name: String) -> String? {
    getenv(name).map { String(cString: $0) }
  }
}
