import Environment
package import Harness
package import YAMLDocuments

/// What test nodes take from a user's rabbitmq.conf, advanced.config and plugins.
///
/// Each setting is kept, becomes a key of the plan, or is left out and listed without its value.
/// The result does not depend on the layout of the files.
package struct NodeFiles: Sendable {
  package private(set) var configuration = BrokerConfiguration()
  /// The `default_policies.operator.*` lines, which are not passed to nodes.
  package private(set) var defaultOperatorPolicies: [ConfSetting] = []

  /// What is accepted but probably a mistake.
  package private(set) var warnings: [String] = []
  /// Every line of rabbitmq.conf, secrets included, for a check that no node sees. A value with a
  /// variable is nil.
  package private(set) var written: [(key: String, value: String?)] = []
  private var cluster = ClusterSettings()
  private let nodes: Int

  package var partitionHandling: PartitionHandling? { cluster.partitionHandling }
  package var netTick: Duration? { cluster.netTick }
  /// The initial size of quorum queues, at most the number of nodes.
  package var groupSize: Int? { cluster.groupSize.map { min($0, nodes) } }

  /// Reads the files for a cluster of `nodes`.
  ///
  /// As in RabbitMQ, later files of `conf` override earlier ones, and Erlang terms override
  /// `key = value` lines. A file of `conf` may be a classic rabbitmq.config.
  package init(
    conf: [NamedText], advanced: NamedText?, plugins: [String], nodes: Int
  ) throws(DocumentError) {
    self.nodes = nodes
    for name in try PluginSelection.parse(plugins) {
      if let reason = PluginSelection.reason(for: name) {
        omit(.plugin, name, reason)
      } else {
        configuration.plugins.append(name)
      }
    }
    var lines = ConfLines()
    var termFiles: [NamedText] = []
    for file in conf {
      if AdvancedFile.recognizes(file) {
        termFiles.append(file)
        continue
      }
      let parsed = try ConfFile(file)
      lines.add(parsed.lines)
      if parsed.lines.isEmpty { warnings.append("\(file.name) has no settings") }
      warnings += parsed.lines.compactMap(KeySpelling.warning)
      if parsed.hasIncludes { omit(.conf, "include", .include) }
    }
    if let advanced { termFiles.append(advanced) }
    written = lines.sorted.map { ($0.key, $0.value.contains(byte: "$") ? nil : $0.value) }
    let selection = PluginSelection(names: configuration.plugins)
    try read(lines, rules: ConfRules(plugins: selection))
    try read(termFiles, rules: AdvancedRules(plugins: selection))
    addPauseSettings()
    configuration.settings.sort { $0.key < $1.key }
    configuration.omitted = Set(configuration.omitted).sorted {
      ($0.source.rawValue, $0.key, $0.reason) < ($1.source.rawValue, $1.key, $1.reason)
    }
  }

  private mutating func read(_ lines: ConfLines, rules: ConfRules) throws(DocumentError) {
    for written in lines.sorted {
      let key = written.key
      // Only the number of these nodes matters, so their names need no substitution.
      if key.hasBytePrefix(ClusterSettings.nodePrefix) {
        try cluster.read(written)
        continue
      }
      let isPolicy = key.hasBytePrefix("default_policies.operator.")
      let isPlanned = ClusterSettings.owns(confKey: key)
      if !isPolicy, !isPlanned, let reason = rules.reason(for: key) {
        omit(.conf, key, reason)
        continue
      }
      let resolved = lines.substituting(in: written) { rules.reason(for: $0) == nil }
      let value = (resolved ?? written).value
      if value.contains(byte: "$"), let name = TemplateMarker.placeholder(in: value) {
        let problem =
          "cannot resolve the template placeholder \(name); write the value in its place"
        if isPlanned || TemplateMarker.hasShellVariable(value) { throw written.error(problem) }
        warnings.append(written.error(problem).description)
      }
      guard let line = resolved else {
        // Without one of these, the run would test a different cluster.
        if isPlanned { throw written.error("cannot resolve $(...); write the value in its place") }
        omit(.conf, key, .variable)
        continue
      }
      if isPlanned {
        try cluster.read(line)
      } else if isPolicy {
        defaultOperatorPolicies.append(line.setting)
      } else if let reason = rules.reason(for: key, value: line.value) {
        omit(.conf, key, reason)
      } else {
        configuration.settings.append(line.setting)
        if line.value.hasBytePrefix("\"") {
          warnings.append(
            line.error("RabbitMQ takes double quotes as part of the value").description)
        }
      }
    }
    try cluster.checkConf()
  }

  private mutating func read(_ files: [NamedText], rules: AdvancedRules) throws(DocumentError) {
    var latest: [String: AdvancedEntry] = [:]
    for file in files {
      let parsed = try AdvancedFile(file)
      for entry in parsed.entries { latest[entry.name] = entry }
      if parsed.entries.isEmpty { warnings.append("\(file.name) has no settings") }
      warnings += parsed.entries.compactMap(KeySpelling.warning)
      if parsed.hasIncludes { omit(.advanced, "include", .include) }
    }
    for name in latest.keys.sorted() {
      guard var entry = latest[name] else { continue }
      if ClusterSettings.owns(entry) {
        try cluster.read(entry)
      } else if let reason = rules.reason(for: entry) {
        if name == "rabbit.log", let levels = AdvancedRules.logLevels(in: entry.value) {
          entry.value = levels
          configuration.advanced.append(entry.setting)
          omit(.advanced, "rabbit.log (in part)", reason)
        } else {
          omit(.advanced, name, reason)
        }
      } else {
        configuration.advanced.append(entry.setting)
      }
    }
  }

  private mutating func addPauseSettings() {
    configuration.settings += cluster.pauseSettings(nodes: nodes)
    if cluster.hasUnusedDetails { omit(.conf, ClusterSettings.pausePrefix + "*", .unused) }
    if cluster.listedNodeCount > nodes {
      omit(.conf, ClusterSettings.nodePrefix + "* (in part)", .surplusNodes)
    }
  }

  private mutating func omit(
    _ source: OmittedSetting.Source, _ key: String, _ reason: OmissionReason
  ) {
    configuration.omitted.append(OmittedSetting(source, key: key, reason: reason.rawValue))
  }
}
