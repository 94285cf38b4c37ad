import Configurations
import Harness
import Testing
import YAMLDocuments

@Suite struct DeploymentFileTests {
  private static let cluster = "apiVersion: v1\nkind: RabbitmqCluster\nspec:\n"
  private static let map = "kind: ConfigMap\nmetadata: {name: rabbitmq}\ndata:\n"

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
    (cluster + "---\nkind: Policy\n", "--definitions"),
    ("extraConfigurationExistingSecret: mine\n", "Secret"),
    (map + "  rabbitmq.conf: ''\n", "no settings"),
  ])
  func whatIsIgnoredGetsAWarning(text: String, warning: String) throws {
    #expect(try read(text).warnings.count { $0.contains(warning) } == 1)
  }
}
