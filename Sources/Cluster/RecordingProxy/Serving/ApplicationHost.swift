import AMQP
package import Applications
package import ClientLogic
package import Environment
package import Harness
import Locks
package import NIOCore
import NIOPosix
package import Operations
package import SystemControl

/// Runs a user's programs behind the recording proxy, as the clients of a run.
package final class ApplicationHost: ApplicationPool {
  /// Bounds the header of a history.
  package static let mostClients = 10_000
  package static let mostQueues = 200
  /// How long the load waits for a connected program to use a queue.
  private static let warmUp = Duration.seconds(10)

  private let plan: TestPlan
  private let commands: [String]
  private let credentials: Credentials
  private let proxy: ProxyServer
  private let processes: ProgramProcesses
  private let store: @Sendable ([UInt8]) -> Void

  /// `plan` has the template queue. `store` appends to apps/publishes.bin.
  package init(
    _ plan: TestPlan, on system: any SystemControl.System, token: String, defaultDeliveryLimit: Int,
    loop: any EventLoop, clock: MonotonicClock,
    store: @escaping @Sendable ([UInt8]) -> Void
  ) {
    (self.plan, self.store, commands, credentials) = (
      plan, store, plan.application?.commands ?? [], system.credentials
    )
    let capacity = min(
      Self.mostQueues, Self.mostClients / (3 * (commands.count + 1) * plan.cluster.nodes))
    let topology = Topology(
      template: plan.queues[0], capacity: capacity, defaultDeliveryLimit: defaultDeliveryLimit)
    proxy = ProxyServer(
      Recording(commands: commands, topology: topology, sink: { _ in }), loop: loop, clock: clock,
      endpoint: system.endpoint)
    processes = ProgramProcesses(token: token)
  }

  package func sendEvents(to sink: @escaping @Sendable (TimedEvent) -> Void) {
    proxy.record { $0.sink = sink }
  }

  /// Starts the programs and waits until they work. Returns false if faults would test nothing.
  package func launch(outputIn directory: String) async throws -> Bool {
    proxy.record { $0.emit(.phase(.setup)) }
    for (program, command) in commands.enumerated() {
      var urls: [String] = []
      for nodes in [plan.nodes] + plan.nodes.map({ [$0] }) {
        let port = try await proxy.listen(for: program, nodes: nodes)
        urls.append("amqp://\(credentials.user):\(credentials.password)@127.0.0.1:\(port)/%2F")
      }
      try processes.start(
        command,
        variables: ["AMQP_URL": urls[0], "AMQP_URLS": urls.dropFirst().joined(separator: ",")],
        output: "\(directory)/\(program + 1).log")
    }
    let deadline = proxy.record { $0.now } + plan.deadlines.open
    var allConnectedAt: Instant?
    while true {
      try await Task.sleep(for: .milliseconds(100))
      poll()
      let (programs, now) = proxy.record { (Array($0.programs.dropLast()), $0.now) }
      let running = programs.filter { !$0.hasExited || $0.connections > 0 }
      if running.allSatisfy({ $0.connectedAt != nil }) { allConnectedAt = allConnectedAt ?? now }
      let hasWaited = !queues.isEmpty && now > (allConnectedAt ?? now) + Self.warmUp
      if running.allSatisfy(\.isWorking) || hasWaited || now > deadline { return !queues.isEmpty }
    }
  }

  /// Notes exits, and stores what has been recorded of publishes.
  private func poll() {
    let statuses = processes.statuses
    proxy.record { run in
      for case (let program, let status?) in statuses.enumerated()
      where !run.programs[program].hasExited {
        (run.programs[program].hasExited, run.programs[program].hasCrashed) = (true, status != 0)
        run.note(
          status == 0 ? .finished : .exited, of: program,
          "status \(status); its output is in apps/\(program + 1).log")
      }
      store(exchange(&run.publishes, with: []))
    }
  }

  package var queues: [QueuePlan] { proxy.record { $0.topology.queues.map(\.plan) } }

  package var faultTargets: [QueuePlan] {
    proxy.record {
      $0.topology.queues.filter(\.exists).sorted { $0.published > $1.published }.map(\.plan)
    }
  }

  package var pendingRecovery: String? {
    proxy.record { run in
      run.programs.firstIndex { !$0.hasExited && $0.trouble(at: run.now) != nil }
    }.map { "program \($0 + 1) has not recovered" }
  }

  package func enter(_ phase: Phase) async throws {
    if phase == .setup { return }
    poll()
    proxy.record { run in
      if phase == .recovery { judgeRecovery(&run) }
      run.phase = phase
      run.emit(.phase(phase))
    }
    if phase == .recovery {
      for program in await processes.stop(grace: ProgramProcesses.grace) {
        proxy.record {
          $0.findings.add(
            .ignoredSIGTERM, of: program, "it still ran \(ProgramProcesses.grace.written) later")
        }
      }
      // Their last bytes may still be on the way.
      try await Task.sleep(for: .milliseconds(500))
      await proxy.close()
    }
    if phase == .drain {
      drain(through: try await proxy.listen(for: commands.count, nodes: plan.nodes))
    }
  }

  private func judgeRecovery(_ run: inout Recording) {
    let (deadline, quiet) = (
      LivenessPlan(plan).progressDeadline, run.now - (run.lastFault ?? .zero)
    )
    for (index, program) in run.programs.dropLast().enumerated() where !program.hasCrashed {
      if program.connectedAt == nil {
        run.findings.add(.neverConnected, of: index, "its output is in apps/\(index + 1).log")
      }
      guard let trouble = program.trouble(at: run.now) else { continue }
      let isFinal = program.hasExited || min(quiet, run.now - trouble.since) >= deadline
      run.findings.add(isFinal ? trouble.kind : .unknownRecovery, of: index, trouble.text)
    }
  }

  /// Keeps one connection of the drain open until the phase ends.
  private func drain(through port: Int) {
    guard
      let queues = proxy.record({ $0.phase == .drain ? $0.topology.queues.map(\.declaration) : nil }
      )
    else { return }
    ClientBootstrap(group: proxy.loop).channelInitializer { [self] channel in
      proxy.track(channel)
      return channel.eventLoop.makeCompletedFuture {
        try channel.pipeline.syncOperations.addHandler(
          DrainClient(queues, credentials: credentials))
      }
    }.connect(host: "127.0.0.1", port: port).flatMap(\.closeFuture).whenComplete { [self] _ in
      if proxy.record({ $0.phase }) == .drain {
        proxy.loop.scheduleTask(in: .milliseconds(500)) { self.drain(through: port) }
      }
    }
  }

  package func observe(_ event: Event) {
    proxy.record { run in
      run.emit(event)
      if case .fault = event { run.lastFault = run.now }
    }
    guard case .broker(let change) = event, let node = change.node else { return }
    if change.kind == .nodeDown { proxy.downNodes.withLock { _ = $0.insert(node) } }
    if change.kind == .nodeUp { proxy.downNodes.withLock { _ = $0.remove(node) } }
  }

  package func snapshot() async throws -> Snapshot {
    poll()
    return proxy.record { run in
      Snapshot(
        phase: run.phase, published: run.topology.queues.reduce(0) { $0 + $1.published },
        confirmed: run.topology.queues.reduce(0) { $0 + $1.confirmed },
        delivered: run.programs.reduce(0) { $0 + $1.summary.received }, now: run.now)
    }
  }

  package func stop() async {
    proxy.record { $0.phase = .done }
    _ = await processes.stop(grace: .zero)
    await proxy.close()
    poll()
  }

  /// What the run has to store besides its events. The queue with the most confirms must show that
  /// the broker lost none; the others may have been idle.
  package var outcome:
    (record: ApplicationRecord, queues: [QueuePlan], clients: [ClientDescription])
  {
    proxy.record { run in
      var queues = run.topology.queues.map(\.plan)
      if let busiest = run.topology.queues.max(by: { $0.confirmed < $1.confirmed }),
        busiest.confirmed >= plan.criteria.minimumConfirmed,
        busiest.plan.requirements.concern(.atLeastOnce)
      {
        queues[Int(busiest.plan.id.rawValue)].requirements.set(.atLeastOnce, isRequired: true)
      }
      return (run.record, queues, run.clientDescriptions)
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
