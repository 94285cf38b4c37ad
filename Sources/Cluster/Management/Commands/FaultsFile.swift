import CanonicalJSON
import Environment
package import Harness
package import Operations
import SSH
import Sockets
import Systems
package import YAMLDocuments

/// The file of `--faults`: the nodes of a running cluster, and the commands that disturb them.
package struct FaultsFile: Hashable, Sendable {
  enum Action: String, CaseIterable, Sendable {
    case identify, kill, stop, start, pause, resume, isolate, heal

    /// Nil for an action that does no harm.
    var undo: Action? {
      switch self {
      case .kill, .stop: .start
      case .pause: .resume
      case .isolate: .heal
      case .identify, .start, .resume, .heal: nil
      }
    }
  }

  struct Node: Hashable, Sendable {
    let id: NodeID
    /// Such as `rabbit@mq1`.
    let name: String
    let management: String
    /// Nil if its commands run on this machine.
    let ssh: String?
    /// The address that its peers see; nil for that of its AMQP URI.
    let address: String?
    let commands: [Action: String]
  }

  /// The value of `isolate` that selects Stoat's own packet filter.
  private static let nftables = "nftables"

  private(set) var nodes: [Node] = []
  package var nodeIDs: [NodeID] { nodes.map(\.id) }
  /// For each command.
  private(set) var timeout = Duration.seconds(120)
  /// The management API does not report it.
  package private(set) var partitionHandling = PartitionHandling.ignore

  /// `file` is what errors call it.
  package init(yaml: String, file: String) throws(DocumentError) {
    let document = try YAMLDocument(yaml, file: file, root: "faults")
    do throws(JSONError) {
      try read(JSONReader(document.value, path: "faults"))
    } catch {
      throw DocumentError(error, in: document)
    }
  }

  var usesFilter: Bool { nodes[0].commands[.isolate] == Self.nftables }

  package var warnings: [String] {
    let unproven = nodes.filter { node in
      node.commands[.identify] == nil && node.commands.keys.contains { $0.undo != nil }
    }
    if unproven.isEmpty { return [] }
    let names = unproven.map(\.name).joined(separator: ", ")
    return [
      "the faults file has no identify command for \(names), "
        + "so Stoat cannot prove before the first fault that its commands reach this cluster; "
        + "stoat doctor --init-faults systemd shows one"
    ]
  }

  /// The commands that a fault runs; nil if a faults file cannot provide it.
  func actions(for kind: FaultKind) -> [Action]? {
    switch kind {
    case .cutClients, .resetClients, .heal, .setMirroring, .synchronise: []
    case .restart: [.stop, .start]
    case .bridge, .ring, .oneWay, .cutLink: usesFilter ? [.isolate] : nil
    default: Action(rawValue: kind.rawValue).map { [$0] }
    }
  }

  /// Why a fault cannot be injected into these nodes, or into any; nil if it can.
  package func obstacle(to kind: FaultKind, on targets: [NodeID]? = nil) -> String? {
    if kind.destroysData { return "Stoat never destroys data or nodes of an attached cluster" }
    guard let needed = actions(for: kind) else {
      return [.bridge, .ring, .oneWay, .cutLink].contains(kind)
        ? "\(kind.rawValue) needs isolate: nftables in the faults file"
        : "\(kind.rawValue) needs nodes that Stoat starts"
    }
    for node in nodes where targets?.contains(node.id) != false {
      guard let missing = needed.first(where: { node.commands[$0] == nil }) else { continue }
      return "the faults file has no \(missing.rawValue) command for \(node.name)"
    }
    return nil
  }

  private mutating func read(_ document: JSONReader) throws(JSONError) {
    if let version = try document.optional("version"), ![1, "1", 2, "2"].contains(version.value) {
      throw version.mismatch(expected: "1 or 2, the newest version that this Stoat reads")
    }
    let root = try document.withCanonicalKeys([
      "version", "partition-handling", "timeout", "commands", "nodes",
    ])
    partitionHandling = try root.optional("partition-handling")?.writtenChoice() ?? .ignore
    if partitionHandling == .pauseIfAllDown {
      throw try root.member("partition-handling").mismatch(
        expected: "ignore, pause_minority or autoheal; Stoat cannot tell which nodes would pause")
    }
    if let given = try root.optional("timeout") {
      timeout = try given.writtenDuration()
      guard (.seconds(1) ... .seconds(3_600)).contains(timeout) else {
        throw given.mismatch(expected: "1s to 1h")
      }
    }
    let list = try root.array("nodes")
    guard (1...9).contains(list.count) else {
      throw try root.member("nodes").mismatch(expected: "1 to 9 nodes")
    }
    let shared = try Self.commands(in: root)
    for entry in list {
      nodes.append(try node(entry, sharing: shared))
      if let (found, expected) = problem(of: nodes[nodes.count - 1]) {
        throw .field(path: entry.path, found: found, expected: expected)
      }
    }
  }

  private func node(_ entry: JSONReader, sharing shared: [Action: String]) throws(JSONError) -> Node
  {
    let entry = try entry.withCanonicalKeys(["name", "management", "ssh", "address", "commands"])
    func text(_ key: String, _ expected: String, _ isValid: (String) -> Bool) throws(JSONError)
      -> String?
    {
      guard let reader = try entry.optional(key) else { return nil }
      let text = try reader.string().trimmingSpace
      guard isValid(text), !text.utf8.contains(0) else { throw reader.mismatch(expected: expected) }
      return text
    }
    let name = try text("name", "a node name such as rabbit@mq1, each once") { name in
      name.fields(separatedBy: "@").count == 2 && !nodes.contains { $0.name == name }
    }
    let url = try entry.string("management").trimmingSpace
    if (try? ManagementAPI(url: url, credentials: nil, tls: TLSSettings())) == nil {
      // It may hold a password.
      throw .field(
        path: entry.path + ".management", found: "an invalid URL",
        expected: "one such as http://mq1:15672")
    }
    return try Node(
      id: NodeID(UInt32(nodes.count + 1)), name: name == nil ? entry.string("name") : name ?? "",
      management: url,
      ssh: text("ssh", "user@host:port, or an alias from ~/.ssh/config") {
        SSHDestination($0) != nil
      },
      address: text("address", "a numeric IPv4 address") { TCPEndpoint("\($0):1") != nil },
      commands: shared.merging(Self.commands(in: entry)) { $1 })
  }

  private static func commands(in parent: JSONReader) throws(JSONError) -> [Action: String] {
    let table = try parent.optional("commands")?.withCanonicalKeys(Action.allCases.map(\.rawValue))
    var commands: [Action: String] = [:]
    for action in Action.allCases {
      guard let reader = try table?.optional(action.rawValue) else { continue }
      // YAML reads the commands true and false as Booleans.
      let text = (try? reader.bool()).map(String.init) ?? reader.value.string?.trimmingSpace ?? ""
      guard !text.isEmpty, !text.utf8.contains(0) else {
        throw reader.mismatch(expected: "a shell command")
      }
      commands[action] = text.lowercased() == nftables ? nftables : text
    }
    return commands
  }

  private func problem(of node: Node) -> (found: String, expected: String)? {
    if (node.commands[.isolate] == Self.nftables) != usesFilter {
      return ("two ways to isolate", "isolate: nftables on all nodes or on none")
    }
    if usesFilter, node.ssh == nil {
      return ("a node without ssh", "ssh, because nftables runs on the node's host")
    }
    if let heal = node.commands[.heal], (heal == Self.nftables) != usesFilter {
      return ("nftables beside a command", "isolate: nftables without heal, or a command for each")
    }
    for action in Action.allCases where node.commands[action] != nil {
      guard let undo = action.undo, node.commands[undo] == nil, undo != .heal || !usesFilter else {
        continue
      }
      return (
        "\(action.rawValue) without \(undo.rawValue)", "a \(undo.rawValue) command that undoes it"
      )
    }
    return nil
  }
}

