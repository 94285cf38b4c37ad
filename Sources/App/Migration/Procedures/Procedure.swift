import CanonicalJSON
package import Configurations
import Environment
package import Features
import Harness
import Program

/// The steps of a migration. The script, the runbook and the rehearsal all come from this value.
package struct Procedure: Sendable {
  /// How the queues reach the target version.
  package enum Route: String, CaseIterable, Sendable {
    /// Converts the queues in the running cluster, and then upgrades it node by node.
    case inPlace = "in-place"
    /// Moves the clients and messages to a second cluster.
    case blueGreen = "blue-green"

    /// Whether the script looks after the messages of this queue.
    package func covers(_ queue: MigrationTopology.Queue) -> Bool {
      self == .blueGreen ? queue.outlivesClients : !queue.isTemporary
    }
  }

  /// One step. Its lines are shell commands, which call the functions in Assets/functions.sh.
  package struct Step: Sendable {
    package let id: String
    package let title: String
    /// What it does, and why.
    package var reason: String
    /// What the script asks and checks first. If that fails, the step has not begun.
    package var before: [String] = []
    package var commands: [String] = []
    /// In addition to the verification of all queues, which ends every step.
    package var check: [String] = []
    /// Nil if there is none.
    package var wayBack: [String]? = []
    /// The earlier step from which a run goes forward after the way back has reached this one.
    package var restart: String?
    /// Whether it moves the messages of queues.
    package var movesMessages = false
  }

  /// Arguments that several commands share, as a shell array.
  package struct List: Sendable {
    package let name: String
    package let words: [String]

    /// The declaration in a script.
    package var line: String { "\(name)=(\(words.map(ShellWord.quoted).joined(separator: " ")))" }
    /// What a command writes to pass them.
    var use: String { "\"${\(name)[@]}\"" }
  }

  /// The prefix of the queues and policies that a procedure creates.
  package static let prefix = "migration."
  /// An AMQP name has 255 bytes, and holding queues add a prefix.
  private static let longestName = 230

  package private(set) var route: Route
  package private(set) var nodes: Int
  /// The version at the start, and each one to which the cluster is upgraded or moved.
  package private(set) var path: [BrokerRelease]
  package internal(set) var steps: [Step] = []
  package private(set) var lists: [List] = []
  /// The definitions that its commands import.
  package private(set) var files: [(name: String, bytes: [UInt8])] = []
  /// What may be lost or changed although every step passes.
  package private(set) var risks: [String] = []
  /// The step after which all movable queues are quorum queues.
  package internal(set) var lastMove = ""

  /// `stops` are the versions between the export's and the target that an upgrade passes through.
  package init(_ topology: MigrationTopology, route: Route, nodes: Int, stops: [BrokerRelease])
    throws
  {
    try Self.checkNames(in: topology, on: route)
    (self.route, self.nodes) = (route, nodes)
    let isUpgrade = route == .blueGreen || !topology.target.matches(topology.release)
    path = [topology.release] + stops + (isUpgrade ? [topology.target] : [])
    switch route {
    case .inPlace: self = InPlaceRoute(topology, self).procedure
    case .blueGreen: self = BlueGreenRoute(topology, self).procedure
    }
    risks = MigrationRisks(of: self, topology).sentences
  }

  /// The version on which clients first meet the quorum queues. In place, that is the first one
  /// whose policies can name a queue type and whose clients may declare queues as before.
  package var conversionRelease: BrokerRelease {
    let last = path[path.count - 1]
    return route == .blueGreen ? last : path.first { $0.has(.experimentalKhepri) } ?? last
  }

  /// What its steps and their ways back ask an operator to do.
  package var actions: [OperatorAction] {
    let lines = steps.flatMap { $0.before + $0.commands + ($0.wayBack ?? []) }.filter {
      $0.hasBytePrefix("operator ")
    }
    return OperatorAction.allCases.filter { action in
      let start = action.line("")
      return lines.contains { $0.hasBytePrefix(start) }
    }
  }

  /// The number of the batch with the most queues; nil unless queues are converted in place.
  package var largestBatch: Int? {
    let sizes = lists.filter { $0.name.hasBytePrefix("batch_") }.map(\.words.count)
    return sizes.max().flatMap(sizes.firstIndex).map { $0 + 1 }
  }

  /// Whether a procedure may give this name to a queue of its own.
  package static func isHoldingQueue(_ name: String) -> Bool { owner(ofHoldingQueue: name) != nil }

  /// The queue whose messages it holds; nil for any other name.
  package static func owner(ofHoldingQueue name: String) -> String? {
    name.removingBytePrefix(prefix + "backlog.") ?? name.removingBytePrefix(prefix + "incoming.")
  }

  private static func checkNames(in topology: MigrationTopology, on route: Route) throws {
    let names =
      topology.queues.filter(route.covers).map { ($0.name, "queue") }
      + topology.vhosts.map { ($0, "virtual host") } + topology.links.map { ($0.name, "parameter") }
      + topology.policies(ofOperator: false).map { ($0.text("name") ?? "", "policy") }
    if let shovel = topology.links.first(where: \.isAmbiguous) {
      throw CommandFailure(
        ExitStatus.corrupt,
        "the shovel \(ShellWord.quoted(shovel.name)) connects two hosts, and the export has the "
          + "queues or exchanges of both ends. In the export, write amqp:///VHOST as the URI of "
          + "the end that is this cluster")
    }
    for (name, kind) in names {
      var problem: String?
      if name.utf8.contains(where: { $0 < 32 }) { problem = "has a control character" }
      if kind == "virtual host", name.isEmpty { problem = "is empty" }
      if kind == "virtual host", name.contains(QualifiedName.separator) {
        problem = "contains \"\(QualifiedName.separator)\", which histories reserve"
      }
      if kind == "queue", name.utf8.count > longestName {
        problem = "has more than \(longestName) bytes, which leaves no room for a holding queue"
      }
      if kind == "queue", isHoldingQueue(name) {
        problem = "is that of a holding queue; finish or undo that migration, and export again"
      }
      guard let problem else { continue }
      throw CommandFailure(
        ExitStatus.corrupt, "the name of the \(kind) \(ShellWord.quoted(name)) \(problem)")
    }
  }

  /// Declares a list, and returns what a command writes to pass it.
  mutating func list(_ name: String, _ words: [String]) -> String {
    lists.append(List(name: name, words: words))
    return lists[lists.count - 1].use
  }

  /// Adds a definitions file, and returns its name.
  mutating func file(_ name: String, _ sections: [(String, [JSONValue])]) -> String {
    let json = JSONValue.object(sections.map { JSONMember($0.0, .array($0.1)) })
    files.append((name, DecimalNumbers.unmarking(json.bytes(pretty: true))))
    return name
  }

  /// Puts the first step before all others. `checks` are those of the route.
  mutating func addPreflight(of topology: MigrationTopology, checks: [String]) {
    let export = ExpectedDefinitions(topology, route: route)
    files.append((ExpectedDefinitions.fileName, export.bytes))
    let size = nodes == 1 ? "one node" : "\(nodes) nodes"
    let step = Step(
      id: "check", title: "Check the cluster",
      reason: "The procedure is for \(size) with the version, queues, policies and shovels of the "
        + "export. The step also checks the free disk space and memory and the limits max-queues "
        + "and max-connections, and prints the backlog. migrate.sh --check does only this.",
      check: [
        "require_cluster old \(nodes) \(path[0])", "require_export \(ExpectedDefinitions.fileName)",
      ] + checks)
    steps.insert(step, at: 0)
  }
}

extension [String] {
  /// Several lists of queues as the arguments of one command.
  var asBatches: String { joined(separator: " '' ") }
}
