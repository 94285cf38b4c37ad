package import AMQP
package import Applications
import Configurations
import Environment
package import Features
package import Harness
import Locks
package import NIOCore
package import Operations
package import SystemControl

/// A user's programs during a migration. They are stopped and started as an operator would do it,
/// and the proxy reports what they publish and handle.
package final class MigratingApplication: Sendable {
  /// A queue of the application.
  package struct Queue: Hashable, Sendable {
    package let vhost: String
    package let name: String
  }

  /// What an exchange routes a message by, also when it is dead-lettered.
  package struct Routing: Sendable {
    package let key: String
    package let headers: FieldTable?
  }

  /// What happens to the copy of a message for one queue.
  package enum Traffic: Sendable {
    case sent(MessageID, Queue, Routing, program: Int, isByName: Bool)
    case confirmed(MessageID)
    case acked(MessageID, Queue)
    /// Rejected without requeueing.
    case discarded(MessageID, Queue)
  }

  /// How a program has used the queues so far.
  package struct Usage: Sendable {
    package let consumed: [Queue]
    /// Those to which it has published through the default exchange.
    package let named: [Queue]
  }

  private struct Delivered: Hashable {
    let session: SessionID
    let tag: UInt64
  }

  private struct Pending {
    var operations: [OperationID: Invocation] = [:]
    var deliveries: [Delivered: (MessageID, QueueID)] = [:]
  }

  private let application: ApplicationPlan
  private let plan: TestPlan
  private let login: Credentials
  private let proxy: ProxyServer
  private let commands: CommandSupervisor
  private let pending = Lock(Pending())

  /// The cluster already has the definitions, and `endpoint` knows the nodes of every cluster.
  package init(
    _ application: ApplicationPlan, of plan: TestPlan, release: BrokerRelease,
    credentials: Credentials, token: String, directory: String, loop: any EventLoop,
    endpoint: @escaping @Sendable (NodeID) -> Endpoint,
    report: @escaping @Sendable (Traffic) -> Void
  ) {
    let hosts = application.definitions.virtualHosts
    var topology = Topology(
      template: plan.queues[0], capacity: ApplicationHost.mostQueues, release: release, hosts: hosts
    )
    for host in hosts { topology.declareContents(of: host) }
    var recording = Recording(commands: application.commands, topology: topology, sink: { _ in })
    recording.routing = [:]
    recording.logins = Logins(
      users: application.definitions.users, password: credentials.password,
      substitute: credentials.user)
    (self.application, self.plan) = (application, plan)
    login = Credentials(
      user: credentials.user, password: credentials.password, virtualHost: hosts[0].name)
    proxy = ProxyServer(recording, loop: loop, clock: MonotonicClock(), endpoint: endpoint)
    commands = CommandSupervisor(application, proxy: proxy, token: token, directory: directory)
    proxy.sendEvents { [weak self] in self?.traffic(in: $0.event).map(report) }
  }

  /// The copies that a message stands for, by the header that the proxy gave it.
  package static func ids(in headers: FieldTable?) -> [MessageID] {
    RawContentHeader.ids(in: headers)
  }

  /// Runs the setup, starts the helpers and programs, and waits until the programs work.
  package func launch(on nodes: [NodeID]) async throws {
    try await commands.launch(on: nodes, as: login, within: plan.deadlines.open)
    proxy.record { $0.phase = .load }
  }

  /// By program.
  package var usage: [Usage] {
    proxy.record { run in
      application.commands.indices.map { program in
        let consumed = run.clients.filter { $0.program == program && $0.use != .publish }
        return Usage(
          consumed: consumed.map(\.queue).uniqued().map { run.topology.name(of: $0) },
          named: run.programs[program].namedQueues.map { run.topology.name(of: $0) })
      }
    }
  }

  /// Sends SIGTERM and waits. Returns false if the program has already ended.
  package func stop(_ program: Int) async -> Bool {
    (try? await commands.interrupt(program, by: .stop)) != nil
  }

  /// Starts a stopped program with the addresses of these nodes.
  package func start(_ program: Int, on nodes: [NodeID]) async throws {
    try await commands.redirect(program, to: nodes, as: login)
    try await commands.restore(program, after: .stop)
  }

  /// Ends the load: the programs that do not consume are stopped.
  package func stopPublishers() async {
    commands.noteExits()
    let publishers = proxy.record { run in
      run.judgeRecovery(deadline: LivenessPlan(plan).progressDeadline)
      run.phase = .recovery
      return application.commands.indices.filter { !run.programs[$0].isConsumer }
    }
    await commands.stopGenerators()
    await commands.stop(programs: publishers)
  }

  /// Stops the other programs and runs the checks. Returns what is wrong with the programs.
  package func finish(isCutShort: Bool) async throws -> [ApplicationFinding] {
    await commands.stop(programs: Array(application.commands.indices))
    try await commands.runChecks(isCutShort: isCutShort)
    return proxy.record { $0.record().findings }
  }

  /// Ends all commands and connections.
  package func close() async {
    await commands.stopAll(grace: .zero)
    await proxy.close()
  }

  private func traffic(in event: Event) -> Traffic? {
    func name(_ queue: QueueID) -> Queue {
      proxy.recordWithoutFlush { $0.topology.name(of: queue) }
    }
    func hold(_ receipt: Receipt, from queue: QueueID) {
      let key = Delivered(session: receipt.session, tag: receipt.tag)
      pending.withLock { $0.deliveries[key] = (receipt.message, queue) }
    }
    switch event {
    case .invoked(let invocation):
      pending.withLock { $0.operations[invocation.operation] = invocation }
      guard case .publish(let message) = invocation.action else { return nil }
      return proxy.recordWithoutFlush { run in
        // Only the events are kept of a publish.
        run.publishes.removeAll(keepingCapacity: true)
        let program = run.clients[Int(invocation.client.rawValue)].program
        guard let routing = run.routing?.removeValue(forKey: message) else { return nil }
        return .sent(
          message, run.topology.name(of: invocation.queue), routing, program: program,
          isByName: run.programs[program].namedQueues.contains(invocation.queue))
      }
    case .completed(let operation, let outcome):
      guard let invocation = pending.withLock({ $0.operations.removeValue(forKey: operation) })
      else { return nil }
      if case .ok(.message(let receipt)) = outcome { hold(receipt, from: invocation.queue) }
      guard case .publish(let message) = invocation.action, outcome.isConfirmed else { return nil }
      return .confirmed(message)
    case .delivered(let delivery):
      hold(delivery.receipt, from: delivery.queue)
      return nil
    case .settled(let settlement):
      let key = Delivered(session: settlement.session, tag: settlement.tag)
      guard let (message, queue) = pending.withLock({ $0.deliveries.removeValue(forKey: key) }),
        settlement.kind.isFinal
      else { return nil }
      return settlement.kind == .ack
        ? .acked(message, name(queue)) : .discarded(message, name(queue))
    default: return nil
    }
  }
}

extension Topology {
  fileprivate func name(of id: QueueID) -> MigratingApplication.Queue {
    let queue = queues[Int(id.rawValue)]
    return MigratingApplication.Queue(vhost: queue.virtualHost, name: queue.declaration.queue)
  }

  /// Learns what the broker has from an import.
  fileprivate mutating func declareContents(of host: ApplicationDefinitions.VirtualHost) {
    for (_, method) in host.declarations {
      switch method {
      case .exchange(.declare(let exchange)): declare(exchange, in: host.name)
      case .queue(.declare(let queue)): declare(queue, in: host.name, at: .zero)
      case .exchange(.bind(let link)):
        let binding = RoutingBinding(
          key: link.routingKey, arguments: link.arguments, target: .exchange(link.destination))
        bind(binding, to: link.source, in: host.name, at: .zero)
      case .queue(.bind(let link)):
        let binding = RoutingBinding(
          key: link.routingKey, arguments: link.arguments, target: target(link.queue, in: host.name)
        )
        bind(binding, to: link.exchange, in: host.name, at: .zero)
      default: break
      }
    }
  }
}
