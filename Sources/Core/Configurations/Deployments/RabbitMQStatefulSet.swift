import Environment
import YAMLDocuments

/// A StatefulSet that runs RabbitMQ nodes.
struct RabbitMQStatefulSet {
  private static let dataDirectories = [
    "/var/lib/rabbitmq", "/bitnami/rabbitmq", "/opt/bitnami/rabbitmq/.rabbitmq",
  ]

  let document: YAMLNode
  private var pod: YAMLNode? { document["spec"]?["template"]?["spec"] }
  private var containers: [YAMLNode] { pod?["containers"]?.elements ?? [] }
  private var volumes: [YAMLNode] { pod?["volumes"]?.elements ?? [] }

  /// Narrows them down by their image, by the configuration that they mount, and by their name.
  static func all(in documents: [YAMLNode]) -> [RabbitMQStatefulSet] {
    let sets = documents.filter { $0.kind == "StatefulSet" }.map(RabbitMQStatefulSet.init)
    let configurations = Set(documents.filter(\.hasRabbitMQFiles).map(\.name))
    let tests: [(RabbitMQStatefulSet) -> Bool] = [
      \.hasImage, { $0.mounts.contains(where: configurations.contains) },
      { $0.document.name.contains("rabbit") },
    ]
    return tests.reduce([]) { found, test in
      let narrowed = (found.isEmpty ? sets : found).filter(test)
      return narrowed.isEmpty ? found : narrowed
    }
  }

  /// An image such as `rabbitmq-exporter` is no broker.
  private var hasImage: Bool {
    containers.contains { container in
      let image = (container["image"]?.scalar ?? "").lastPathName.prefix { !":@".contains($0) }
      return ["rabbitmq", "rabbitmq-server", "rabbitmq-management"].contains { image.hasSuffix($0) }
    }
  }

  /// The names of its ConfigMaps and Secrets.
  var mounts: [String] {
    volumes.flatMap { [$0] + ($0["projected"]?["sources"]?.elements ?? []) }.compactMap {
      ($0["configMap"]?["name"] ?? $0["secret"]?["secretName"] ?? $0["secret"]?["name"])?.scalar
    }
  }

  /// Whether the volume with the data outlives the pod; any claim counts if none is mounted there.
  var hasStorage: Bool {
    let claims =
      (document["spec"]?["volumeClaimTemplates"]?.elements ?? []).map(\.name)
      + volumes.filter { $0["persistentVolumeClaim"] != nil }.map { $0["name"]?.scalar ?? "" }
    let data = containers.flatMap { $0["volumeMounts"]?.elements ?? [] }.filter { mount in
      Self.dataDirectories.contains { mount["mountPath"]?.scalar?.hasBytePrefix($0) == true }
    }
    let lasting = Set(
      claims + volumes.filter { $0["hostPath"] != nil }.compactMap { $0["name"]?.scalar })
    return data.isEmpty
      ? !claims.isEmpty : data.contains { lasting.contains($0["name"]?.scalar ?? "") }
  }

  /// Of the operator's override: whether it replaces the volume of the data with an `emptyDir`.
  var removesStorage: Bool {
    volumes.contains { $0["name"]?.scalar == "persistence" && $0["emptyDir"] != nil }
  }

  var forcesBoot: Bool {
    (containers + (pod?["initContainers"]?.elements ?? [])).contains { container in
      let words = ["command", "args"].flatMap { container[$0]?.elements ?? [] }.compactMap(\.scalar)
      return container["env"]?.forcesBoot == true
        || words.contains { $0.contains("force_boot") || $0.contains("force_load") }
    }
  }
}

extension YAMLNode {
  /// Whether this list of environment variables makes Bitnami's image force the boot.
  var forcesBoot: Bool {
    elements.contains {
      $0["name"]?.scalar == "RABBITMQ_FORCE_BOOT"
        && ["yes", "true", "1"].contains($0["value"]?.scalar?.lowercased())
    }
  }

  var hasRabbitMQFiles: Bool {
    ["data", "stringData"].contains {
      self[$0]?["rabbitmq.conf"] != nil || self[$0]?["enabled_plugins"] != nil
    }
  }
}
