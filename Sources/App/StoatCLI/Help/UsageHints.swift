import ArgumentParser
import CanonicalJSON

/// Errors for guessed commands and options, which the parser's spelling correction cannot match.
enum UsageHints {
  private static let commandSynonyms: [(meant: String, guesses: [String])] = [
    ("assess", ["migrate", "audit"]), ("explore", ["search", "fuzz", "hunt"]),
    ("shrink", ["reduce", "minimize", "minimise"]), ("replay", ["rerun", "reproduce"]),
    ("scenarios", ["list", "ls"]), ("report", ["show", "results", "status"]),
    ("check --explain", ["explain"]), ("check", ["analyze", "analyse"]),
    ("serve", ["dashboard", "web"]),
    ("bundle --sign", ["sign"]), ("heal", ["clean", "cleanup"]), ("nightly --init", ["init"]),
    ("rabbitmq install", ["install"]), ("rabbitmq list", ["versions"]), ("--version", ["version"]),
  ]

  /// A guess is answered with those options of its row that the command has.
  private static let optionSynonyms: [(meant: [String], guesses: [String])] = [
    (["budget", "time-limit", "load"], ["duration", "time", "timeout", "time-limit"]),
    (["queue-types"], ["queue-type", "type", "types", "kind"]),
    (["target-version"], ["target", "to"]),
    (["jobs"], ["parallel", "workers", "concurrency"]),
    (["scenario"], ["fault", "faults", "nemesis"]), (["rabbitmq-conf"], ["config", "conf"]),
    (["rabbitmq"], ["rabbitmq-version", "broker-version"]), (["system", "rabbitmq"], ["broker"]),
    (["output", "runs-directory", "store"], ["out", "output", "output-dir", "dir", "store"]),
    (["producers"], ["publishers"]),
    (["net-tick"], ["net-ticktime", "net_ticktime"]), (["size"], ["message-size"]),
    (["attach"], ["url", "uri"]),
    (["queue"], ["queues", "only"]), (["group"], ["groups"]),
    (["retry-queues"], ["retry-queue", "retry"]),
    (["ignore-queues"], ["ignore", "exclude"]),
    (["like", "queues"], ["queue"]), (["repeat", "runs"], ["count", "runs", "test-count"]),
  ]

  /// The error of an unknown command, or of an option that the parser would misread.
  static func beforeParsing(_ arguments: [String]) -> String? {
    guard let first = arguments.first, !first.hasPrefix("-") else { return nil }
    let path = CommandPath(arguments)
    if path.words.isEmpty { return unknownCommand(first) }
    guard path.command is Assess.Type, optionNames(in: arguments).contains("duration") else {
      return nil
    }
    return "--duration is ambiguous here: use --budget for the whole assessment, or --load per run"
  }

  /// A better error than the parser's for a command line that it rejected, if there is one.
  static func afterRejection(of arguments: [String]) -> String? {
    let path = CommandPath(arguments)
    guard let parameters = try? path.parameters() else { return nil }
    let known = parameters.flatMap(\.names)
    for name in optionNames(in: arguments) where !known.contains(name) {
      let meant = optionSynonyms.filter { $0.guesses.contains(name) }.flatMap(\.meant).filter(
        known.contains)
      if meant.isEmpty { continue }
      let options = meant.map { $0 == "queue-types" ? $0 + " (formerly --kinds)" : $0 }
      return "unknown option --\(name); did you mean --\(options.joined(separator: " or --"))?"
    }
    guard known.contains("scenario") || known.contains("definitions"),
      let word = arguments.dropFirst(path.words.count).first, !word.hasPrefix("-")
    else { return nil }
    let files = [
      (".json", "definitions"), (".json.gz", "definitions"), (".conf", "rabbitmq-conf"),
      (".config", "advanced-config"),
    ]
    if let option = files.first(where: { word.hasSuffix($0.0) && known.contains($0.1) })?.1 {
      return "\(path.name) takes only options; write --\(option) before this file"
    }
    return known.contains("scenario")
      ? "\(path.name) takes only options; to name a scenario, write --scenario before it"
      : "\(path.name) takes only options; to name your export, write --definitions before it"
  }

  static func unknownCommand(_ word: String) -> String {
    let advice = "; stoat help lists the commands"
    // A URI may contain a password.
    if word.contains("://") { return "a URI is not a command" + advice }
    let meant =
      commandSynonyms.first { $0.guesses.contains(word.lowercased()) }?.meant
      ?? NearestName.find(word, among: Stoat.configuration.subcommands.flatMap { $0.names })
      ?? NearestName.find(word, among: HelpTopic.allCases.map(\.rawValue)).map { "help " + $0 }
    return "unknown command \"\(word)\"" + (meant.map { " (did you mean \"\($0)\"?)" } ?? "")
      + advice
  }

  private static func optionNames(in arguments: [String]) -> [String] {
    arguments.prefix { $0 != "--" }.filter { $0.hasPrefix("--") }.map {
      String($0.dropFirst(2).prefix { $0 != "=" })
    }
  }
}
