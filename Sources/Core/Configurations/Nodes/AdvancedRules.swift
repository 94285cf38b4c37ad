/// Decides which settings of advanced.config test nodes get.
///
/// RabbitMQ does not validate this file, and an atom in it may name a module to call. So
/// applications, atoms and strings all come from allow-lists.
struct AdvancedRules: Sendable {
  var plugins: PluginSelection

  /// Why the setting is left out; nil if it is kept.
  func reason(for entry: AdvancedEntry) -> OmissionReason? {
    guard ErlangTerm.isBareAtom(entry.application), ErlangTerm.isBareAtom(entry.key) else {
      return .text
    }
    if entry.name == "rabbit.log" {
      return Self.logLevels(in: entry.value) == entry.value ? nil : .logging
    }
    return reason(application: entry.application, key: entry.key)
      ?? Self.reason(forValue: entry.value)
  }

  /// `rabbit.log` reduced to the levels of the log file and of categories; nil if it has none.
  static func logLevels(in log: ErlangTerm) -> ErlangTerm? {
    filtered(log) { output, options in
      if output == "file" { return level(in: options, of: output) }
      guard output == "categories" else { return nil }
      return filtered(options) { category, settings in level(in: settings, of: category) }
    }
  }

  private static func level(in options: ErlangTerm, of scope: String) -> ErlangTerm? {
    filtered(options) { key, value in
      let levels = ["debug", "info", "notice", "warning", "error", "critical", "none"]
      guard key == "level", let name = value.atomName, levels.contains(name) else { return nil }
      return KeyRules.hidesProblems(level: name, of: scope) ? nil : value
    }
  }

  /// The properties of a list for which `transform` returns a value; nil if there are none.
  private static func filtered(
    _ term: ErlangTerm, by transform: (String, ErlangTerm) -> ErlangTerm?
  ) -> ErlangTerm? {
    guard case .list(let items) = term else { return nil }
    var kept: [ErlangTerm] = []
    for item in items {
      guard let property = item.property, ErlangTerm.isBareAtom(property.key),
        let value = transform(property.key, property.value)
      else { continue }
      kept.append(.tuple([.atom(property.key), value]))
    }
    return kept.isEmpty ? nil : .list(kept)
  }

  private func reason(application: String, key: String) -> OmissionReason? {
    switch application {
    case "rabbit", "ra", "aten", "osiris":
      let isLogging = ["log", "logger", "lager"].contains(KeyRules.words(of: key).first ?? "")
      return isLogging ? .logging : KeyRules.reason(for: key)
    case "kernel", "mnesia":
      if Self.tuningKeys.contains("\(application).\(key)") { return nil }
      return KeyRules.reason(for: key) ?? .runtime
    case "lager": return .logging
    default:
      guard application.hasPrefix("rabbitmq_") else {
        return KeyRules.reason(for: application) ?? .application
      }
      return PluginSelection.reason(for: application) ?? KeyRules.reason(forPluginKey: key)
        ?? (plugins.runs(application) ? nil : .disabledPlugin)
    }
  }

  private static func reason(forValue term: ErlangTerm) -> OmissionReason? {
    if let property = term.property {
      guard ErlangTerm.isBareAtom(property.key) else { return .text }
      let isSwitch = property.value == .atom("true") || property.value == .atom("false")
      if !isSwitch, let found = KeyRules.reason(for: property.key) { return found }
      if property.key.hasPrefix("rabbit_") { return .code }
      return reason(forValue: property.value)
    }
    switch term {
    case .integer, .number: return nil
    case .opaque: return .code
    case .atom(let name):
      if plainAtoms.contains(name) { return nil }
      return ErlangTerm.isBareAtom(name) ? .code : .text
    case .string(let text), .binary(let text):
      return isSize(text) || ["classic", "quorum", "stream"].contains(text) ? nil : .text
    case .list(let items), .tuple(let items), .map(let items):
      // An IP address is a tuple of integers, and a string is a list of them.
      if items.count >= 4, items.allSatisfy({ $0.integerValue != nil }) { return .text }
      return items.compactMap { reason(forValue: $0) }.first
    }
  }

  /// Whether `text` is like `512MiB`.
  private static func isSize(_ text: String) -> Bool {
    let unit = String(text.drop { $0.isASCII && ($0.isNumber || $0 == ".") }).lowercased()
    let units = ["", "k", "kb", "kib", "m", "mb", "mib", "g", "gb", "gib"]
    return text.utf8.first?.isDigitByte == true && units.contains(unit)
      && text.count(where: { $0 == "." }) <= 1
  }

  private static let tuningKeys = [
    "kernel.net_tickintensity", "kernel.net_setuptime", "kernel.prevent_overlapping_partitions",
    "kernel.inet_default_connect_options", "kernel.inet_default_listen_options",
    "mnesia.dump_log_write_threshold", "mnesia.dump_log_time_threshold",
    "mnesia.dump_log_load_regulation", "mnesia.dc_dump_limit", "mnesia.max_wait_for_decision",
    "mnesia.no_table_loaders", "mnesia.send_compressed",
  ]

  /// The atoms that settings have as values, other than names of modules to call.
  private static let plainAtoms = [
    "true", "false", "on", "off", "infinity", "undefined", "none", "default", "unlimited", "rss",
    "allocated", "legacy", "erlang", "fine", "coarse", "basic", "detailed", "continue", "stop_node",
    "transient", "persistent", "binary", "raw", "classic", "quorum", "stream", "sync", "datasync",
    "o_sync", "sync_after_notify",
  ]
}
