import BrokerServer
import Environment
import Relays

/// What is wrong with the arguments.
struct UsageError: Error {
  let message: String
}

/// What the arguments ask for.
enum Invocation {
  /// The options of `stoat-node relay`.
  struct Relay {
    var controlPath: String
    var lifetimeSeconds: Int64
  }

  /// The options of `stoat-node agent`.
  struct Agent {
    var directory: String
    var lock: String?
  }

  /// The options of `stoat-node disk`.
  struct Disk {
    var directory: String
    var controlPath: String
    var lifetimeSeconds: Int64
  }

  /// To say this.
  case help(String)
  case version
  case relay(Relay)
  case agent(Agent)
  case copy
  case disk(Disk)
  case checkDisk(directory: String)
  case broker(ServerSettings)

  static let helpText = """
    usage: stoat-node relay --control PATH [--max-lifetime SECONDS]
           stoat-node agent --directory PATH [--lock PATH]
           stoat-node copy
           stoat-node disk --directory PATH --control PATH [--max-lifetime SECONDS]
           stoat-node disk --check PATH
           stoat-node broker [options]
           stoat-node --help | --version

    Runs on the hosts of a test cluster. stoat starts it when needed.

    commands
      relay   run the TCP proxy that partitions, delays or throttles traffic between nodes
      agent   execute a controller's requests, received over standard input and output
      copy    verify or receive a copy of RabbitMQ, over standard input and output
      disk    mount a file system that injects disk faults over a directory
      broker  serve AMQP 0-9-1, standalone or as one node of a cluster

    relay options
      --control PATH           the unix socket for commands (required)
      --max-lifetime SECONDS   exit after this time, e.g. 600 or 6h (default: \(usualLifetime))

    agent options
      --directory PATH         the directory for the agent's state (required)
      --lock PATH              serve only if no other agent has locked this file (default: no lock)

    disk options
      --directory PATH         the directory to mount over; its files stay in it (required)
      --control PATH           the unix socket for commands, outside that directory (required)
      --max-lifetime SECONDS   unmount after this time, e.g. 600 or 6h (default: \(usualLifetime))
      --check PATH             only test whether a mount over this directory works

    broker options
    \(brokerOptionsText)

    The TCP proxy keeps its state when its controller exits; it stops on SIGTERM, SIGINT or the
    command 'shutdown'. The agent exits when its input closes; daemons that it started keep
    running. On SIGTERM or SIGINT the disk unmounts and the broker shuts down gracefully.
    Exit codes: 0 graceful shutdown, 64 usage error, 70 startup or runtime failure.

    Example:
      stoat-node relay --control relay.sock --max-lifetime 6h
      stoat-node agent --directory agent-state
      stoat-node broker --listen 127.0.0.1:5673 --data broker-data
    """

  private static let usualLifetime = RelayEngine.Configuration.usualLifetime.components.seconds
  private static let longestLifetime =
    RelayEngine.Configuration.longestLifetime.components.seconds
  private static let commands = ["relay", "agent", "copy", "disk", "broker", "--help", "--version"]

  init(_ arguments: [String]) throws(UsageError) {
    guard let command = arguments.first else { throw UsageError(message: "missing command") }
    switch command {
    case "--help", "-h", "help": self = .help(Self.helpText)
    case "--version": self = .version
    case "relay": self = try Self.relay(Array(arguments.dropFirst()))
    case "agent": self = try Self.agent(Array(arguments.dropFirst()))
    case "copy":
      let values = try Self.values(of: [], in: Array(arguments.dropFirst()))
      self = values == nil ? .help(Self.helpText) : .copy
    case "disk": self = try Self.disk(Array(arguments.dropFirst()))
    case "broker": self = try Self.broker(Array(arguments.dropFirst()))
    default: throw UsageError(message: Self.unknown("command", command, among: Self.commands))
    }
  }

