import Environment
import Harness

/// Why RabbitMQ did not boot, as its standard output says.
struct BootFailure: Hashable, Sendable {
  /// RabbitMQ's own words, on one line.
  let reason: String
  /// Whether it rejected a configuration file before it started anything.
  let isAboutFiles: Bool
  /// The part of the reason in which the offending keys are named; suggestions are not.
  private let accusation: String

  private static let banner = "BOOT FAILED"
  private static let mostCharacters = 700
  private static let fileErrors = [
    "failed_to_prepare_configuration", "failed_to_parse_configuration_file",
    "failed_to_parse_advanced_configuration_file",
  ]
  /// Failures that depend on timing or on other processes.
  private static let transientErrors = [
    "eaddrinuse", "already in use", "already running", "epmd error", "timeout_waiting_for",
    "inconsistent_cluster",
  ]

  init(output: String) {
    var logged: [String] = []
    var printed: [String] = []
    // Every boot appends to the same file; a successful one prints "completed with 2 plugins".
    let all = output.textLines
    let start = all.lastIndex { $0.contains(" completed with ") }.map { $0 + 1 } ?? 0
    for line in all[start...] {
      let words = line.split(whereSeparator: \.isWhitespace)
      // A log line begins with date, time, level and process.
      if words.count >= 4, words[2].hasPrefix("["), words[3].hasPrefix("<") {
        if words[2] == "[error]" { logged.append(words.dropFirst(4).joined(separator: " ")) }
      } else if !words.allSatisfy({ $0.allSatisfy { $0 == "=" } }) {
        printed.append(words.joined(separator: " "))
      }
    }
    let isAboutFiles = Self.fileErrors.contains { output.contains($0) }
    var lines: [String] = []
    if isAboutFiles {
      lines = logged.prefix { $0 != Self.banner }.filter { !$0.isEmpty }
    }
    if lines.isEmpty, let banner = printed.lastIndex(where: { $0.hasSuffix(Self.banner) }) {
      lines = Array(printed[(banner + 1)...].prefix { !$0.contains("Kernel pid terminated") })
    }
    if lines.isEmpty { lines = Array(printed.suffix(3)) }
    let listed = lines.filter { $0.hasPrefix("- ") }
    self.isAboutFiles = isAboutFiles
    reason = String(lines.joined(separator: " ").prefix(Self.mostCharacters))
    accusation = (listed.isEmpty ? lines : listed).joined(separator: " ")
  }

  /// Whether another attempt may succeed with the same configuration.
  var isTransient: Bool { !isAboutFiles && Self.transientErrors.contains { reason.contains($0) } }

  /// Whether RabbitMQ itself points at the configuration, so that no retry is needed to tell.
  func blames(_ configuration: BrokerConfiguration) -> Bool {
    isAboutFiles || (!isTransient && !culprits(in: configuration).isEmpty)
  }

  /// The user's settings that the reason names, each with its file and line if known.
  func culprits(in configuration: BrokerConfiguration) -> [String] {
    let words = accusation.split { !($0.isLetter || $0.isNumber || "_.-".contains($0)) }
      .map { $0.split(separator: ".").joined(separator: ".") }
    // A failed translation is named by its target: `rabbit.disk_free_limit`.
    let targets = words.compactMap { $0.removingBytePrefix("rabbit.") }
    return configuration.labels { key in
      words.contains(key) || targets.contains { key == $0 || key.hasPrefix($0 + ".") }
    }
  }
}

extension BrokerConfiguration {
  /// The settings whose keys meet a condition, for messages: `heartbeat (site.conf:3)`.
  func labels(where isWanted: (String) -> Bool) -> [String] {
    let all = settings.map { ($0.key, $0.origin) } + advanced.map { ($0.key, $0.origin) }
    return all.filter { isWanted($0.0) }.map { key, origin in
      origin.place.map { "\(key) (\($0))" } ?? key
    }
  }
}
