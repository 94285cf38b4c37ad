import Environment
import Features
import Harness

/// One thing in which the nodes of a run differed from RabbitMQ's defaults.
enum NodeSetting: Hashable, Sendable {
  case conf(ConfSetting)
  case advanced(AdvancedSetting)
  case plugin(String)

  /// Without what only connects the nodes and keeps them small: listeners, discovery, the user, and
  /// the limits of memory and disk. Khepri ignores the partition handling.
  static func all(of cluster: ClusterPlan, store: MetadataStore?) -> [NodeSetting] {
    var conf: [ConfSetting] = []
    if cluster.netTick != .seconds(60) {
      conf.append(ConfSetting("net_ticktime", "\(max(1, cluster.netTick.components.seconds))"))
    }
    if cluster.partitionHandling != .ignore, store != .khepri {
      conf.append(ConfSetting("cluster_partition_handling", cluster.partitionHandling.rawValue))
    }
    let given = cluster.configuration
    conf += given.settings.map { setting in
      let namesNode = setting.key.hasBytePrefix(
        "cluster_partition_handling.pause_if_all_down.nodes")
      return namesNode ? ConfSetting(setting.key, "rabbit@" + setting.value) : setting
    }
    return conf.map(Self.conf) + given.advanced.map(Self.advanced) + given.plugins.map(Self.plugin)
  }

  /// Whether it changes what RabbitMQ promises. With the default, a cluster that stays partitioned
  /// is no bug.
  var isEssential: Bool {
    guard case .conf(let setting) = self else { return false }
    return setting.key.hasBytePrefix("cluster_partition_handling")
  }

  var text: String {
    switch self {
    case .conf(let setting): "\(setting.key) = \(setting.value)"
    case .advanced(let setting): "\(setting.application).\(setting.key) = \(setting.term)"
    case .plugin(let name): "the plugin \(name)"
    }
  }
}

extension [NodeSetting] {
  /// The configuration files of every node. The clients connect as guest from another address.
  var files: [(name: String, text: String)] {
    var (conf, advanced, plugins) = (["loopback_users = none"], [AdvancedSetting](), [String]())
    for setting in self {
      switch setting {
      case .conf: conf.append(setting.text)
      case .advanced(let entry): advanced.append(entry)
      case .plugin(let name): plugins.append(name.erlangAtom)
      }
    }
    return [
      ("rabbitmq.conf", conf.map { $0 + "\n" }.joined()), ("advanced.config", advanced.fileText),
      ("enabled_plugins", "[\(plugins.joined(separator: ","))].\n"),
    ]
  }
}
