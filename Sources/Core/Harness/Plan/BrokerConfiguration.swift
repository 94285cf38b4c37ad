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
  /// The net tick time of the user's files, which an option or a scenario may override.
  package var netTick: Duration?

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

extension BrokerConfiguration: JSONRecord {
  package static let codec = JSONCodec<Self>.object(isStrict: true) { field in
    var configuration = BrokerConfiguration()
    configuration.settings = try field("rabbitmq_conf", \.settings, conf)
    configuration.advanced = try field("advanced_config", \.advanced, .list(advanced))
    configuration.plugins = try field("plugins", \.plugins, .list(.string))
    configuration.omitted = try field("left_out", \.omitted, .list(omitted))
    configuration.netTick = try field("net_tick_ns", \.netTick, .optional(.duration), omitting: nil)
    return configuration
  }

  private static let conf = JSONCodec<[ConfSetting]>(
    write: { .object($0.map { JSONMember($0.key, .string($0.value)) }) },
    read: { try $0.members().map { try ConfSetting($0.name, $0.reader.string()) } })

  private static let advanced = JSONCodec<AdvancedSetting>.object(isStrict: true) { field in
    try AdvancedSetting(
      application: field("application", \.application, .string), key: field("key", \.key, .string),
      term: field("term", \.term, .string))
  }

  private static let omitted = JSONCodec<OmittedSetting>.object(isStrict: true) { field in
    try OmittedSetting(
      field("source", \.source, .choice), key: field("key", \.key, .string),
      reason: field("reason", \.reason, .string),
      isUnsupportedByQuorum: field("unsupported_by_quorum", \.isUnsupportedByQuorum, .bool))
  }
}
