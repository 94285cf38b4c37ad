import CanonicalJSON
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
  private let rows: [String]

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
    rows = source.content.textLines
    let documents = try parse().flatMap { $0["items"]?.elements ?? [$0] }.filter {
      !$0.members.isEmpty
    }
    for document in documents { try checkKind(of: document) }
    let clusters = documents.filter { $0.kind == "RabbitmqCluster" }
    let values = documents.flatMap(HelmValues.all)
    // The operator's own StatefulSet may be in the file too.
    let sets = clusters.isEmpty && values.isEmpty ? RabbitMQStatefulSet.all(in: documents) : []
    let names = clusters.map(\.name) + values.map(\.path) + sets.map(\.document.name)
    guard names.count <= 1 else { throw failure(ofSeveralClusters: names) }
    try readFiles(in: documents, mounted: Set(sets.flatMap(\.mounts)))
    if clusters.count + values.count == 1, !conf.isEmpty {
      warnings.append(
        "\(source.name): its ConfigMaps are ignored; if the nodes mount them, pass them in a "
          + "second file"
      )
      conf = []
    }
    if let topology = TopologyResources(in: documents) {
      definitions.append(try topology.definitions(in: self))
    }
    for set in sets { try read(set) }
    for cluster in clusters { try read(cluster: cluster) }
    for chart in values { try chart.read(into: &self) }
    guard conf.isEmpty, definitions.isEmpty, plugins.isEmpty, warnings.isEmpty, sets.isEmpty
    else { return }
    let kinds = documents.compactMap(\.kind).grouped(by: \.self).prefix(8).map { "\"\($0[0])\"" }
    throw DocumentError(
      file: source.name, line: nil,
      problem: "expected a RabbitmqCluster, Topology Operator resources, Bitnami Helm values, or a "
        + "ConfigMap or Secret with rabbitmq.conf or definitions"
        + (kinds.isEmpty ? "" : "; found the kinds " + kinds.joined(separator: ", "))
        + ". For any other chart or Helm release, pass the output of helm template")
  }

  private func parse() throws(DocumentError) -> [YAMLNode] {
    do throws(DocumentError) {
      return try YAMLNode.documents(in: source.content, file: source.name)
    } catch {
      // The parser may stop a line or two after the placeholder.
      let last = rows.enumerated().prefix(error.line ?? 0).suffix(3)
      guard let row = last.last(where: { TemplateMarker.occurs(in: $0.element) }) else {
        throw error
      }
      throw failure(at: row.offset + 1, error.problem)
    }
  }

  /// Skipping a resource because its kind is misspelt would lose its queues or settings.
  private func checkKind(of document: YAMLNode) throws(DocumentError) {
    guard let node = document["kind"], let kind = node.scalar else { return }
    let known = ["ConfigMap", "Secret", "StatefulSet", "RabbitmqCluster"] + TopologyResources.kinds
    guard !known.contains(kind),
      document.isOfRabbitMQOperator || document.hasRabbitMQFiles
        || kind.lowercased() == "statefulset"
    else { return }
    let hint = NearestName.suggestion(for: kind, among: known)
    throw failure(at: node.line, "unknown kind \"\(kind.prefix(80))\"\(hint)")
  }

  func failure(ofSeveralClusters names: [String]) -> DocumentError {
    DocumentError(
      file: source.name, line: nil,
      problem:
        "found \(names.count) clusters (\(names.prefix(8).joined(separator: ", "))); pass a file "
        + "with one")
  }

  /// A placeholder on the line is the more likely cause.
  func failure(at line: Int, _ problem: String) -> DocumentError {
    let row = rows.dropFirst(line - 1).first ?? ""
    return DocumentError(
      file: source.name, line: line, problem: TemplateMarker.problem(in: row) ?? problem)
  }

  /// A string, with its place in the YAML file.
  func text(of node: YAMLNode?) throws(DocumentError) -> NamedText? {
    guard let node, !node.isEmpty else { return nil }
    guard let text = node.scalar else { throw failure(at: node.line, "expected a string") }
    // In flow style, one line can hold the whole file.
    let start = String(
      decoding: (rows.dropFirst(node.line - 1).first ?? "").utf8.prefix(500), as: UTF8.self)
    let isBlock = start.cut(atFirst: ":")?.after.trimmingSpace.hasBytePrefix("|") == true
    var part = NamedText(name: source.name, text: text)
    part.firstLine = node.line + (isBlock ? 1 : 0)
    return part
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

  mutating func warnAboutStorage(_ cause: String) {
    warnings.append(
      "\(source.name): the nodes have no persistent storage (\(cause)), so a recreated pod loses "
        + "its data, and any queue type can lose messages. Test nodes keep theirs; the fault wipe "
        + "tests that case")
  }

  mutating func warnAboutForcedBoot() {
    warnings.append(
      "\(source.name): with forceBoot, a node starts without waiting for peers that have newer "
        + "data, which can lose messages and definitions. Test nodes do not force their boot")
  }

  private mutating func read(_ set: RabbitMQStatefulSet) throws(DocumentError) {
    replicas = 1
    try read(replicas: set.document["spec"]?["replicas"])
    if !set.hasStorage { warnAboutStorage("no volume claim holds their data") }
    if set.forcesBoot { warnAboutForcedBoot() }
    if conf.isEmpty, !set.mounts.isEmpty {
      warnings.append("\(source.name) has no rabbitmq.conf; pass the StatefulSet's ConfigMap too")
    }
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
    // A quantity such as 0, 0Gi or 0.0.
    let size = cluster["spec"]?["persistence"]?["storage"]?.scalar?.prefix { !$0.isLetter }
    if size.flatMap({ Double($0) }) == 0 { warnAboutStorage("persistence.storage is 0") }
    if let override = cluster["spec"]?["override"]?["statefulSet"].map(RabbitMQStatefulSet.init) {
      if override.removesStorage { warnAboutStorage("the override makes it an emptyDir") }
      if override.forcesBoot { warnAboutForcedBoot() }
    }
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
  private mutating func readFiles(in documents: [YAMLNode], mounted: Set<String>)
    throws(DocumentError)
  {
    var taken: Set<String> = []
    var parts: [(name: String, text: NamedText)] = []
    for document in documents {
      let isOwn =
        documents.count == 1 || document.name.contains("rabbit")
        || document.name.hasSuffix("-server-conf")
        || document.hasRabbitMQFiles || mounted.contains(document.name)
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
          guard !isConf || taken.insert(name).inserted else {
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

  var isOfRabbitMQOperator: Bool {
    self["apiVersion"]?.scalar?.hasBytePrefix("rabbitmq.com/") == true
  }

  var name: String { self["metadata"]?["name"]?.scalar ?? "unnamed" }
}
