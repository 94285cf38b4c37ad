import Environment

/// Decides which settings of rabbitmq.conf test nodes get.
///
/// A key that no rule matches is kept, so that RabbitMQ itself reports a misspelt one.
struct ConfRules: Sendable {
  var plugins: PluginSelection

  /// Why the setting is left out; nil if it is kept.
  func reason(for key: String, value: String) -> OmissionReason? {
    if let found = reason(for: key) { return found }
    let segments = key.fields(separatedBy: ".")
    if segments.count == 3, segments[0] == "log", segments[2] == "level",
      KeyRules.hidesProblems(level: value, of: segments[1])
    {
      return .logLevel
    }
    return Self.reason(forValue: value)
  }

  /// Why the setting is left out whatever its value is.
  func reason(for key: String) -> OmissionReason? {
    // The rest of this key is the name of a feature, such as queue_master_locator.
    if key.hasBytePrefix("deprecated_features.permit.") { return nil }
    let segments = key.fields(separatedBy: ".")
    if let plugin = Self.plugin(of: segments) {
      return KeyRules.reason(forPluginKey: key) ?? (plugins.runs(plugin) ? nil : .disabledPlugin)
    }
    if segments.first == "log", segments.count > 1 {
      if ["syslog", "exchange"].contains(segments[1]) { return .external }
      let outputs = ["console", "journald", "dir", "rotation", "formatter"]
      if segments.last == "file" || segments.contains(where: { outputs.contains($0) }) {
        return .logging
      }
    }
    return KeyRules.reason(for: key)
  }

  /// The plugin whose schema has the key.
  private static func plugin(of segments: [String]) -> String? {
    let prefixes = [
      "management", "management_agent", "prometheus", "mqtt", "stomp", "web_mqtt", "web_stomp",
      "stream", "amqp1_0", "event_exchange",
    ]
    guard let first = segments.first, prefixes.contains(first) else { return nil }
    // The server's own schema has this key.
    return segments == ["stream", "read_ahead"] ? nil : "rabbitmq_" + first
  }

  private static func reason(forValue value: String) -> OmissionReason? {
    if value.hasBytePrefix("encrypted:") { return .secret }
    let bytes = Array(value.utf8)
    if bytes.contains(where: { "/\\@:".utf8.contains($0) }) || isDottedName(value) {
      return .location
    }
    // These would end the line, start a comment or a substitution, or be read as quotes.
    guard !bytes.isEmpty, value == value.trimmingSpace,
      bytes.allSatisfy({ $0.isPrintableByte && !"#$'".utf8.contains($0) })
    else { return .text }
    if value.hasBytePrefix("rabbit_") { return .code }
    let isToken =
      bytes.count >= 12 && !value.contains(byte: " ") && bytes.contains(where: \.isDigitByte)
      && bytes.count(where: \.isLetterByte) > 3
    return isToken ? .secret : nil
  }

  /// Whether `value` has a dot that is not a decimal point, as in a host or file name or an IPv4
  /// address.
  private static func isDottedName(_ value: String) -> Bool {
    let parts = value.fields(separatedBy: ".")
    return parts.count > 2 || (parts.count == 2 && parts[1].utf8.first?.isLetterByte == true)
  }
}
