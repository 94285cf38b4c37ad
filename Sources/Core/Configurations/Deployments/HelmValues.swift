import CanonicalJSON
import Environment
import YAMLDocuments

/// The values of Bitnami's RabbitMQ chart, with the defaults of its version 16.
struct HelmValues {
  private static let keys = [
    "replicaCount", "clustering", "configuration", "extraConfiguration", "advancedConfiguration",
    "extraPlugins", "loadDefinition", "memoryHighWatermark", "extraSecrets",
  ]
  /// The values that other charts lack.
  private static let distinctivePaths = [
    "clustering.partitionHandling", "clustering.forceBoot", "auth.erlangCookie",
    "advancedConfiguration", "extraPlugins", "loadDefinition", "memoryHighWatermark",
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

  /// The values under `rabbitmq`, where the chart before version 7 has its own too; else the chart
  /// itself, or its RabbitMQ subcharts under any alias.
  static func all(in document: YAMLNode) -> [HelmValues] {
    guard document.kind == nil else { return [] }
    let own = HelmValues(charts: [document], path: "Helm values")
    let direct = document["rabbitmq"].map { HelmValues(charts: [document, $0], path: "rabbitmq") }
    if let direct, direct.isEnabled, direct.isChart || direct.root["persistence"] != nil {
      return [direct]
    }
    if direct == nil, own.isDistinctive || document["extraConfiguration"] != nil { return [own] }
    let nested = own.subcharts.filter(\.isEnabled)
    let named = nested.filter { $0.isNamedRabbitMQ && ($0.isDistinctive || $0.hasChartKeys) }
    let found = named.isEmpty ? nested.filter(\.isDistinctive) : named
    return found.isEmpty ? [direct ?? own].filter(\.isChart) : found
  }

  /// The mappings down to the third level.
  private var subcharts: [HelmValues] {
    var (found, level) = ([HelmValues](), [self])
    for depth in 1...3 {
      let nested = level.lazy.flatMap { parent in
        parent.root.members.lazy.filter { $0.name != "global" && $0.value.scalar == nil }.map {
          HelmValues(
            charts: parent.charts + [$0.value],
            path: depth == 1 ? $0.name : "\(parent.path).\($0.name)")
        }
      }
      level = Array(nested.prefix(Self.mostSearched))
      found += level
    }
    return found
  }

  private var isEnabled: Bool { root["enabled"]?.flatJSON != false }
  private var hasChartKeys: Bool { (Self.keys + Self.secretKeys).contains { root[$0] != nil } }

  private var isChart: Bool {
    hasChartKeys || root["auth"]?["username"] != nil || root["auth"]?["erlangCookie"] != nil
  }

  private var isNamedRabbitMQ: Bool {
    [path.cut(atLast: ".")?.after ?? path, root["image"]?["repository"]?.scalar ?? ""].contains {
      $0.lowercased().hasSuffix("rabbitmq") || ["rabbit", "rabbitmq-ha"].contains($0.lowercased())
    }
  }

  private var isDistinctive: Bool {
    Self.distinctivePaths.contains { node(at: $0) != nil }
      || ["configuration", "extraConfiguration"].contains {
        root[$0]?.scalar?.contains("cluster_partition_handling") == true
      }
  }

  /// Refuses values in which the nodes' settings may stand where Stoat does not read them.
  private func checkUnambiguous(in file: DeploymentFile) throws(DocumentError) {
    let advice = "; pass the output of helm template instead"
    let own = HelmValues(charts: [document], path: "")
    // The chart before version 7 has its image at the top level too, but calls the count replicas.
    let hasOwnNodes = own.isNamedRabbitMQ && document["replicaCount"] != nil
    if charts.count > 1, own.isDistinctive || hasOwnNodes || document["extraConfiguration"] != nil {
      throw file.failure(
        at: root.line, "both the top level and \(path) look like values of RabbitMQ" + advice)
    }
    let rival = own.subcharts.first {
      path == "rabbitmq" && $0.charts.count == 2 && $0.path != path && $0.isEnabled
        && $0.path.lowercased().contains("rabbit") && $0.hasChartKeys
    }
    if let rival {
      throw file.failure(
        at: root.line, "both \(rival.path) and \(path) look like values of RabbitMQ" + advice)
    }
    guard isEnabled else {
      throw file.failure(at: root.line, "the chart in \(path) is disabled" + advice)
    }
    var level = root.members.filter { !Self.keys.contains($0.name) }
    for _ in 1...3 {
      if let (name, node) = level.first(where: { Self.isSetting($0.name, $0.value) }) {
        throw file.failure(
          at: node.line, "\(name.prefix(80)) is not a setting of Bitnami's chart" + advice)
      }
      level = Array(level.lazy.flatMap(\.value.members).prefix(Self.mostSearched))
    }
  }

  /// Whether a value chooses the partition handling, or has lines of rabbitmq.conf.
  private static func isSetting(_ name: String, _ node: YAMLNode) -> Bool {
    guard let text = node.scalar, !node.isEmpty else { return false }
    let key = name.lowercased().filter(\.isLetter)
    return key.contains("partitionhandling") || text.contains("cluster_partition_handling")
      || (key.contains("conf") && text.contains(" = ") && !key.contains("definition"))
  }

  func read(into file: inout DeploymentFile) throws(DocumentError) {
    try checkUnambiguous(in: file)
    let name = file.source.name
    try file.read(replicas: root["replicaCount"] ?? document["replicas"])
    file.checkSpelling(
      in: root, of: ["replicaCount", "clustering", "extraConfiguration", "advancedConfiguration"])
    if file.replicas == nil {
      file.warnings.append(
        "\(name) has no replicaCount in \(path); the chart's default is 1, but Stoat's is 3")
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
    var renderer = HelmTemplate(lookup: operand)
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
  private func node(at path: String) -> YAMLNode? {
    let keys = path.fields(separatedBy: ".")
    for chart in keys.first == "global" ? charts : [root] {
      if let found = keys.reduce(chart as YAMLNode?, { $0?[$1] }) { return found }
    }
    return nil
  }

  private func value(_ path: String) -> String? { node(at: path)?.scalar ?? Self.defaults[path] }

  private func operand(_ path: String) -> HelmExpression.Value? {
    guard let node = node(at: path) else {
      return Self.defaults[path].map { HelmExpression.Value(text: $0, isTrue: true) }
    }
    return HelmExpression.Value(
      text: node.scalar ?? "", isTrue: !node.isEmpty && !node.isPlainlyFalse)
  }

  private func isSet(_ path: String) -> Bool? { operand(path)?.isTrue }
}
