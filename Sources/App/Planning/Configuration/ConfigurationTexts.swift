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
  private static let definitionsLimit = 256 << 20
  private static let confLimit = 4 << 20

  let choice: ConfigurationChoice
  private(set) var conf: [NamedText] = []
  private(set) var advanced: NamedText?
  private(set) var definitions: NamedText?
  /// Lists of names, and the contents of enabled_plugins files.
  private(set) var plugins: [String] = []
  /// The file of the scenario that made the choice; nil for the command line.
  private let scenarioFile: String?

  /// Reads the files. A missing one is bad usage; one that is not text is bad data.
  init(_ choice: ConfigurationChoice, scenarioFile: String? = nil) throws {
    self.choice = choice
    self.scenarioFile = scenarioFile
    for part in choice.conf {
      switch part {
      case .path(let entry):
        let files = try confFiles(entry)
        conf += files
      case .inline(let entry): conf.append(inline(entry))
      }
    }
    if let entry = choice.advancedConfig {
      let isInline = scenarioFile != nil && entry.text.contains(byte: "\n")
      advanced =
        try isInline ? inline(entry) : read(path(of: entry), for: entry, key: "advanced-config")
    }
    if let entry = choice.definitions {
      definitions = try read(
        path(of: entry), for: entry, key: "definitions", limit: Self.definitionsLimit)
    }
    for entry in choice.plugins {
      let list = try pluginList(entry)
      plugins.append(list)
    }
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
      throw CommandFailure(ExitStatus.usage, "\(place(of: entry, key: key)): \(problem)")
    }
    let prefix = path.hasSuffix("/") ? path : path + "/"
    let files = names.filter { $0.hasSuffix(".conf") && !$0.hasBytePrefix(".") }.map { prefix + $0 }
    guard !files.isEmpty else {
      throw CommandFailure(
        ExitStatus.usage, "\(place(of: entry, key: key)): the directory \(path) has no *.conf file")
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
      return NamedText(name: TextInput.name(of: path), text: try Paths.text(of: path, limit: limit))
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
