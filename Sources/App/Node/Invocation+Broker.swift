import Broker
import BrokerServer
import Environment
import Sockets

extension Invocation {
  private static let brokerOptions = [
    "--config", "--name", "--listen", "--peer-listen", "--peer", "--data", "--control",
    "--net-tick", "--user", "--password", "--segment-size", "--memory-limit", "--log-limit",
    "--plant-bug",
  ]

  /// The options of `stoat-node broker`, for people.
  static let brokerOptionsText = """
      --name NAME              the node's name in its cluster, default n1
      --listen ADDRESS:PORT    where clients connect, default 127.0.0.1:5672
      --peer-listen ADDRESS:PORT
                               where the other nodes connect
      --peer NAME=ADDRESS:PORT another node and where it is reached; once for each of them
      --data PATH              the directory of what it keeps, default ./stoat-data
      --control PATH           the unix socket on which it answers questions
      --net-tick TIME          how long another node may be silent, default 5s
      --user NAME              the user that a new cluster begins with, default guest
      --password TEXT          that user's password, default guest; everybody on this machine can
                               read options, but not a file that is yours alone
      --segment-size BYTES     the size at which the journal begins another file, default 64MiB
      --memory-limit BYTES     what its queues may hold before publishers have to wait
      --log-limit NAME=NUMBER  when logs of quorum queues are shortened, and what one message to
                               another node has; may be repeated. The names are
                               \(LogLimit.allNames.prefix(3).joined(separator: ", ")),
                               \(LogLimit.allNames.dropFirst(3).joined(separator: ", "))
      --config PATH            a JSON file with any of these settings, or - for standard input;
                               options outrank it
      --plant-bug NAME         make this mistake on purpose, for tests of checkers
    """

  /// What `stoat-node broker --help` says.
  static let brokerHelpText = """
    usage: stoat-node broker [options], or stoat broker [options]

    Serves AMQP 0-9-1, alone or as one node of a cluster.

    \(brokerOptionsText)

    TIME is a duration such as \(Duration.writtenForms).
    BYTES is a number, or a size such as \(ByteSize.writtenForms).
    It ends in order with SIGTERM or SIGINT.
    Exit codes: 0 ended in order, 64 bad usage, 70 could not start or go on.
    """

  /// What the options of `stoat-node broker` ask for. Those of the command line outrank the file of
  /// `--config`.
  static func broker(_ arguments: [String]) throws(UsageError) -> Invocation {
    guard let values = try values(of: brokerOptions, in: arguments) else {
      return .help(brokerHelpText)
    }
    var settings = ServerSettings()
    if let path = values["--config"]?.last {
      do throws(SystemFailure) {
        try settings.read(fileAt: path)
      } catch {
        throw UsageError(message: error.description)
      }
    }
    settings.name = values["--name"]?.last ?? settings.name
    settings.directory = values["--data"]?.last ?? settings.directory
    settings.controlPath = values["--control"]?.last ?? settings.controlPath
    settings.user = values["--user"]?.last ?? settings.user
    settings.password = values["--password"]?.last ?? settings.password
    if let text = values["--listen"]?.last { settings.listen = try endpoint(text, "--listen") }
    if let text = values["--peer-listen"]?.last {
      settings.peerListen = try endpoint(text, "--peer-listen")
    }
    if let texts = values["--peer"] { settings.peers = try texts.map(peer) }
    if let text = values["--net-tick"]?.last {
      guard let time = Duration(written: text) else {
        throw UsageError(
          message: "--net-tick takes \(Duration.expectedForm(insteadOf: text)), not '\(text)'")
      }
      settings.netTick = time
    }
    try setSizes(values, of: &settings)
    for name in values["--plant-bug"] ?? [] {
      guard let bug = PlantedBugs(named: name) else {
        throw UsageError(message: unknown("bug", name, among: PlantedBugs.allNames))
      }
      settings.planted.insert(bug)
    }
    if let problem = settings.problem { throw UsageError(message: problem) }
    return .broker(settings)
  }

  private static func setSizes(
    _ values: [String: [String]], of settings: inout ServerSettings
  ) throws(UsageError) {
    if let text = values["--segment-size"]?.last {
      settings.segmentSize = try size(text, "--segment-size", in: ServerSettings.segmentSizes)
    }
    if let text = values["--memory-limit"]?.last {
      settings.memoryLimit = try size(text, "--memory-limit", in: ServerSettings.memoryLimits)
    }
    for text in values["--log-limit"] ?? [] {
      guard let parts = text.cut(atFirst: "=") else {
        throw UsageError(message: "--log-limit takes NAME=NUMBER, not '\(text)'")
      }
      guard let limit = WrittenName.choice(parts.before, of: LogLimit.self) else {
        throw UsageError(message: unknown("limit", parts.before, among: LogLimit.allNames))
      }
      let option = "--log-limit \(limit.rawValue)"
      if limit.isSize {
        settings.logs[limit] = try size(parts.after, option, in: limit.range)
      } else {
        settings.logs[limit] = try number(parts.after, option, in: limit.range)
      }
    }
  }

  private static func size(
    _ text: String, _ option: String, in range: ClosedRange<Int>
  ) throws(UsageError) -> Int {
    if let bytes = ByteSize.bytes(written: text), range.contains(bytes) { return bytes }
    throw UsageError(
      message: "\(option) takes \(range.lowerBound) to \(range.upperBound), not '\(text)'; write "
        + "bytes, or a size such as \(ByteSize.writtenForms)")
  }

  private static func number(
    _ text: String, _ option: String, in range: ClosedRange<Int>
  ) throws(UsageError) -> Int {
    if let number = Int(text.trimmingSpace), range.contains(number) { return number }
    throw UsageError(
      message: "\(option) takes \(range.lowerBound) to \(range.upperBound), not '\(text)'")
  }

  private static func peer(_ text: String) throws(UsageError) -> ServerSettings.Peer {
    guard let parts = text.cut(atFirst: "=") else {
      throw UsageError(message: "--peer takes NAME=ADDRESS:PORT, not '\(text)'")
    }
    return ServerSettings.Peer(name: parts.before, endpoint: try endpoint(parts.after, "--peer"))
  }

  private static func endpoint(
    _ text: String, _ option: String
  ) throws(UsageError) -> TCPEndpoint {
    if let endpoint = TCPEndpoint(text) { return endpoint }
    throw UsageError(
      message:
        "\(option) takes an address in numbers and a port, like 127.0.0.1:5672, not '\(text)'")
  }
}