  private static func relay(_ arguments: [String]) throws(UsageError) -> Invocation {
    guard let values = try values(of: ["--control", "--max-lifetime"], in: arguments) else {
      return .help(helpText)
    }
    guard let path = values["--control"]?.last, !path.isEmpty else {
      throw UsageError(message: "relay needs --control PATH, the unix socket for its commands")
    }
    return .relay(Relay(controlPath: path, lifetimeSeconds: try lifetime(in: values)))
  }

  private static func agent(_ arguments: [String]) throws(UsageError) -> Invocation {
    guard let values = try values(of: ["--directory", "--lock"], in: arguments) else {
      return .help(helpText)
    }
    guard let path = values["--directory"]?.last, !path.isEmpty else {
      throw UsageError(message: "agent needs --directory PATH, the directory for its state")
    }
    return .agent(Agent(directory: path, lock: values["--lock"]?.last))
  }

  private static func disk(_ arguments: [String]) throws(UsageError) -> Invocation {
    let known = ["--directory", "--control", "--max-lifetime", "--check"]
    guard let values = try values(of: known, in: arguments) else { return .help(helpText) }
    if let directory = values["--check"]?.last {
      guard values.count == 1 else { throw UsageError(message: "--check takes no other option") }
      return .checkDisk(directory: directory)
    }
    guard let directory = values["--directory"]?.last, !directory.isEmpty else {
      throw UsageError(message: "disk needs --directory PATH, the directory to mount over")
    }
    guard let path = values["--control"]?.last, !path.isEmpty else {
      throw UsageError(message: "disk needs --control PATH, the unix socket for its commands")
    }
    let seconds = try lifetime(in: values)
    return .disk(Disk(directory: directory, controlPath: path, lifetimeSeconds: seconds))
  }

  /// The values of options, in their order; nil if help is asked for.
  static func values(
    of known: [String], in arguments: [String]
  ) throws(UsageError) -> [String: [String]]? {
    var values: [String: [String]] = [:]
    var rest = arguments[...]
    while let argument = rest.popFirst() {
      let (name, attached) = split(argument)
      if ["--help", "-h", "--help-all"].contains(name) { return nil }
      guard known.contains(name) else {
        throw UsageError(message: unknown("option", name, among: known + ["--help"]))
      }
      guard let value = attached ?? rest.popFirst() else {
        throw UsageError(message: "option \(name) needs a value")
      }
      values[name, default: []].append(value)
    }
    return values
  }

  private static func split(_ argument: String) -> (name: String, value: String?) {
    guard argument.hasPrefix("--"), let parts = argument.cut(atFirst: "=") else {
      return (argument, nil)
    }
    return (parts.before, parts.after)
  }

  private static func lifetime(in values: [String: [String]]) throws(UsageError) -> Int64 {
    guard let text = values["--max-lifetime"]?.last else { return usualLifetime }
    let written = Int64(text) ?? Duration(written: text)?.components.seconds
    guard let seconds = written, (1...longestLifetime).contains(seconds) else {
      throw UsageError(
        message: "--max-lifetime takes 1 to \(longestLifetime) seconds, as a number or a duration "
          + "such as 6h, not '\(text)'")
    }
    return seconds
  }

  static func unknown(_ what: String, _ word: String, among known: [String]) -> String {
    let nearest = known.map { (name: $0, distance: editDistance($0, word)) }
      .min { $0.distance < $1.distance }
    guard let nearest, nearest.distance <= max(2, word.count / 2) else {
      return "unknown \(what) '\(word)'; expected one of \(known.joined(separator: ", "))"
    }
    return "unknown \(what) '\(word)'; did you mean '\(nearest.name)'?"
  }
}

/// How many letters have to be added, removed or changed to turn `a` into `b` (Levenshtein).
func editDistance(_ a: String, _ b: String) -> Int {
  let other = Array(b.prefix(64))
  var row = Array(0...other.count)
  for (i, left) in a.prefix(64).enumerated() {
    var diagonal = row[0]
    row[0] = i + 1
    for (j, right) in other.enumerated() {
      let substitution = diagonal + (left == right ? 0 : 1)
      diagonal = row[j + 1]
      row[j + 1] = min(substitution, row[j] + 1, row[j + 1] + 1)
    }
  }
  return row[other.count]
}
