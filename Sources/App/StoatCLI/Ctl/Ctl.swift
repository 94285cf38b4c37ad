import ArgumentParser
import Broker
import BrokerServer
import Program

/// `stoat ctl`: rabbitmqctl's commands for a node of the embedded broker.
///
/// The commands are positional arguments, not subcommands, so that options may precede them.
struct Ctl: AsyncParsableCommand {
  /// The commands, by rabbitmqctl's names.
  enum Action: String, CaseIterable {
    case setPolicy = "set_policy"
    case clearPolicy = "clear_policy"
    case listPolicies = "list_policies"
    case listQueues = "list_queues"
    case syncQueue = "sync_queue"
    case cancelSyncQueue = "cancel_sync_queue"
    case clusterStatus = "cluster_status"

    /// The required arguments; nil if any number is accepted.
    var parameters: [String]? {
      switch self {
      case .setPolicy: ["NAME", "PATTERN", "DEFINITION"]
      case .clearPolicy: ["NAME"]
      case .syncQueue, .cancelSyncQueue: ["QUEUE"]
      case .listPolicies, .clusterStatus: []
      case .listQueues: nil
      }
    }
  }

  static let configuration = CommandConfiguration(
    commandName: "ctl",
    abstract: "Manage the embedded broker, like rabbitmqctl.",
    discussion: """
      Commands:
        set_policy NAME PATTERN DEFINITION
        clear_policy NAME
        list_policies
        list_queues [COLUMN ...]
        sync_queue QUEUE
        cancel_sync_queue QUEUE
        cluster_status

      Columns: \(QueueColumn.allCases.map(\.rawValue).joined(separator: ", ")).

      Exit codes: 0 done, 64 usage error, 65 invalid policy, 69 the node is unreachable, has no \
      majority or refuses the request, 70 timeout.

      Example:
        stoat ctl set_policy ha-all '^ha[.]' '{"ha-mode":"all"}'
        stoat ctl --data broker-data list_queues name policy pid slave_pids
      """)

  @Argument(help: "One of the commands above.", completion: .list(Action.allCases.map(\.rawValue)))
  var command: String

  @Argument(help: "The arguments of the command.")
  var arguments: [String] = []

  @Option(
    help: "The node's control socket. (default: control.sock in the data directory)",
    completion: .file())
  var control: String?

  @Option(help: "The node's data directory. (default: stoat-data)", completion: .directory)
  var data: String?

  @Option(name: [.customShort("p"), .long], help: "The virtual host; only / exists.")
  var vhost: String = "/"

  @Option(parsing: .unconditional, help: "For set_policy: the highest matching priority applies.")
  var priority: Int32 = 0

  @Option(
    help: "For set_policy: all, queues, classic_queues, quorum_queues, streams or exchanges.")
  var applyTo: String = "all"

  @Option(help: "The output format: table or json.")
  var formatter: String = "table"

  @Option(name: .shortAndLong, help: "How many seconds to wait for the node.")
  var timeout: Int = 60

  @Flag(name: .shortAndLong, help: "Omit informational messages.")
  var quiet = false

  @Flag(name: .shortAndLong, help: "Omit informational messages and table headers.")
  var silent = false

  @Flag(help: "Omit table headers.")
  var noTableHeaders = false

  func run() async throws {
    let action: Action = try known("command", command)
    if let parameters = action.parameters, parameters.count != arguments.count {
      let usage = ([action.rawValue] + parameters).joined(separator: " ")
      throw CommandFailure.usage("wrong number of arguments; usage: stoat ctl \(usage)")
    }
    let session = try makeSession()
    switch action {
    case .setPolicy:
      let target: Policy.Target = try known("--apply-to value", applyTo)
      try await session.setPolicy(
        Policy(
          name: arguments[0], pattern: arguments[1], priority: priority, definition: arguments[2],
          applyTo: target))
    case .clearPolicy: try await session.clearPolicy(arguments[0])
    case .listPolicies: try await session.listPolicies()
    case .listQueues: try await session.listQueues(columns())
    case .syncQueue: try await session.syncQueue(arguments[0])
    case .cancelSyncQueue: try await session.cancelSyncQueue(arguments[0])
    case .clusterStatus: try await session.clusterStatus()
    }
  }

  private func makeSession() throws -> CtlSession {
    guard control == nil || data == nil else {
      throw CommandFailure.usage("--control and --data cannot be combined")
    }
    guard vhost == "/" else {
      throw CommandFailure.usage(
        "virtual host \"\(vhost)\" does not exist; the broker has only \"/\"")
    }
    guard (1...86_400).contains(timeout) else {
      throw CommandFailure.usage("--timeout takes 1 to 86400 seconds, not \(timeout)")
    }
    let format: CtlOutput.Format = try known("formatter", formatter)
    let output = CtlOutput(
      format: format, isQuiet: quiet || silent, hasHeaders: !noTableHeaders && !silent)
    let directory = data ?? ServerSettings().directory
    return CtlSession(
      path: control ?? ServerSettings.defaultControlPath(in: directory),
      timeout: .seconds(timeout), output: output)
  }

  /// rabbitmqctl accepts columns separated by spaces or commas.
  private func columns() throws -> [QueueColumn] {
    var columns: [QueueColumn] = []
    for name in arguments.flatMap({ $0.split(separator: ",") }) {
      let column: QueueColumn = try known("column", String(name))
      if !columns.contains(column) { columns.append(column) }
    }
    return columns.isEmpty ? [.name, .messages] : columns
  }
}
