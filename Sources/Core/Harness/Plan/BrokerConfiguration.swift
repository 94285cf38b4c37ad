package import CanonicalJSON

/// The part of a user's RabbitMQ configuration that test nodes run with.
///
/// It holds no secret and no address, so plans and reports may show all of it.
package struct BrokerConfiguration: Hashable, Sendable {
  /// The settings of rabbitmq.conf, sorted by key.
  package var settings: [ConfSetting] = []
  /// The settings of advanced.config, sorted by application and key.
  package var advanced: [AdvancedSetting] = []
  /// The plugins to enable, sorted.
  package var plugins: [String] = []
  /// What the user's files contain and the test cluster does not get.
  package var omitted: [OmittedSetting] = []

  package init() {}

  package var isEmpty: Bool { self == BrokerConfiguration() }
}

/// One line of rabbitmq.conf.
package struct ConfSetting: Hashable, Sendable {
  package var key: String
  package var value: String
  package var origin: SettingOrigin

  package init(_ key: String, _ value: String, origin: SettingOrigin = SettingOrigin()) {
    self.key = key
    self.value = value
    self.origin = origin
  }
}

/// One key of an application's environment in advanced.config.
package struct AdvancedSetting: Hashable, Sendable {
  package var application: String
  package var key: String
  /// The value as an Erlang term, on one line.
  package var term: String
  package var origin: SettingOrigin

  package init(
    application: String, key: String, term: String, origin: SettingOrigin = SettingOrigin()
  ) {
    self.application = application
    self.key = key
    self.term = term
    self.origin = origin
  }
}

/// The file and line of a setting, for error messages.
///
/// It is neither stored nor compared, so that the layout of a file does not change the plan.
package struct SettingOrigin: Hashable, Sendable {
  /// For example `site.conf:12`; nil for a setting that was read from a plan.
  package var place: String?

  package init(_ place: String? = nil) {
    self.place = place
  }

  package static func == (_: SettingOrigin, _: SettingOrigin) -> Bool { true }
  package func hash(into _: inout Hasher) {}
}

/// A setting that is left out of the test cluster. Its value is never kept.
package struct OmittedSetting: Hashable, Sendable {
  /// The kind of input that contained it.
  package enum Source: String, Hashable, Sendable, CaseIterable {
    case conf = "rabbitmq.conf"
    case advanced = "advanced.config"
    case definitions, plugin, policy, argument
  }

  package var source: Source
  package var key: String
  /// A short phrase, such as "Stoat sets the listeners".
  package var reason: String
  /// Whether only quorum queues go without it, because they do not support it.
  package var isUnsupportedByQuorum: Bool

  package init(_ source: Source, key: String, reason: String, isUnsupportedByQuorum: Bool = false) {
    self.source = source
    self.key = key
    self.reason = reason
    self.isUnsupportedByQuorum = isUnsupportedByQuorum
  }
}

extension BrokerConfiguration {
  package var json: JSONValue {
    [
      "rabbitmq_conf": .object(settings.map { JSONMember($0.key, .string($0.value)) }),
      "advanced_config": .array(advanced.map(\.json)),
      "plugins": .array(plugins.map(JSONValue.string)),
      "left_out": .array(omitted.map(\.json)),
    ]
  }

  package init(_ reader: JSONReader) throws(JSONError) {
    try reader.rejectUnknownMembers(allowed: [
      "rabbitmq_conf", "advanced_config", "plugins", "left_out",
    ])
    for (key, value) in try reader.object("rabbitmq_conf").members() {
      settings.append(ConfSetting(key, try value.string()))
    }
    for entry in try reader.array("advanced_config") { advanced.append(try AdvancedSetting(entry)) }
    for name in try reader.array("plugins") { plugins.append(try name.string()) }
    for entry in try reader.array("left_out") { omitted.append(try OmittedSetting(entry)) }
  }
}

extension AdvancedSetting {
  fileprivate var json: JSONValue {
    ["application": .string(application), "key": .string(key), "term": .string(term)]
  }

  fileprivate init(_ reader: JSONReader) throws(JSONError) {
    try reader.rejectUnknownMembers(allowed: ["application", "key", "term"])
    try self.init(
      application: reader.string("application"), key: reader.string("key"),
      term: reader.string("term"))
  }
}

extension OmittedSetting {
  fileprivate var json: JSONValue {
    [
      "source": .string(source.rawValue), "key": .string(key), "reason": .string(reason),
      "unsupported_by_quorum": .bool(isUnsupportedByQuorum),
    ]
  }

  fileprivate init(_ reader: JSONReader) throws(JSONError) {
    try reader.rejectUnknownMembers(allowed: ["source", "key", "reason", "unsupported_by_quorum"])
    try self.init(
      reader.choice("source"), key: reader.string("key"), reason: reader.string("reason"),
      isUnsupportedByQuorum: reader.bool("unsupported_by_quorum"))
  }
}
