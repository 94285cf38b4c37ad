import Configurations
import Harness
import Testing
import YAMLDocuments

@Suite struct DeploymentFileTests {
  private static let cluster = "apiVersion: v1\nkind: RabbitmqCluster\nspec:\n"
  private static let map = "kind: ConfigMap\nmetadata: {name: rabbitmq}\ndata:\n"

  private static func set(
    _ name: String, image: String, volume: String = "persistentVolumeClaim: {}"
  )
    -> String
  {
    "kind: StatefulSet\nmetadata: {name: \(name)}\nspec:\n  replicas: 5\n  template:\n    spec:\n"
      + "      containers: [{image: '\(image)'}]\n      volumes: [{\(volume)}]\n---\n"
  }

  private static func chart(if condition: String) -> String {
    "global: {strict: true, tier: gold}\nrabbitmq:\n  replicaCount: 3\n  global: {strict: false}\n"
      + "  extraConfiguration: |\n    {{- if \(condition) }}\n    heartbeat = 1\n"
      + "    {{- else if .Values.replicaCount }}\n    heartbeat = 2\n    {{- else }}\n"
      + "    heartbeat = 3\n    {{- end }}\n"
  }

  /// Replicas, partition handling and kept settings.
  private func read(_ text: String) throws -> (summary: String, warnings: [String]) {
    let source = NamedText(name: "a.yaml", text: text)
    #expect(DeploymentFile.recognizes(source))
    let file = try DeploymentFile(source)
    let nodes = try NodeFiles(conf: file.conf, advanced: nil, plugins: file.plugins, nodes: 3)
    let words =
      [file.replicas?.description, nodes.partitionHandling?.rawValue].compactMap(\.self)
      + nodes.keptLines + nodes.keptTerms
    return (words.joined(separator: " "), file.warnings + nodes.warnings)
  }

