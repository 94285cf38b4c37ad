import Applications
import Configurations
import Environment
import Harness
import Operations
import Procedures
import RecordingProxy

extension MigrationSetup {
  /// What the proxy is told about the test cluster. `programs` is nil for generated clients.
  init(
    _ export: TestExport, _ topology: MigrationTopology, programs: ApplicationPlan?,
    selection: QueueSelection, accepted: [String]
  ) throws {
    var application = programs ?? ApplicationPlan(commands: GeneratedClients.names, kind: .plain)
    let own = application.definitions
    var definitions = try ApplicationImport(
      NamedText(name: "the test definitions", text: export.text)
    ).definitions
    definitions.users = own.users
    // A queue that the proxy does not know counts as temporary, and still has its bindings.
    let followed = Set(topology.followedQueues.map(\.qualifiedName))
    let bindings = Dictionary(grouping: topology.bindings, by: \.vhost)
    for (index, var host) in definitions.virtualHosts.enumerated() {
      let name = host.name
      host.queues.removeAll { !followed.contains(QueueName(vhost: name, name: $0.name)) }
      host.bindings = (bindings[name] ?? []).map(ApplicationDefinitions.Binding.init)
      host.permissions = own.virtualHosts.first { $0.name == name }?.permissions ?? []
      host.topicPermissions = own.virtualHosts.first { $0.name == name }?.topicPermissions ?? []
      definitions.virtualHosts[index] = host
    }
    var standIns = ApplicationDefinitions.VirtualHost(name: TestExport.standInVhost)
    let shovels = topology.links.filter { !$0.readsLocalExchange }.compactMap { link in
      Shovel(link) { name in
        var arguments = QueueSettings()
        arguments["x-queue-type"] = .string("quorum")
        standIns.queues.append(ApplicationDefinitions.Queue(name: name, arguments: arguments))
      }
    }
    if !standIns.queues.isEmpty { definitions.virtualHosts.append(standIns) }
    application.definitions = definitions
    self.init(
      application, record: MigrationRecord(hasOwnClients: programs == nil, accepted: accepted),
      scriptPrefix: Procedure.prefix)
    self.shovels = shovels
    isIgnored = selection.ignores
  }
}

extension MigrationSetup.Shovel {
  /// Nil for federation. `addStandIn` gets each queue that stands for another system.
  fileprivate init?(_ link: MigrationLink, addStandIn: (String) -> Void) {
    guard let source = link.source, let destination = link.destination else { return nil }
    for end in [source, destination] where end.vhost == nil { addStandIn(end.queue ?? "") }
    self.init(
      from: QueueName(vhost: source.vhost ?? TestExport.standInVhost, name: source.queue ?? ""),
      vhost: destination.vhost ?? TestExport.standInVhost,
      exchange: destination.queue == nil ? destination.exchange ?? "" : "",
      key: destination.queue ?? destination.key)
  }
}

extension ApplicationDefinitions.Binding {
  fileprivate init(_ binding: MigrationTopology.Binding) {
    self.init(source: binding.source, destination: binding.destination)
    leadsToExchange = !binding.isToQueue
    key = binding.key
    arguments = binding.arguments
  }
}

extension MigrationTopology {
  /// Those whose messages a rehearsal accounts for.
  var followedQueues: [Queue] { queues.filter { !$0.isTemporary && $0.type != .stream } }
}

extension MigrationTopology.Queue {
  var qualifiedName: QueueName { QueueName(vhost: vhost, name: name) }
}

extension QueueName {
  var label: String { InstallationItem.name(of: name, in: vhost) }
  var isStandIn: Bool { vhost == TestExport.standInVhost }

  /// From its name in a history.
  init(qualified text: String) {
    let parts = text.ranges(of: QualifiedName.separator).last.map {
      (String(text[..<$0.lowerBound]), String(text[$0.upperBound...]))
    }
    self.init(vhost: parts?.1 ?? "/", name: parts?.0 ?? text)
  }
}
