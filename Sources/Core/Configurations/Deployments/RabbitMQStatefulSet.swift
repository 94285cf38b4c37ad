import Environment
import YAMLDocuments

/// A StatefulSet that runs RabbitMQ nodes.
struct RabbitMQStatefulSet {
  /// Images such as `rabbitmq-exporter` are no brokers.
  private static let tools = ["exporter", "operator", "admin", "perf", "client", "updater"]

  let document: YAMLNode
  private var pod: YAMLNode? { document["spec"]?["template"]?["spec"] }
  private var containers: [YAMLNode] { pod?["containers"]?.elements ?? [] }
  private var volumes: [YAMLNode] { pod?["volumes"]?.elements ?? [] }

  /// Those with a RabbitMQ image; failing that, those that mount its configuration, and failing
  /// that, those that are named after it.
  static func all(in documents: [YAMLNode]) -> [RabbitMQStatefulSet] {
    let sets = documents.filter { $0.kind == "StatefulSet" }.map(RabbitMQStatefulSet.init)
    let configurations = Set(documents.filter(\.hasRabbitMQFiles).map(\.name))
    let tests: [(RabbitMQStatefulSet) -> Bool] = [
      \.hasImage, { $0.mounts.contains(where: configurations.contains) },
      { $0.document.name.contains("rabbit") && !tools.contains(where: $0.document.name.contains) },
    ]
    return tests.map { sets.filter($0) }.first { !$0.isEmpty } ?? []
  }

  private var hasImage: Bool {
    containers.contains { container in
      let image = (container["image"]?.scalar ?? "").lastPathName.prefix { !":@".contains($0) }
      return image.contains("rabbitmq") && !Self.tools.contains { image.contains($0) }
    }
  }

  /// The names of its ConfigMaps and Secrets.
  var mounts: [String] {
    volumes.flatMap { [$0] + ($0["projected"]?["sources"]?.elements ?? []) }.compactMap {
      ($0["configMap"]?["name"] ?? $0["secret"]?["secretName"] ?? $0["secret"]?["name"])?.scalar
    }
  }

  var hasStorage: Bool {
    document["spec"]?["volumeClaimTemplates"]?.elements.isEmpty == false
      || volumes.contains { $0["persistentVolumeClaim"] != nil || $0["hostPath"] != nil }
  }

  var forcesBoot: Bool { containers.contains { $0["env"]?.forcesBoot == true } }
}

extension YAMLNode {
  /// Whether this list of environment variables makes Bitnami's image force the boot.
  var forcesBoot: Bool {
    elements.contains {
      $0["name"]?.scalar == "RABBITMQ_FORCE_BOOT"
        && HelmExpression.isTrue($0["value"]?.scalar ?? "")
    }
  }

  var hasRabbitMQFiles: Bool {
    ["data", "stringData"].contains {
      self[$0]?["rabbitmq.conf"] != nil || self[$0]?["enabled_plugins"] != nil
    }
  }
}