  private static let files: [(String, String)] = [
    (cluster, "1 pause_minority"),
    (
      cluster
        + "  replicas: 5\n  rabbitmq:\n    additionalConfig: cluster_partition_handling = ignore\n",
      "5 ignore"
    ),
    (
      "---\nkind: Service\n---\n" + cluster
        + "  rabbitmq: {advancedConfig: '[{ra, [{a, 1}]}].'}\n---\n", "1 pause_minority ra.a=1"
    ),
    (
      #"{"apiVersion": "v1", "items": [{"kind": "RabbitmqCluster", "spec": {"replicas": 3}}]}"#,
      "3 pause_minority"
    ),
    (
      map
        + "  20-b.conf: heartbeat = 2\n  rabbitmq.conf: heartbeat = 1\n---\nkind: "
        + "ConfigMap\ndata: {nginx.conf: x}\n",
      "heartbeat=2"
    ),
    ("kind: Secret\ndata:\n  rabbitmq.conf: aGVhcnRiZWF0ID0gMzA=\n", "heartbeat=30"),
    (
      "\u{FEFF}replicaCount: 3\r\nextraConfiguration: |\r\n  heartbeat = 5\r\n",
      "3 autoheal heartbeat=5"
    ),
    (
      "a: &a {replicaCount: 5}\nrabbitmq:\n  <<: *a\n  clustering: {partitionHandling: ignore}\n",
      "5 ignore"
    ),
    (
      "replicaCount: 3\nbeat: 7\nextraConfiguration: |\n  heartbeat = {{ .Values.beat }}\n"
        + "  default_vhost = {{ .Release.Name }}\n", "3 autoheal heartbeat=7"
    ),
    (
      "replicaCount: 3\na: false\nconfiguration: |\n  {{- if .Values.a }}\n  frame_max = 1\n"
        + "  {{- else }}\n  heartbeat = 2\n  {{- end }}\n", "3 heartbeat=2"
    ),
    (chart(if: ".Values.global.strict"), "3 autoheal heartbeat=1"),
    (chart(if: "not $.Values.global.strict"), "3 autoheal heartbeat=2"),
    (
      chart(if: #"and .Values.replicaCount (eq .Values.global.tier "gold")"#),
      "3 autoheal heartbeat=1"
    ),
    (chart(if: "and .Values.unknown (not .Values.global.strict)"), "3 autoheal heartbeat=2"),
    (
      "replicaCount: 2\nredis: {replicaCount: 4}\nshop:\n  broker:\n    replicaCount: 5\n"
        + "    clustering: {partitionHandling: ignore}\n", "5 ignore"
    ),
    (
      chart(if: ".Values.global.strict").replacing("strict: true", with: "strict: 'false'"),
      "3 autoheal heartbeat=1"
    ),
    (chart(if: #"eq (.Values.global.tier | default "tin") "gold""#), "3 autoheal heartbeat=1"),
    (
      "worker: {rabbitmq: {auth: {username: a}}}\ncache: {clustering: {enabled: true}}\n"
        + "common: &c {replicaCount: 5, clustering: {partitionHandling: ignore}}\n"
        + "rabbitmq: {<<: *c}\n",
      "5 ignore"
    ),
    (
      "replicaCount: 3\nclustering: {partitionHandling: ignore}\n"
        + "metrics: {rabbitmq: {replicaCount: 1}}\n", "3 ignore"
    ),
    (
      set("jobs", image: "rabbitmq-consumer").replacing("5", with: "1")
        + set("mq", image: "rabbitmq"), "5"
    ),
    (set("mq", image: "registry:5000/rabbitmq:4"), "5"),
    (
      set("rabbit-stats", image: "rabbitmq-exporter").replacing("5", with: "1")
        + set(
          "mq", image: "own", volume: "persistentVolumeClaim: {}}, {configMap: {name: rabbitmq}")
        + map + "  rabbitmq.conf: heartbeat = 1\n", "5 heartbeat=1"
    ),
  ]

  @Test(arguments: files)
  func theSettingsAreThoseThatTheNodesWouldGet(text: String, expected: String) throws {
    let found = try read(text)
    #expect(found.summary == expected && found.warnings == [])
  }

  private static let refused: [(String, Int?, String)] = [
    (cluster + "---\n" + cluster, nil, "2 clusters"),
    ("services:\n  rabbitmq: {}\n", nil, "RabbitmqCluster"),
    (cluster + "  replicas: {{ .Values.count }}\n", 4, "{{ .Values.count }}"),
    (cluster + "  replicas: ${COUNT:-Quince}\n", 4, "${COUNT"),
    (map + "  rabbitmq.conf: |\n    heartbeat = 1\n    Quince\n", 6, "key = value"),
    (
      "extraConfiguration: |\n  heartbeat = {{ .Values.beat | default \"Quince\" }}\n", 2,
      ".Values.beat"
    ),
    ("kind: Secret\ndata:\n  rabbitmq.conf: Quince!\n", 3, "Base64"),
    (set("a", image: "rabbitmq") + set("b", image: "rabbitmq"), nil, "2 clusters (a, b)"),
    ("kind: Configmap\ndata: {rabbitmq.conf: heartbeat = 1}\n", 1, "\"ConfigMap\""),
    ("replicaCount: 4\nrabbitmq: {enabled: false}\n", nil, "RabbitmqCluster"),
    (chart(if: ".Values.unknown"), 7, ".Values.unknown"),
    ("clustering: {partitionHandling: ignore}\nrabbitmq: {replicaCount: 3}\n", 2, "helm template"),
    ("extraConfiguration: a = 1\nrabbitmq: {extraPlugins: Quince}\n", 2, "helm template"),
    ("replicaCount: 3\ncustomConfig: heartbeat = Quince\n", 2, "helm template"),
    ("replicaCount: 3\nrabbitmqClusterPartitionHandling: Quince\n", 2, "helm template"),
    ("replicaCount: 3\na:\n  b: cluster_partition_handling=Quince\n", 3, "helm template"),
    ("rabbitmq: {enabled: false, extraConfiguration: a = 1}\n", 1, "is disabled"),
    ("rabbitmq: {replicaCount: 3}\nrabbitmq-events: {replicaCount: 5}\n", 1, "helm template"),
    ("kind: HelmRelease\nspec: {values: {replicaCount: 5}}\n", nil, "helm template"),
    (
      "extraConfiguration: |\n  heartbeat = " + String(repeating: "{{ .Values.x }}", count: 200)
        + "\nx: " + String(repeating: "a", count: 10_000), 2, "expand to more than"
    ),
  ]

  @Test(arguments: refused)
  func errorsNameTheLineOfTheYAMLFile(text: String, line: Int?, cause: String) throws {
    let error = try #require(throws: DocumentError.self) { try read(text) }
    #expect(
      error.line == line && error.problem.contains(cause) && !error.problem.contains("Quince"))
  }

  @Test(arguments: [
    (cluster + "  rabbitmq: {additionalConfigs: a = 1}\n", "\"additionalConfig\""),
    ("clustering: {partition_handling: ignore}\n", "\"partitionHandling\""),
    ("replicaCount: 2\n", "another chart"), ("extraPlugins: a\n", "no replicaCount"),
    (cluster + "  persistence: {storage: 0Gi}\n", "no persistent storage"),
    ("replicaCount: 3\npersistence: {enabled: false}\n", "no persistent storage"),
    (set("mq", image: "rabbitmq", volume: "emptyDir: {}"), "no persistent storage"),
    (
      set("mq", image: "rabbitmq", volume: "hostPath: {path: /etc/localtime}"),
      "no persistent storage"
    ),
    ("replicaCount: 9\nrabbitmq: {persistence: {enabled: false}}\n", "no persistent storage"),
    (set("mq", image: "rabbitmq', args: [rabbitmqctl force_boot], name: 'a"), "forceBoot"),
    ("clustering: {forceBoot: true}\n", "forceBoot"),
    ("extraConfigurationExistingSecret: mine\n", "Secret"),
    (map + "  rabbitmq.conf: ''\n", "no settings"),
  ])
  func whatIsIgnoredGetsAWarning(text: String, warning: String) throws {
    #expect(try read(text).warnings.count { $0.contains(warning) } == 1)
  }
}
