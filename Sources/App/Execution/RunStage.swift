import Capabilities
import Clients
import Environment
import Features
import Harness
import Hosts
import Judging
import NIOCore
import Operations
import Program
import Running
import Sessions
import Store
import SystemControl
import Systems
import Workloads

/// One run of a comparison: a plan and where its files go.
struct RunStage: Sendable {
  var plan: TestPlan
  var directory: RunDirectory
  var machine: LocalHost
  var client = ClientKind.stoat
  var surroundings: Surroundings
  var monitor = HostMonitor([])
  /// What is to be said of the system besides what it says itself.
  var settings: [Setting] = []

  /// Runs the plan on a system that is up, and records.
  func execute(
    on system: any SystemControl.System, loop: any EventLoop,
    watch: @escaping @Sendable (RunSignal) -> Void
  ) async throws -> RecordedStage {
    let clock = MonotonicClock()
    let origin = WallClock.unixNanoseconds()
    var description = await system.describe()
    description.settings += settings + [Setting("client", client.description)]
    if system is any QueueInspection {
      description.settings.append(
        Setting(
          EnvironmentSetting.lookInterval, Readable.setting(RunExecutor.monitorInterval)))
    }
    // Without a management API, the version of an attached cluster is known only now.
    if system.guest != nil, !(system is any QueueInspection),
      let release = BrokerRelease(ofSystem: "\(description.name) \(description.version)")
    {
      let known = SystemCapabilities.attached(nodes: plan.cluster.nodes).confirming(release)
      if let refusal = known.refusals(ofSettingsIn: plan).first { throw CommandFailure(refusal) }
    }
    let sampler = MachineSampler(of: machine)
    let load: RunExecutor.MachineWatch = {
      var sample = sampler.sample()
      sample.hostOutages = monitor.outages(by: clock)
      return sample
    }
    let tracing = (system as? any ReplicaTracing).flatMap { $0.tracesReplicas ? $0 : nil }
    try await tracing?.restartTraces()
    var stage = self
    let (outcome, ending): (RunOutcome, RunRecorder.Ending)
    if plan.application == nil {
      (outcome, ending) = try await runWorkload(
        on: system, &description, loop: loop, start: (clock, origin), machine: load, watch: watch)
    } else {
      let header = HistoryHeader(
        name: plan.name, seed: plan.seed, system: "\(description.name) \(description.version)",
        originUnixNanoseconds: origin, nodes: plan.nodes, queues: [], clients: [])
      (stage.plan, outcome, ending) = try await monitor.guarding {
        try await ApplicationRun(plan: plan.asRequested, directory: directory, header: header)
          .execute(on: system, loop: loop, clock: clock, machine: load, watch: watch)
      }
    }
    description.settings += outcome.effectiveSettings
    description.changes += outcome.changes
    let selfWatch = await sampler.conclude(loopLag: outcome.largestLag, system: system)
    var warnings = outcome.warnings.map { RunWarning(.other, $0) }
    if description.isAttached, description.name != "rabbitmq" {
      let text =
        "the broker is \(description.name), not RabbitMQ: it may ignore queue types and arguments, "
        + "so the results need not describe the queue types that they name"
      warnings.insert(RunWarning(.other, text), at: 0)
    }
    warnings += (ending.trouble.map { [RunWarning(.historyWrite, $0)] } ?? [])
    if let tracing { warnings += await storeTraces(of: tracing) }
    do throws(StoreError) {
      let records = RunRecords(directory: directory)
      try records.write(description, surroundings, watch: selfWatch)
      try records.write(ending.faults)
    } catch {
      warnings.append(RunWarning(.historyWrite, error.description))
    }
    return RecordedStage(
      stage: stage, description: description, watch: selfWatch, warnings: warnings)
  }

