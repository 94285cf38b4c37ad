import Encodings
import Environment
package import YAMLDocuments

/// The RabbitMQ configuration in Kubernetes manifests or in Helm values.
package struct DeploymentFile {
  /// Parts of rabbitmq.conf and advanced.config; a later one overrides an earlier one.
  package var conf: [NamedText] = []
  package var definitions: [NamedText] = []
  /// Lists of names, and the contents of enabled_plugins files.
  package var plugins: [String] = []
  package var replicas: Int?
  package var warnings: [String] = []
  let source: NamedText

  /// Whether a file is YAML, or a manifest in JSON.
  package static func recognizes(_ file: NamedText) -> Bool {
    let start = String(decoding: file.text.utf8.prefix(1 << 16), as: UTF8.self)
    let rows = NamedText(name: "", text: start).content.textLines.lazy.map(\.trimmingSpace)
    guard
      let first = rows.first(where: {
        !$0.isEmpty && !$0.hasBytePrefix("#") && !$0.hasBytePrefix("{{")
      })
    else { return false }
    if first.hasBytePrefix("{") { return start.contains("apiVersion") }
    if first.hasBytePrefix("---") || first.hasBytePrefix("%YAML") { return true }
    guard let key = first.cut(atFirst: ":")?.before else { return false }
    return ConfFile.isKey(key.trimmingSpace.filter { !"\"'".contains($0) })
      && !file.name.hasSuffix(".conf")
  }

  package init(_ source: NamedText) throws(DocumentError) {
    self.source = source
    let documents = try parse().flatMap { $0["items"]?.elements ?? [$0] }.filter {
      !$0.members.isEmpty
    }
    let clusters = documents.filter { $0.kind == "RabbitmqCluster" }
    let values = documents.compactMap(HelmValues.init)
    guard clusters.count + values.count <= 1 else {
      let names = clusters.map(\.name) + values.map { _ in "Helm values" }
      throw DocumentError(
        file: source.name, line: nil,
        problem:
          "found \(names.count) clusters (\(names.prefix(8).joined(separator: ", "))); pass a "
          + "file with one"
      )
    }
    try readFiles(in: documents)
    if clusters.count + values.count == 1, !conf.isEmpty {
      warnings.append(
        "\(source.name): its ConfigMaps are ignored; if the nodes mount them, pass them in a "
          + "second file"
      )
      conf = []
    }
    if documents.contains(where: { ["Queue", "Policy", "OperatorPolicy"].contains($0.kind) }) {
      warnings.append(
        "\(source.name): Queue and Policy resources are ignored; pass an export with --definitions")
    }
    for cluster in clusters { try read(cluster: cluster) }
    for chart in values { try chart.read(into: &self) }
    guard conf.isEmpty, definitions.isEmpty, plugins.isEmpty, warnings.isEmpty else { return }
    let kinds = documents.compactMap(\.kind).grouped(by: \.self).prefix(8).map { "\"\($0[0])\"" }
    throw DocumentError(
      file: source.name, line: nil,
      problem: "expected a RabbitmqCluster, Bitnami Helm values, or a ConfigMap or Secret with "
        + "rabbitmq.conf or definitions"
        + (kinds.isEmpty ? "" : "; found the kinds " + kinds.joined(separator: ", ")))
  }

  private func parse() throws(DocumentError) -> [YAMLNode] {
    do throws(DocumentError) {
      return try YAMLNode.documents(in: source.content, file: source.name)
    } catch {
      // The parser may stop a line or two after the placeholder.
      let rows = source.content.textLines.enumerated().prefix(error.line ?? 0).suffix(3)
      guard let row = rows.last(where: { TemplateMarker.occurs(in: $0.element) }) else {
        throw error
      }
      throw failure(at: row.offset + 1, error.problem)
    }
  }

  /// A placeholder on the line is the more likely cause.
  func failure(at line: Int, _ problem: String) -> DocumentError {
    let row = source.content.textLines.dropFirst(line - 1).first ?? ""
    return DocumentError(
      file: source.name, line: line, problem: TemplateMarker.problem(in: row) ?? problem)
  }

  /// A string, after empty lines that make its line numbers those of the YAML file.
  func text(of node: YAMLNode?) throws(DocumentError) -> NamedText? {
    guard let node, !node.isEmpty else { return nil }
    guard let text = node.scalar else { throw failure(at: node.line, "expected a string") }
    let firstRow = source.content.textLines.dropFirst(node.line - 1).first ?? ""
    let isBlock = firstRow.cut(atFirst: ":")?.after.trimmingSpace.hasBytePrefix("|") == true
    return NamedText(
      name: source.name, text: String(repeating: "\n", count: node.line - (isBlock ? 0 : 1)) + text)
  }

  /// Skips a part without settings, which is usual here.
  mutating func add(conf part: NamedText?) {
    guard let part, (try? ConfFile(part))?.lines.isEmpty != true,
      (try? AdvancedFile(part))?.entries.isEmpty != true
    else { return }
    conf.append(part)
  }

  mutating func read(replicas node: YAMLNode?) throws(DocumentError) {
    guard let node else { return }
    guard let count = node.scalar.flatMap({ Int($0) }), count >= 0 else {
      throw failure(at: node.line, "expected the number of replicas")
    }
    replicas = count
  }

  /// Warns of keys that resemble one of `known`.
  mutating func checkSpelling(in node: YAMLNode?, of known: [String]) {
    for (name, value) in node?.members ?? [] {
      guard let meant = KeySpelling.nearest(to: name, among: known), meant != name else { continue }
      warnings.append(
        "\(source.name):\(value.line): \(name): unknown key; did you mean \"\(meant)\"?")
    }
  }

  /// Of the operator's defaults (version 2.22), test nodes would leave out all others.
  private mutating func read(cluster: YAMLNode) throws(DocumentError) {
    let settings = cluster["spec"]?["rabbitmq"]
    replicas = 1
    try read(replicas: cluster["spec"]?["replicas"])
    checkSpelling(in: cluster["spec"], of: ["replicas", "rabbitmq"])
    checkSpelling(in: settings, of: ["additionalConfig", "advancedConfig", "additionalPlugins"])
    conf.append(NamedText(name: source.name, text: "cluster_partition_handling = pause_minority"))
    add(conf: try text(of: settings?["additionalConfig"]))
    add(conf: try text(of: settings?["advancedConfig"]))
    plugins += ["rabbitmq_management", "rabbitmq_prometheus"]
    for plugin in settings?["additionalPlugins"]?.elements ?? [] {
      guard let name = plugin.scalar, PluginSelection.isName(name) else {
        throw failure(at: plugin.line, "expected a plugin name")
      }
      plugins.append(name)
    }
    if let environment = settings?["envConfig"] {
      warnings.append("\(source.name):\(environment.line): test nodes do not get envConfig")
    }
  }

  /// Reads ConfigMaps and Secrets in RabbitMQ's order: rabbitmq.conf, then conf.d by name.
  private mutating func readFiles(in documents: [YAMLNode]) throws(DocumentError) {
    var parts: [(name: String, text: NamedText)] = []
    for document in documents {
      let isOwn =
        documents.count == 1 || document.name.contains("rabbit")
        || document.name.hasSuffix("-server-conf")
        || document["data"]?["rabbitmq.conf"] != nil || document["data"]?["enabled_plugins"] != nil
      if document.kind == "StatefulSet", isOwn { try read(replicas: document["spec"]?["replicas"]) }
      guard document.kind == "ConfigMap" || document.kind == "Secret" else { continue }
      for section in ["data", "stringData"] {
        for (name, node) in document[section]?.members ?? [] {
          let isConf =
            ["rabbitmq.conf", "rabbitmq.config", "advanced.config"].contains(name)
            || (isOwn && name.hasSuffix(".conf") && name != "rabbitmq-env.conf")
          let isDefinitions = name.hasSuffix(".json") && (isOwn || name.contains("def"))
          guard isConf || isDefinitions || name == "enabled_plugins" else { continue }
          let text = try file(
            name, in: node, isEncoded: document.kind == "Secret" && section == "data")
          guard !parts.contains(where: { $0.name == name }) else {
            throw failure(at: node.line, "found a second \(name); pass a file with one cluster")
          }
          if isConf {
            parts.append((name, text))
          } else if isDefinitions {
            // A dashboard is JSON too.
            if ["\"queues\":", "\"policies\":"].contains(where: text.text.contains)
              || name.contains("def")
            {
              definitions.append(text)
            }
          } else {
            plugins.append(text.text)
          }
        }
      }
    }
    parts.sort {
      ($0.name == "rabbitmq.conf" ? "" : $0.name) < ($1.name == "rabbitmq.conf" ? "" : $1.name)
    }
    for part in parts { add(conf: part.text) }
    if conf.isEmpty, !parts.isEmpty { warnings.append("\(source.name) has no settings") }
  }

  private func file(_ name: String, in node: YAMLNode, isEncoded: Bool) throws(DocumentError)
    -> NamedText
  {
    let written = try text(of: node) ?? NamedText(name: source.name, text: "")
    guard isEncoded else { return written }
    guard let bytes = Base64.decode(written.text) else {
      throw failure(
        at: node.line, TemplateMarker.problem(in: written.text) ?? "\(name): expected Base64")
    }
    return NamedText(name: "\(source.name) (\(name))", text: String(decoding: bytes, as: UTF8.self))
  }
}

extension YAMLNode {
  var kind: String? { self["kind"]?.scalar }

  fileprivate var name: String { self["metadata"]?["name"]?.scalar ?? "unnamed" }
}