extension FaultsFile {
  /// What `stoat doctor --init-faults systemd` prints.
  package static let systemdTemplate = """
    # For stoat compare --attach-file brokers --faults FILE; try it with --dry-run first.
    version: 2
    partition-handling: ignore   # the cluster's cluster_partition_handling
    timeout: 120s                # for each command
    # Commands run in /bin/sh with $STOAT_NODE (rabbit@mq1), $STOAT_HOST (mq1), $STOAT_ADDRESS,
    # $STOAT_PEERS (the other addresses) and $STOAT_VHOST. A node can have its own commands too.
    commands:
      # Proves that the commands reach this node: it must list a queue that Stoat declares there.
      identify: sudo -n rabbitmqctl -q list_queues --local -p "$STOAT_VHOST" name
      # The stop keeps Restart=on-failure from starting the node again. systemctl kill can exit
      # with 1 although it worked, so the unit's status decides.
      kill: sudo -n systemctl kill -s KILL rabbitmq-server; \
    sudo -n systemctl stop rabbitmq-server && \
    systemctl show -p ExecMainStatus rabbitmq-server | grep -qx ExecMainStatus=9
      stop: sudo -n systemctl stop rabbitmq-server
      # Without reset-failed, systemd ignores a start that comes too soon after several others.
      start: sudo -n systemctl reset-failed rabbitmq-server; \
    sudo -n systemctl start --no-block rabbitmq-server
      pause: sudo -n systemctl kill -s STOP rabbitmq-server
      resume: sudo -n systemctl kill -s CONT rabbitmq-server
      isolate: nftables          # Stoat's own rules, which expire; needs sudo -n nft
    nodes:                       # all of them, in the order of the AMQP URIs
      - name: rabbit@mq1
        management: http://192.0.2.11:15672
        ssh: user@192.0.2.11     # without it, commands run on this machine
      - name: rabbit@mq2
        management: http://192.0.2.12:15672
        ssh: user@192.0.2.12
      - name: rabbit@mq3
        management: http://192.0.2.13:15672
        ssh: user@192.0.2.13
        # address: 192.0.2.23    # as its peers see it (default: the host of its AMQP URI)
    """
}
