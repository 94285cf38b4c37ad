import Environment
import YAMLDocuments

/// The plugins that test nodes enable.
struct PluginSelection: Sendable {
  /// Sorted, without those that they depend on.
  var names: [String]

  /// The sorted names in the values of `--plugin`: lists with commas, or enabled_plugins files.
  static func parse(_ values: [String]) throws(DocumentError) -> [String] {
    var found: [String] = []
    for value in values {
      let file = NamedText(name: "--plugin", text: value)
      var scanner = ErlangScanner(file)
      if scanner.peek() == "[", case .list(let items) = try ErlangParser.parse(file) {
        found += items.map { $0.atomName ?? "" }
      } else {
        found += value.listItems
      }
    }
    guard found.allSatisfy(isName) else {
      throw DocumentError(
        file: "--plugin", line: nil,
        problem: "invalid plugin name; expected names such as rabbitmq_management, separated by "
          + "commas, or the text of an enabled_plugins file")
    }
    return Set(found).sorted()
  }

  static func isName(_ name: String) -> Bool {
    ErlangTerm.isBareAtom(name) && name == name.lowercased() && name.utf8.count <= 255
  }

  /// Why the plugin is left out; nil if it is kept.
  static func reason(for name: String) -> OmissionReason? {
    let words = KeyRules.words(of: name)
    let clients = [
      "shovel", "federation", "aws", "ldap", "oauth2", "trust", "syslog", "standby", "sync",
      "replication", "smtp", "email", "kafka", "webhook", "webhooks", "influxdb", "statsd", "pgsql",
    ]
    if words.contains(where: { ["discovery", "autocluster", "clusterer"].contains($0) }) {
      return .clustering
    }
    if words.contains(where: { clients.contains($0) }) { return .external }
    if words.contains("auth") { return .access }
    if words.contains("tracing") { return .monitoring }
    return words.contains("examples") ? .listeners : nil
  }

  /// Whether the plugin is enabled, by name or as a dependency.
  func runs(_ plugin: String) -> Bool {
    names.contains(plugin)
      || Self.dependencies.contains { $0.needs == plugin && runs($0.plugin) }
  }

  private static let dependencies: [(plugin: String, needs: String)] = [
    ("rabbitmq_management", "rabbitmq_management_agent"),
    ("rabbitmq_prometheus", "rabbitmq_management_agent"),
    ("rabbitmq_stream_management", "rabbitmq_management"),
    ("rabbitmq_stream_management", "rabbitmq_stream"),
    ("rabbitmq_top", "rabbitmq_management"),
    ("rabbitmq_web_mqtt", "rabbitmq_mqtt"),
    ("rabbitmq_web_stomp", "rabbitmq_stomp"),
  ]
}
