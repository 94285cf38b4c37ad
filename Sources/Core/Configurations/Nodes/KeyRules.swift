import Environment

/// Classifies a key by its words, so that the rules also cover keys that are nested, misspelt or
/// newer than Stoat. rabbitmq.conf and advanced.config share them.
enum KeyRules {
  /// The lowercase words of `key`: `ssl_options.certFile` has ssl, options and certfile.
  static func words(of key: String) -> [String] {
    key.lowercased().utf8.split { !$0.isLetterByte && !$0.isDigitByte }
      .map { String(decoding: $0, as: UTF8.self) }
  }

  /// Why a setting with this key is left out; nil if the key gives no reason.
  static func reason(for key: String) -> OmissionReason? {
    let parts = words(of: key)
    if parts.contains(where: isSecret) { return .secret }
    let rows = parts.indices.flatMap { start in
      (phrases[parts[start]] ?? []).filter { parts[start...].starts(with: $0.words) }.map(\.row)
    }
    if let row = rows.min() { return table[row].0 }
    // Elsewhere these words are harmless, as in msg_store_file_size_limit and vhost_max.
    switch parts.last ?? "" {
    case "file", "dir", "directory", "path": return .paths
    case "vhost", "vhosts": return .access
    default: return nil
    }
  }

  /// As `reason(for:)`, for a key of a plugin. Stoat owns the plugin's sockets entirely.
  static func reason(forPluginKey key: String) -> OmissionReason? {
    if let found = reason(for: key) { return found }
    return words(of: key).contains { $0 == "tcp" || $0 == "acceptors" } ? .listeners : nil
  }

  private static func isSecret(_ word: String) -> Bool {
    let whole = ["pw", "pwd", "salt", "private", "encrypted", "decoder", "license"]
    let endings = ["pass", "key", "keys"]
    let fragments = ["passw", "secret", "token", "cookie", "credential"]
    if whole.contains(word) || word.hasPrefix("pas") { return true }
    if endings.contains(where: { word.hasSuffix($0) }) { return true }
    let bytes = Array(word.utf8)
    return bytes.indices.contains { start in
      fragments.contains { bytes[start...].starts(with: $0.utf8) }
    }
  }

  /// The phrases of `table` by their first word.
  private static let phrases = Dictionary(
    grouping: table.indices.flatMap { row in table[row].1.map { (words: words(of: $0), row: row) }
    },
    by: { $0.words[0] })

  /// The first row with a word or phrase of the key gives the reason.
  private static let table: [(OmissionReason, [String])] = [
    (.clustering, ["cluster_formation", "cluster_nodes", "autocluster", "discovery"]),
    (.definitions, ["definitions"]),
    (
      .external,
      [
        "shovel", "shovels", "federation", "upstream", "syslog", "ldap", "auth_http", "oauth",
        "oauth2", "uaa", "aws", "consul", "etcd", "k8s", "trust_store", "dns", "url", "uri", "uris",
        "endpoint", "endpoints", "standby", "schema_definition_sync",
      ]
    ),
    (.monitoring, ["sysmon", "tracing", "trace"]),
    (.tls, ["ssl", "tls", "https", "cert", "certfile", "cacertfile", "keyfile", "ciphers"]),
    (
      .listeners,
      [
        "listener", "listeners", "port", "ip", "host", "hosts", "hostname", "interface", "address",
        "ifaddr", "proxy", "advertised", "distribution", "dist", "fd", "netns", "bind",
      ]
    ),
    (
      .access,
      [
        "auth", "authn", "authz", "authentication", "user", "users", "username", "login",
        "permissions", "anonymous", "default_limits",
      ]
    ),
    (.identity, ["cluster_name", "cluster_tags", "node_tags", "product", "server_properties"]),
    (.placement, ["leader_locator", "master_locator", "queue_types", "queues_enabled"]),
    (.diskLimit, ["disk_free_limit"]),
    (.netTick, ["dead_letter_worker_publisher_confirm_timeout"]),
    (.operatorPolicy, ["default_policies"]),
    (
      .code,
      [
        "module", "modules", "mod", "mfa", "fun", "function", "callback", "handler", "handlers",
        "hook", "hooks", "backend", "backends", "provider", "apps",
      ]
    ),
  ]

  /// Whether `level` is too quiet for the log of `scope`, which is `file` or a category.
  ///
  /// Stoat finds crashes, boot errors and partitions in the log, but needs nothing that these
  /// categories write.
  static func hidesProblems(level: String, of scope: String) -> Bool {
    guard !["connection", "channel", "upgrade"].contains(scope) else { return false }
    return ["error", "critical", "alert", "emergency", "none"].contains(level)
      || ["=", "!", "<"].contains { level.hasBytePrefix($0) }
  }
}
