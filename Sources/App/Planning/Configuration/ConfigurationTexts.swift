import Program
import Configurations
import Environment
import Glibc
import Hosts
import Scenarios
import YAMLDocuments

/// A `ConfigurationChoice` with the contents of its files.
struct ConfigurationTexts {
  /// Definitions of clusters with very many queues reach a hundred megabytes.
  static let definitionsLimit = 256 << 20
  private static let confLimit = 4 << 20

  let choice: ConfigurationChoice
  private(set) var conf: [NamedText] = []
  private(set) var advanced: NamedText?
  var definitions: NamedText?
  /// Lists of names, and the contents of enabled_plugins files.
  private(set) var plugins: [String] = []
  /// The size of the cluster that a manifest describes.
  private(set) var replicas: (count: Int, file: String)?
  private(set) var warnings: [String] = []
  /// The file of the scenario that made the choice; nil for the command line.
  private let scenarioFile: String?

  /// Reads the files. A missing one is bad usage; one that is not text is bad data.
  init(_ choice: ConfigurationChoice, scenarioFile: String? = nil) throws {
    self.choice = choice
    self.scenarioFile = scenarioFile
    for part in choice.conf {
      switch part {
      case .path(let entry):
        for file in try confFiles(entry) { try add(conf: file) }
      case .inline(let entry): conf.append(inline(entry))
      }
    }
    if let entry = choice.advancedConfig {
      let isInline = scenarioFile != nil && entry.text.contains(byte: "\n")
      advanced =
        try isInline ? inline(entry) : read(path(of: entry), for: entry, key: "advanced-config")
    }
    if let entry = choice.definitions {
      let file = try read(
        path(of: entry), for: entry, key: "definitions", limit: Self.definitionsLimit)
      let found = try Self.deployment(in: file)?.definitions ?? [file]
      guard found.count == 1 else {
        throw CommandFailure(
          ExitStatus.corrupt,
          "\(file.name): found \(found.count) sets of definitions; expected either Topology "
            + "Operator resources, or one JSON file in its ConfigMaps and Secrets"
        )
      }
      definitions = found[0]
    }
    plugins += try choice.plugins.map(pluginList)
  }

  private mutating func add(conf file: NamedText) throws {
    guard let deployment = try Self.deployment(in: file) else { return conf.append(file) }
    conf += deployment.conf
    warnings += deployment.warnings
    if let count = deployment.replicas { replicas = (count, file.name) }
    if !deployment.definitions.isEmpty, choice.definitions == nil {
      warnings.append("\(file.name) has definitions; to use them, pass it with --definitions too")
    }
    for list in deployment.plugins {
      do throws(DocumentError) {
        _ = try NodeFiles(conf: [], advanced: nil, plugins: [list], nodes: Scenario.usualNodes)
      } catch {
        throw CommandFailure(ExitStatus.corrupt, "\(file.name): plugins: \(error.problem)")
      }
      plugins.append(list)
    }
  }

  /// Nil if the file is not a manifest or Helm values.
  private static func deployment(in file: NamedText) throws -> DeploymentFile? {
    guard DeploymentFile.recognizes(file) else { return nil }
    guard file.text.utf8.count <= confLimit else {
      throw CommandFailure(
        ExitStatus.corrupt,
        "\(file.name): too large; the limit for YAML is \(ByteSize.written(confLimit))")
    }
    return try ScenarioFile.readable { () throws(DocumentError) in try DeploymentFile(file) }
  }

  /// Empty lines make the line numbers in errors those of the scenario.
  private func inline(_ entry: ConfigurationChoice.Entry) -> NamedText {
    let padding = String(repeating: "\n", count: max(0, (entry.line ?? 1) - 1))
    return NamedText(name: scenarioFile ?? "", text: padding + entry.text)
  }

  /// A scenario's paths are relative to its file, unless that is a pipe.
  private func path(of entry: ConfigurationChoice.Entry) -> String {
    guard let scenarioFile, !entry.text.hasBytePrefix("/"),
      let directory = scenarioFile.cut(atLast: "/")?.before,
      directory != "/dev", directory.lastPathName != "fd"
    else { return entry.text }
    return "\(directory)/\(entry.text)"
  }

  private func confFiles(_ entry: ConfigurationChoice.Entry) throws -> [NamedText] {
    let (path, key) = (self.path(of: entry), "rabbitmq-conf")
    guard path != TextInput.standardInput, Paths.isDirectory(path) else {
      return [try read(path, for: entry, key: key)]
    }
    guard let names = Paths.readableEntries(of: path) else {
      let problem = "cannot read \(path): \(String(cString: strerror(errno)))"
      throw CommandFailure.usage("\(place(of: entry, key: key)): \(problem)")
    }
    let prefix = path.hasSuffix("/") ? path : path + "/"
    let files = names.filter { $0.hasSuffix(".conf") && !$0.hasBytePrefix(".") }.map { prefix + $0 }
    guard !files.isEmpty else {
      throw CommandFailure.usage(
        "\(place(of: entry, key: key)): the directory \(path) has no *.conf file")
    }
    return try files.map { try read($0, for: entry, key: key) }
  }

  /// Checks each list by itself, so that an error names its source.
  private func pluginList(_ entry: ConfigurationChoice.Entry) throws -> String {
    let path = self.path(of: entry)
    let isFile =
      entry.text == TextInput.standardInput || entry.text == "enabled_plugins"
      || (entry.text.contains(byte: "/") && !entry.text.contains(byte: "[")) || Paths.isFile(path)
    let key = scenarioFile == nil ? "plugin" : "plugins"
    let file = try isFile ? read(path, for: entry, key: key) : nil
    let list = file?.text ?? entry.text
    do throws(DocumentError) {
      _ = try NodeFiles(conf: [], advanced: nil, plugins: [list], nodes: Scenario.usualNodes)
    } catch {
      guard let file else {
        throw CommandFailure(
          scenarioFile == nil ? ExitStatus.usage : ExitStatus.corrupt,
          "\(place(of: entry, key: key)): \(error.problem)")
      }
      let located = DocumentError(file: file.name, line: error.line, problem: error.problem)
      throw CommandFailure(ExitStatus.corrupt, located.description)
    }
    return list
  }

  private func read(
    _ path: String, for entry: ConfigurationChoice.Entry, key: String,
    limit: Int = ConfigurationTexts.confLimit
  ) throws -> NamedText {
    do {
      return try ConfigurationFile.read(path, limit: limit)
    } catch {
      let failure = CommandFailure(error)
      throw CommandFailure(failure.status, "\(place(of: entry, key: key)): \(failure.message)")
    }
  }

  /// The option, or the line and key of the scenario.
  private func place(of entry: ConfigurationChoice.Entry, key: String) -> String {
    guard let scenarioFile else { return "--\(key)" }
    return scenarioFile + (entry.line.map { ":\($0)" } ?? "") + ": scenario.\(key)"
  }
}

extension ConfigurationChoice {
  /// Whether it can be resolved without reading a file.
  var isSelfContained: Bool {
    advancedConfig == nil && definitions == nil && like == nil && plugins.isEmpty
      && conf.allSatisfy { if case .inline = $0 { true } else { false } }
  }
}
