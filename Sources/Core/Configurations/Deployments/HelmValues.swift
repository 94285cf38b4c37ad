import CanonicalJSON
import Environment
import YAMLDocuments

/// The values of Bitnami's RabbitMQ chart, with the defaults of its version 16.
struct HelmValues {
  private static let keys = [
    "replicaCount", "clustering", "configuration", "extraConfiguration", "advancedConfiguration",
    "extraPlugins", "loadDefinition", "memoryHighWatermark", "extraSecrets",
  ]
  /// The keys that Bitnami's other charts lack.
  private static let distinctiveKeys = [
    "clustering", "advancedConfiguration", "extraPlugins", "loadDefinition", "memoryHighWatermark",
  ]
  /// Bounds the search for subcharts, which aliases could multiply.
  private static let mostSearched = 10_000
  private static let secretKeys = ["configuration", "extraConfiguration", "advancedConfiguration"]
    .map { $0 + "ExistingSecret" }
  private static let defaults = [
    "clustering.enabled": "true", "clustering.partitionHandling": "autoheal",
    "plugins": "rabbitmq_management",
  ]

  /// The values of the outermost chart, then those of each subchart down to RabbitMQ's.
  private let charts: [YAMLNode]
  /// Where the values are, such as `xray.rabbitmq`.
  let path: String
  private var document: YAMLNode { charts[0] }
  private var root: YAMLNode { charts[charts.count - 1] }

  /// The chart itself, or its enabled RabbitMQ subcharts under any alias. Before version 7, the
  /// chart has its own values under `rabbitmq` too.
  static func all(in document: YAMLNode) -> [HelmValues] {
    guard document.kind == nil else { return [] }
    let own = HelmValues(charts: [document], path: "Helm values")
    var (found, level) = ([HelmValues](), [own])
    for depth in 1...3 {
      let nested = level.lazy.flatMap { parent in
        parent.root.members.lazy.filter { $0.name != "global" && $0.value.scalar == nil }.map {
          HelmValues(
            charts: parent.charts + [$0.value],
            path: depth == 1 ? $0.name : "\(parent.path).\($0.name)")
        }
      }
      level = Array(nested.prefix(mostSearched))
      found += level.filter(\.isRabbitMQSubchart)
      level.removeAll(where: \.isRabbitMQSubchart)
    }
    let enabled = found.filter { $0.root["enabled"]?.flatJSON != false }
    if found.isEmpty { return own.isChart ? [own] : [] }
    return enabled.isEmpty ? found : enabled
  }

  private var isChart: Bool {
    (Self.keys + Self.secretKeys).contains { root[$0] != nil } || root["auth"]?["username"] != nil
      || root["auth"]?["erlangCookie"] != nil
  }

  private var isRabbitMQSubchart: Bool {
    let names = [path.cut(atLast: ".")?.after ?? path, root["image"]?["repository"]?.scalar ?? ""]
    let isNamed = names.contains {
      $0.lowercased().contains("rabbit") && !$0.lowercased().contains("exporter")
    }
    let hasSettings = ["configuration", "extraConfiguration"].contains {
      root[$0]?.scalar?.contains("cluster_partition_handling") == true
    }
    return isChart
      && (isNamed || hasSettings || root["auth"]?["erlangCookie"] != nil
        || Self.distinctiveKeys.contains { root[$0] != nil })
  }

  func read(into file: inout DeploymentFile) throws(DocumentError) {
    let name = file.source.name
    try file.read(replicas: root["replicaCount"] ?? document["replicas"])
    file.checkSpelling(
      in: root, of: ["replicaCount", "clustering", "extraConfiguration", "advancedConfiguration"])
    if file.replicas == nil {
      file.warnings.append(
        "\(name) has no replicaCount; the chart's default is 1, but Stoat's is 3")
    }
    if root["clustering"]?["partitionHandling"] == nil, root["configuration"] == nil,
      root["extraConfiguration"] == nil
    {
      file.warnings.append(
        "\(name) is read as values of Bitnami's chart, whose default is autoheal; for another "
          + "chart, pass the output of helm template"
      )
    }
    file.checkSpelling(in: root["clustering"], of: ["partitionHandling"])
    if isSet("persistence.enabled") == false {
      file.warnAboutStorage("persistence.enabled is false")
    }
    if isSet("clustering.forceBoot") == true || root["extraEnvVars"]?.forcesBoot == true {
      file.warnAboutForcedBoot()
    }
    for key in Self.secretKeys where isSet(key) == true {
      file.warnings.append("\(name): \(key) names a Secret; pass its contents too")
    }
    var renderer = HelmTemplate(value: value)
    let template = try file.text(of: root["configuration"])
    if let template {
      file.add(conf: try renderer.render(template, isStrict: false, warnings: &file.warnings))
    } else if isSet("clustering.enabled") == true {
      var setting =
        try file.text(of: root["clustering"]?["partitionHandling"])
        ?? NamedText(name: name, text: value("clustering.partitionHandling") ?? "")
      setting.text = "cluster_partition_handling = " + setting.text.trimmingSpace
      file.conf.append(setting)
    }
    if template == nil, isSet("memoryHighWatermark.enabled") == true {
      file.warnings.append("\(name): test nodes do not get memoryHighWatermark")
    }
    if let extra = try file.text(of: root["extraConfiguration"]) {
      if template?.text.contains("extraConfiguration") == false, document["rabbitmq"] == nil {
        file.warnings.append(
          "\(name): the chart ignores extraConfiguration, because configuration does not include it"
        )
      } else {
        file.add(conf: try renderer.render(extra, isStrict: true, warnings: &file.warnings))
      }
    }
    file.add(conf: try file.text(of: root["advancedConfiguration"]))
    let plugins = ["plugins", "extraPlugins"].compactMap(value).joined(separator: ",")
    file.plugins += plugins.listItems.flatMap(\.spaceSeparatedWords)
    if isSet("metrics.enabled") == true { file.plugins.append("rabbitmq_prometheus") }
    for entry in (root["extraSecrets"]?.members ?? []).flatMap(\.value.members)
    where entry.name.hasSuffix(".json") {
      if let text = try file.text(of: entry.value) { file.definitions.append(text) }
    }
  }

  /// A parent's `global` values override those of its subcharts.
  private func value(_ path: String) -> String? {
    let keys = path.fields(separatedBy: ".")
    for chart in keys.first == "global" ? charts : [root] {
      if let text = keys.reduce(chart as YAMLNode?, { $0?[$1] })?.scalar { return text }
    }
    return Self.defaults[path]
  }

  private func isSet(_ path: String) -> Bool? { value(path).map(HelmExpression.isTrue) }
}