  /// A trace that is missing makes its guarantee unknown.
  private func storeTraces(of system: any ReplicaTracing) async -> [RunWarning] {
    var warnings: [RunWarning] = []
    for node in system.nodes {
      do {
        try RunDirectory.makeDirectories(directory.traces)
        let trace = try await system.takeTrace(of: node)
        try directory.write(trace, to: directory.trace(of: node.description))
      } catch {
        warnings.append(RunWarning(.other, "could not store the trace of \(node): \(error)"))
      }
    }
    return warnings
  }

  private func runWorkload(
    on system: any SystemControl.System, _ description: inout SystemDescription,
    loop: any EventLoop,
    start: (clock: MonotonicClock, origin: Int64), machine: @escaping RunExecutor.MachineWatch,
    watch: @escaping @Sendable (RunSignal) -> Void
  ) async throws -> (RunOutcome, RunRecorder.Ending) {
    let (clock, origin) = start
    let queueDefaults = QueueDefaults.suiting(description)
    if let limit = queueDefaults.deliveryLimit {
      description.settings.append(Setting("x-delivery-limit, unless the plan sets one", "\(limit)"))
    }
    let connect = connect(
      to: system, clock: clock, nonce: UInt64(bitPattern: origin) ^ plan.seed,
      queueDefaults: queueDefaults)
    var executor = RunExecutor(
      plan: plan, system: system, clock: clock,
      makePool: { clients, queues, sink in
        ClientHost(
          loop: loop, clock: clock, clients: clients, queues: queues, connect: connect, sink: sink)
      },
      machine: machine, watch: watch)
    executor.afterDrain = ReplicaEvidence(of: system, in: directory)?.collect
    var clients = try plan.requireClients()
    if let release = BrokerRelease(ofSystem: "\(description.name) \(description.version)") {
      executor.witnesses?.omitMirroredLengthLimits()
      // From 4.3 on, a consumer that times out is cancelled and its messages are requeued. On that
      // channel, its acks are then void, and reusing its tag closes the connection with 530.
      let timesOutByCancel = release.has(.consumerTimeoutCancels)
      for index in clients.indices { clients[index].closesChannelWhenCancelled = timesOutByCancel }
    }
    let header = executor.header(
      origin: origin, clients: clients, system: "\(description.name) \(description.version)")
    let recorder = RunRecorder(try HistorySink(path: directory.history, header: header))
    var outcome = RunOutcome.aborted
    do {
      outcome = try await monitor.guarding { [executor, clients] in
        try await executor.run(clients: clients, recorder: recorder)
      }
    } catch is HostFailure {
      // The history so far is checked, and names the host.
    } catch {
      _ = await close(recorder)
      throw error
    }
    if monitor.failure != nil {
      let last = await machine()
      recorder.record(TimedEvent(at: clock.now(), .watched(last)))
    }
    return (outcome, await close(recorder))
  }

  /// Waits for the disk on a thread that may.
  private func close(_ recorder: RunRecorder) async -> RunRecorder.Ending {
    await onOwnThread { recorder.close() }
  }

  private func connect(
    to system: any SystemControl.System, clock: MonotonicClock, nonce: UInt64,
    queueDefaults: QueueDefaults
  ) -> ClientHost.Connect {
    let plan = self.plan
    let (guest, client) = (system.guest, client)
    return { node, name, queue, loop, report in
      let session = client.session(
        loop: loop, endpoint: system.endpoint(of: node), clock: clock,
        settings: SessionSettings(
          name: name, credentials: system.credentials, deadlines: plan.deadlines,
          body: MessageBody(nonce: nonce), queueDefaults: queueDefaults,
          traffic: plan.traffic(of: queue)),
        report: report, locate: { system.endpoint(of: $0) })
      return guest.map { GuestSession(session, as: $0) } ?? session
    }
  }
}

/// The history of a run as a file.
struct HistorySink: EventSink {
  private let writer: HistoryWriter

  init(path: String, header: HistoryHeader) throws(StoreError) {
    writer = try HistoryWriter(path: path, header: header)
  }

  func record(_ event: TimedEvent) { writer.record(event) }

  func close() -> String? {
    do throws(StoreError) {
      try writer.close()
      return nil
    } catch {
      return error.description
    }
  }
}
