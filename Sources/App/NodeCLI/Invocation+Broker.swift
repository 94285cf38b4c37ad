import Broker
import BrokerServer
import Environment
import Sockets

extension Invocation {
  private static let brokerOptions = [
    "--config", "--name", "--listen", "--peer-listen", "--peer", "--data", "--control",
    "--net-tick", "--user", "--password", "--segment-size", "--memory-limit", "--log-limit",
    "--plant-bug", "--partition-handling",
  ]

  private static let logLimitDefaults = LogLimit.allCases.map { limit -> String in
    String(repeating: " ", count: 29) + "\(limit.rawValue)=\(LogLimits()[limit])"
  }.joined(separator: "\n")

  /// The options of `stoat-node broker`, for people.
  static let brokerOptionsText = """
      --name NAME              the node name (default: n1)
      --listen ADDRESS:PORT    the address for client connections (default: 127.0.0.1:5672)
      --peer-listen ADDRESS:PORT
                               the address for connections from other nodes (default: none)
      --peer NAME=ADDRESS:PORT another node of the cluster; repeat for each (default: none)
      --data PATH              the data directory (default: ./stoat-data)
      --control PATH           the unix socket for stoat ctl (default: control.sock in the data
                               directory)
      --net-tick TIME          how long until a silent peer is considered down (default: 5s)
      --partition-handling MODE
                               ignore, pause_minority or autoheal; the same on all nodes
                               (default: ignore)
      --user NAME              the initial user of a new cluster (default: guest)
      --password TEXT          that user's password (default: guest); other users can see command
                               lines, so prefer a private --config file
      --segment-size BYTES     the size of a journal segment (default: 64MiB)
      --memory-limit BYTES     the queue memory at which publishers are blocked (default: 40% of
                               the machine's memory)
      --log-limit NAME=NUMBER  a snapshot or replication limit of quorum queues; may be repeated.
                               The names and their defaults:
    \(logLimitDefaults)
      --config PATH            a JSON file with any of these settings, or - for standard input;
                               options override it (default: none)
      --plant-bug NAME         plant a bug, to test the checkers; may be repeated (default: none)
    """

  /// What `stoat-node broker --help` says.
  static let brokerHelpText = """
    usage: stoat-node broker [options], or stoat broker [options]

    Serves AMQP 0-9-1, standalone or as one node of a cluster.

    \(brokerOptionsText)

    TIME is a duration such as \(Duration.writtenForms).
    BYTES is a number, or a size such as \(ByteSize.writtenForms).
    The node shuts down gracefully on SIGTERM or SIGINT.
    Exit codes: 0 graceful shutdown, 64 usage error, 70 startup or runtime failure.

    Example:
      stoat broker --listen 127.0.0.1:5673 --data broker-data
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
    if let text = values["--partition-handling"]?.last {
      settings.partitionHandling = try choice("partition handling", text)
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
      let limit: LogLimit = try choice("limit", parts.before)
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

  private static func choice<Choice: RawRepresentable<String> & CaseIterable>(
    _ what: String, _ text: String
  ) throws(UsageError) -> Choice {
    if let choice: Choice = WrittenName.choice(text) { return choice }
    throw UsageError(message: unknown(what, text, among: Choice.allCases.map(\.rawValue)))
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
        "\(option) takes an IP address and a port, such as 127.0.0.1:5672, not '\(text)'")
  }
}
