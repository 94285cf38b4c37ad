import CanonicalJSON
import Environment
import YAMLDocuments

/// The RabbitMQ configuration and queue settings that a scenario or a command line asks for,
/// before any file is read.
package struct ConfigurationChoice: Hashable, Sendable {
  /// One value as it is written.
  package struct Entry: Hashable, Sendable {
    package var text: String
    /// The line in the scenario; nil for a command-line option.
    package var line: Int?

    package init(_ text: String, line: Int? = nil) {
      self.text = text
      self.line = line
    }
  }

  /// A part of rabbitmq.conf.
  package enum Conf: Hashable, Sendable {
    /// A file or a conf.d directory.
    case path(Entry)
    /// Lines in the syntax of rabbitmq.conf.
    case inline(Entry)
  }

  /// Later parts override earlier ones.
  package var conf: [Conf] = []
  /// The path of advanced.config or, in a scenario, its lines.
  package var advancedConfig: Entry?
  /// The path of exported definitions.
  package var definitions: Entry?
  /// The queue in the definitions whose settings the test queues get.
  package var like: Entry?
  /// Values in the syntax of `--policy`.
  package var policy: [Entry] = []
  package var operatorPolicy: [Entry] = []
  /// Values in the syntax of `--queue-arg`.
  package var queueArguments: [Entry] = []
  /// Plugin names, or paths of enabled_plugins files.
  package var plugins: [Entry] = []

  package init() {}

  package var isEmpty: Bool { self == ConfigurationChoice() }
}

/// Reads the keys of a scenario that make its `ConfigurationChoice`.
struct ConfigurationReader {
  static let members = [
    "rabbitmq-conf", "advanced-config", "definitions", "like", "policy", "queue-args", "queue-arg",
    "plugins", "plugin",
    "operator-policy",
  ]

  let root: JSONReader
  let document: YAMLDocument

  func read() throws(JSONError) -> ConfigurationChoice {
    var choice = ConfigurationChoice()
    for part in try root.optional("rabbitmq-conf")?.oneOrMany ?? [] {
      choice.conf += try conf(part)
    }
    if let block = try root.optional("advanced-config"), case .string(let text) = block.value,
      text.contains(byte: "\n") || (text.hasBytePrefix("[") && text.contains(byte: "{"))
    {
      // Taken for a path, Erlang terms would appear in an error with their secrets.
      let lines = text.contains(byte: "\n") ? text : text + "\n"
      choice.advancedConfig = .init(lines, line: document.line(of: block.path).map { $0 + 1 })
    } else {
      choice.advancedConfig = try entry(named: "advanced-config", "the path of a file")
    }
    choice.operatorPolicy = try assignments(root.optional("operator-policy"))
    choice.definitions = try entry(named: "definitions", "the path of a file")
    choice.like = try entry(named: "like", "the name of a queue")
    choice.policy = try assignments(root.optional("policy"))
    choice.queueArguments = try assignments(member("queue-args", alias: "queue-arg"))
    for name in try member("plugins", alias: "plugin")?.oneOrMany ?? [] {
      choice.plugins.append(try entry(name, "a plugin name or an enabled_plugins file"))
    }
    return choice
  }

  private func member(_ name: String, alias: String) throws(JSONError) -> JSONReader? {
    guard let first = try root.optional(name) else { return try root.optional(alias) }
    if let second = try root.optional(alias) {
      throw second.superfluous("it is an alias of \(name)")
    }
    return first
  }

  private func entry(
    named name: String, _ expected: String
  ) throws(JSONError) -> ConfigurationChoice.Entry? {
    guard let reader = try root.optional(name) else { return nil }
    return try entry(reader, expected)
  }

  private func entry(
    _ reader: JSONReader, _ expected: String
  ) throws(JSONError) -> ConfigurationChoice.Entry {
    guard case .string(let text) = reader.value, !text.isEmpty else {
      throw reader.mismatch(expected: expected)
    }
    // Several lines are the contents of a file, which may hold secrets.
    guard !text.contains(byte: "\n") else {
      throw .field(path: reader.path, found: "several lines", expected: expected)
    }
    return ConfigurationChoice.Entry(text, line: document.line(of: reader.path))
  }

  private func conf(_ reader: JSONReader) throws(JSONError) -> [ConfigurationChoice.Conf] {
    switch reader.value {
    case .object:
      return try settings(reader, prefix: "")
    case .string(let text) where text.contains(byte: "\n"):
      // A block scalar begins on the line after its key.
      let line = document.line(of: reader.path).map { $0 + 1 }
      return [.inline(ConfigurationChoice.Entry(text, line: line))]
    default:
      return [.path(try entry(reader, "a path, a map of settings, or a list of those"))]
    }
  }

  /// The keys of nested maps are joined with dots. Errors never show a value: it may be a secret.
  private func settings(
    _ map: JSONReader, prefix: String
  ) throws(JSONError) -> [ConfigurationChoice.Conf] {
    var found: [ConfigurationChoice.Conf] = []
    for (name, reader) in try map.members() {
      // YAMLDocument turns underscores into hyphens; rabbitmq.conf has underscores.
      let key = prefix + name.fields(separatedBy: "-", omittingEmpty: false).joined(separator: "_")
      if case .object = reader.value {
        found += try settings(reader, prefix: key + ".")
        continue
      }
      guard let value = Self.scalar(reader.value), !value.contains(byte: "\n") else {
        throw .field(path: reader.path, found: "a list or several lines", expected: "one value")
      }
      let line = document.line(of: reader.path)
      found.append(.inline(ConfigurationChoice.Entry("\(key) = \(value)", line: line)))
    }
    return found
  }

  private func assignments(_ map: JSONReader?) throws(JSONError) -> [ConfigurationChoice.Entry] {
    guard let map else { return [] }
    return try map.members().map { (name, reader) throws(JSONError) in
      if case .object = reader.value {
        throw reader.mismatch(expected: "a number, a string, true, false or a list")
      }
      let value = Self.scalar(reader.value) ?? reader.value.text()
      return ConfigurationChoice.Entry("\(name)=\(value)", line: document.line(of: reader.path))
    }
  }

  private static func scalar(_ value: JSONValue) -> String? {
    switch value {
    case .string(let text): text
    case .integer(let number): String(number)
    case .bool(let flag): String(flag)
    case .null, .array, .object: nil
    }
  }
}
