import Environment
import YAMLDocuments

/// The values of Bitnami's RabbitMQ chart, with the defaults of its version 16.
///
/// Their strings are Helm templates. Plain `.Values` references and conditions are evaluated.
struct HelmValues {
  private static let keys = [
    "replicaCount", "clustering", "configuration", "extraConfiguration", "advancedConfiguration",
    "extraPlugins", "loadDefinition", "memoryHighWatermark", "extraSecrets",
  ]
  private static let secretKeys = ["configuration", "extraConfiguration", "advancedConfiguration"]
    .map { $0 + "ExistingSecret" }
  private static let defaults = [
    "clustering.enabled": "true", "clustering.partitionHandling": "autoheal",
    "plugins": "rabbitmq_management",
  ]

  private let document: YAMLNode
  private let root: YAMLNode

  /// A parent chart, and the chart before version 7, has the values under `rabbitmq`.
  init?(_ document: YAMLNode) {
    let root = document["rabbitmq"] ?? document
    let isChart =
      (Self.keys + Self.secretKeys).contains { root[$0] != nil } || root["auth"]?["username"] != nil
      || root["auth"]?["erlangCookie"] != nil
    guard document.kind == nil, isChart else { return nil }
    (self.document, self.root) = (document, root)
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
    for key in Self.secretKeys where isSet(key) == true {
      file.warnings.append("\(name): \(key) names a Secret; pass its contents too")
    }
    let template = try file.text(of: root["configuration"])
    if let template {
      file.add(conf: try render(template, isStrict: false, warnings: &file.warnings))
    } else if isSet("clustering.enabled") == true {
      let given = try file.text(of: root["clustering"]?["partitionHandling"])?.text
      let mode = given ?? value("clustering.partitionHandling") ?? ""
      file.conf.append(
        NamedText(
          name: name,
          text: mode.prefix(while: \.isNewline) + "cluster_partition_handling = "
            + mode.trimmingSpace))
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
        file.add(conf: try render(extra, isStrict: true, warnings: &file.warnings))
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

  private func value(_ path: String) -> String? {
    path.fields(separatedBy: ".").reduce(root as YAMLNode?) { $0?[$1] }?.scalar
      ?? Self.defaults[path]
  }

  private func isSet(_ path: String) -> Bool? {
    value(path).map { !["", "false", "no", "off", "0"].contains($0.lowercased()) }
  }

  /// Keeps the line numbers. A setting that cannot be rendered is an error if `isStrict` or if the
  /// plan depends on it, and is dropped without a warning if test nodes would not get it anyway.
  private func render(_ template: NamedText, isStrict: Bool, warnings: inout [String])
    throws(DocumentError) -> NamedText
  {
    var blocks: [(row: String, isActive: Bool?)] = []
    var rows = template.text.textLines
    for (index, row) in rows.enumerated() {
      rows[index] = ""
      let code = row.trimmingSpace
      if code.isEmpty || code.hasBytePrefix("#") || follow(code, in: &blocks)
        || blocks.contains(where: { $0.isActive == false })
      {
        continue
      }
      let filled = fill(row)
      guard
        let open = TemplateMarker.occurs(in: filled)
          ? filled : blocks.last(where: { $0.isActive == nil })?.row
      else {
        rows[index] = filled
        continue
      }
      let key = String(filled.trimmingSpace.prefix { !"={ ".contains($0) })
      if KeyRules.reason(for: key) != nil || (key.isEmpty && code.contains("extraConfiguration")) {
        continue
      }
      let error = DocumentError(
        file: template.name, line: index + 1, path: key.isEmpty ? nil : key,
        problem:
          "cannot render the placeholder \(TemplateMarker.placeholder(in: open) ?? ""); pass the "
          + "output of helm template"
      )
      if isStrict || ClusterSettings.owns(confKey: key) { throw error }
      warnings.append(error.description)
    }
    return NamedText(name: template.name, text: rows.joined(separator: "\n"))
  }

  /// Whether `row` is only a control action, a comment or an assignment.
  private func follow(_ row: String, in blocks: inout [(row: String, isActive: Bool?)]) -> Bool {
    guard row.hasBytePrefix("{{"), let action = TemplateMarker.enclosed(in: row, "{{", "}}"),
      row == "{{\(action)}}"
    else { return false }
    let words = action.spaceSeparatedWords.filter { $0 != "-" }
    switch words.first {
    case "if", "with", "range":
      blocks.append(
        (row, words.count == 2 ? words[1].removingBytePrefix(".Values.").flatMap(isSet) : nil))
    case "else":
      let wasActive = blocks.popLast()?.isActive
      blocks.append((row, words.count == 1 ? wasActive.map(!) : nil))
    case "end": _ = blocks.popLast()
    default:
      return words.contains(":=") || words.contains("=") || words.first?.hasBytePrefix("/*") == true
    }
    return true
  }

  private func fill(_ row: String) -> String {
    var filled = row
    for piece in row.split(separator: "}}") {
      guard let action = TemplateMarker.enclosed(in: piece + "}}", "{{", "}}"),
        let text = action.trimmingSpace.removingBytePrefix(".Values.").flatMap(value),
        !text.contains(byte: "\n"), !text.isEmpty
      else { continue }
      filled.replace("{{\(action)}}", with: text)
    }
    return filled
  }
}
