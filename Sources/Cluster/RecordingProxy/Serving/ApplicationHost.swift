import AMQP
package import Applications
package import ClientLogic
package import Environment
package import Features
package import Harness
import Locks
package import NIOCore
import NIOPosix
package import Operations
package import SystemControl

/// Runs a user's programs behind the recording proxy, as the clients of a run.
package final class ApplicationHost: ApplicationPool {
  /// Bound the header of a history. A rehearsal follows more queues.
  package let maxClients: Int
  package let maxQueues: Int

  let plan: TestPlan
  let application: ApplicationPlan
  let proxy: ProxyServer
  let commands: CommandSupervisor
  /// The nodes on which the programs start, and on which the queues are drained.
  let serving: Lock<[NodeID]>
  /// The virtual hosts that are drained on other nodes.
  let elsewhere = Lock<[String: [NodeID]]>([:])
  /// Nil without patterns.
  let work: WorkLog?
  let migration: MigrationRecord?
  let system: any DefinitionsImport
  /// As the broker has them.
  private let virtualHosts: [ApplicationDefinitions.VirtualHost]
  private let store: @Sendable ([UInt8]) -> Void

  /// `plan` has the template queue, and `release` is nil for the embedded broker. The output of the
  /// commands goes to `directory`, and `store` appends to apps/publishes.bin.
  package init(
    _ application: ApplicationPlan, of plan: TestPlan, on system: any DefinitionsImport,
    release: BrokerRelease?, token: String, directory: String, loop: any EventLoop,
    clock: MonotonicClock, migration: MigrationSetup? = nil,
    store: @escaping @Sendable ([UInt8]) -> Void
  ) {
    maxClients = migration == nil ? 10_000 : 100_000
    maxQueues = migration == nil ? 200 : 1_000
    serving = Lock(plan.nodes)
    self.migration = migration?.record
    self.plan = plan
    self.application = application
    self.system = system
    self.store = store
    var hosts = application.definitions.virtualHosts
    var logins = Logins(users: application.definitions.users, password: system.credentials.password)
    if !system.hasVirtualHosts {
      logins.substitute = system.credentials.user
      logins.missingVirtualHosts = hosts.map(\.name).filter { $0 != "/" }
      hosts = [hosts[0]]
      hosts[0].name = "/"
    }
    virtualHosts = hosts
    let owners = application.commands.count + 2
    let capacity = min(maxQueues, maxClients / (3 * owners * system.nodes.count))
    let template = plan.queues[0]
    let topology =
      migration.map { Topology($0, template: template, capacity: capacity, release: release) }
      ?? Topology(template: template, capacity: capacity, release: release, hosts: hosts)
    var recording = Recording(commands: application.commands, topology: topology, sink: { _ in })
    recording.logins = logins
    recording.isModel = release == nil
    recording.migration = migration?.record
    recording.scriptPrefix = migration?.scriptPrefix ?? ""
    recording.points.planned = plan.schedule.steps.flatMap {
      $0.fault.aims(among: application.commands.count)
    }
    work = WorkLog(application.options, directory: directory, clock: clock)
    proxy = ProxyServer(
      recording, loop: loop, clock: clock, preferred: migration == nil ? plan.targetedNodes : [],
      endpoint: system.endpoint)
    commands = CommandSupervisor(
      application, proxy: proxy, work: work, token: token, directory: directory)
  }

  package func sendEvents(to sink: @escaping @Sendable (TimedEvent) -> Void) {
    proxy.sendEvents(to: sink)
  }

  func login(to virtualHost: String) -> Credentials {
    var login = system.credentials
    login.virtualHost = virtualHost
    return login
  }

  /// Creates the definitions, starts the commands and waits until the programs work. Returns false
  /// if faults would test nothing.
  package func launch() async throws -> Bool {
    proxy.record { $0.emit(.phase(.setup)) }
    if migration?.hasOwnClients == true { return true }
    if migration == nil, application.definitions != ApplicationDefinitions() {
      try await system.create(application.definitions, template: plan.queues[0])
      let port = try await proxy.listen(for: application.commands.count, nodes: [plan.leader])
      for host in virtualHosts {
        let (done, login) = (proxy.loop.makePromise(of: Void.self), login(to: host.name))
        connect(to: port) { DeclaringClient(host, credentials: login, done: done) }
          .cascadeFailure(to: done)
        do {
          try await done.futureResult.get()
        } catch  where lacksFeature {
          return false
        }
      }
    }
    try await commands.launch(
      on: plan.nodes, as: login(to: virtualHosts[0].name), within: plan.deadlines.open)
    return !queues.isEmpty && !lacksFeature
  }

  /// Connects one of Stoat's own clients to the proxy.
  private func connect(to port: Int, _ client: @escaping @Sendable () -> any ChannelHandler)
    -> EventLoopFuture<any Channel>
  {
    ClientBootstrap(group: proxy.loop).channelInitializer { [proxy] channel in
      proxy.track(channel)
      return channel.eventLoop.makeCompletedFuture {
        try channel.pipeline.syncOperations.addHandler(client())
      }
    }.connect(host: "127.0.0.1", port: port)
  }

  /// Notes exits, and stores what has been recorded of publishes.
  func poll() {
    commands.noteExits()
    proxy.record { store(exchange(&$0.publishes, with: [])) }
  }

  package var queues: [QueuePlan] { proxy.record { $0.topology.queues.map(\.plan) } }

  package var faultTargets: [QueuePlan] {
    proxy.record {
      $0.topology.queues.filter(\.exists).sorted { $0.published > $1.published }.map(\.plan)
    }
  }

  package var pendingRecovery: String? {
    // A longer load cannot undo a crash.
    let hasFailed = proxy.record { run in
      run.findings.contains {
        $0.kind == .exited && !application.options.accepts($0.kind.rawValue, of: $0.program)
      }
    }
    if hasFailed || lacksFeature { return nil }
    let isSilent = workRecord?.silentSources.contains { !$0.hasEnded } == true
    return proxy.record { $0.pendingRecovery } ?? (isSilent ? "no new work is accepted" : nil)
  }

  private var workRecord: WorkRecord? {
    work.map { log in
      let record = log.record
      return proxy.record { $0.withFaults(record) }
    }
  }

  package var lacksFeature: Bool { proxy.record { $0.lacksFeature } }

  package func enter(_ phase: Phase) async throws {
    if phase == .setup { return }
    poll()
    proxy.record { run in
      if phase == .recovery { run.judgeRecovery(deadline: LivenessPlan(plan).progressDeadline) }
      // This adds the queues that only dead letters reach.
      if phase >= .recovery, phase < .done { _ = run.deadLetters.resolve(in: &run.topology) }
      run.phase = phase
      run.emit(.phase(phase))
    }
    if phase == .recovery { try await endCommands() }
    if phase == .drain {
      let own = application.commands.count
      let port = try await proxy.listen(for: own, nodes: serving.withLock { $0 })
      for host in virtualHosts {
        guard let nodes = elsewhere.withLock({ $0[host.name] }) else {
          drain(host.name, through: port)
          continue
        }
        drain(host.name, through: try await proxy.listen(for: own, nodes: nodes))
      }
    }
  }

  /// Keeps one connection of the drain open until the phase ends.
  private func drain(_ virtualHost: String, through port: Int) {
    var queues = proxy.record { run in
      run.topology.queues.filter { run.phase == .drain && $0.virtualHost == virtualHost }
        .map(\.declaration)
    }
    if queues.isEmpty { return }
    // A migration has changed their arguments.
    for index in queues.indices where migration != nil { queues[index].passive = true }
    let login = login(to: virtualHost)
    connect(to: port) { [queues] in DrainClient(queues, credentials: login) }.flatMap(\.closeFuture)
      .whenComplete { [self] _ in
        guard proxy.record({ $0.phase }) == .drain else { return }
        proxy.loop.scheduleTask(in: .milliseconds(500)) { self.drain(virtualHost, through: port) }
      }
  }

  package func observe(_ event: Event) {
    proxy.record { run in
      run.emit(event)
      if case .fault(let fault) = event { run.observe(fault) }
    }
    guard case .broker(let change) = event, let node = change.node else { return }
    if change.kind == .nodeDown { proxy.downNodes.withLock { _ = $0.insert(node) } }
    if change.kind == .nodeUp { proxy.downNodes.withLock { _ = $0.remove(node) } }
  }

  package func snapshot() async throws -> Snapshot {
    poll()
    return proxy.record { run in
      Snapshot(
        phase: run.phase, published: run.topology.publishCount,
        confirmed: run.topology.queues.reduce(0) { $0 + $1.confirmed },
        delivered: run.programs.reduce(0) { $0 + $1.summary.received }, now: run.now)
    }
  }

  package func stop() async {
    proxy.record { $0.phase = .done }
    await commands.stopAll(grace: .zero)
    await proxy.close()
    work?.close()
    poll()
  }

  /// What the run has to store besides its events. The queue with the most confirms must show that
  /// the broker lost none; the others may have been idle.
  package var outcome:
    (record: ApplicationRecord, queues: [QueuePlan], clients: [ClientDescription])
  {
    let work = workRecord
    return proxy.record { run in
      var record = run.record()
      record.work = work
      let reporting = work?.reportingPrograms ?? []
      record.findings.removeAll { $0.kind == .neverConnected && reporting.contains($0.program) }
      var queues = run.topology.queues.map(\.plan)
      if let busiest = run.topology.queues.max(by: { $0.confirmed < $1.confirmed }),
        busiest.confirmed >= plan.criteria.minimumConfirmed,
        busiest.plan.requirements.concern(.atLeastOnce)
      {
        queues[Int(busiest.plan.id.rawValue)].requirements.set(.atLeastOnce, isRequired: true)
      }
      return (record, queues, run.clientDescriptions)
    }
  }

  // The programs declare their own queues before the run starts, and the nodes can be polled.
  package func declare(_: [QueuePlan], on _: NodeID, within _: Duration) {}
  package func start() {}
  package func flush(_: [QueueID]) {}
  package func count(_ queues: [QueueDescription], on _: NodeID, within _: Duration)
    -> [PassiveQueueCount?]
  { queues.map { _ in nil } }
}

extension ApplicationHost: ProgramFaults {
  package func interrupt(_ program: Int, by fault: ProgramFault) async throws(SystemFailure)
    -> String
  {
    try await commands.interrupt(program, by: fault)
  }

  package func restore(_ program: Int, after fault: ProgramFault) async throws(SystemFailure) {
    try await commands.restore(program, after: fault)
  }

  package func fail(atPointsOf fault: Fault) async throws(SystemFailure) -> Int {
    let patience = LivenessPlan(plan).progressDeadline
    return try await PointDriver(proxy: proxy, commands: commands, patience: patience)
      .run(fault.aims(among: application.commands.count))
  }
}
