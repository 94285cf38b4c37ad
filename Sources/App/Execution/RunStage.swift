import RunFiles
import Clients
import Environment
import Harness
import Hosts
import Judging
import NIOCore
import Operations
import Running
import Sessions
import Store
import Systems
import Workloads

/// One run of a comparison: a plan and where its files go.
struct RunStage: Sendable {
  var plan: TestPlan
  var directory: RunDirectory
  var machine: LocalHost
  var client = ClientKind.stoat
  var surroundings: Surroundings
  /// What is to be said of the system besides what it says itself.
  var settings: [Setting] = []

  /// Runs the plan on a system that is up, and records.
  func execute(
    on system: any Harness.System, loop: any EventLoop,
    watch: @escaping @Sendable (RunSignal) -> Void
  ) async throws -> FinishedStage {
    let clock = MonotonicClock()
    let origin = WallClock.unixNanoseconds()
    var description = await system.describe()
    description.settings += settings + [Setting("client", client.description)]
    if system is any QueueInspection {
      description.settings.append(
        Setting(
          EnvironmentSetting.lookInterval, Readable.setting(RunExecutor.monitorInterval)))
    }
    // Only now is the version of an attached cluster known.
    if description.name == "rabbitmq" {
      try plan.checkDeliveryLimits(onRabbitMQ: description.version)
    }
    let machine = machine
    let figures = machine.figures()
    let load: RunExecutor.MachineWatch = {
      SelfWatch.machine(since: figures, now: machine.figures())
    }
    var stage = self
    let (outcome, ending): (RunOutcome, RunRecorder.Ending)
    if plan.application == nil {
      (outcome, ending) = try await runWorkload(
        on: system, &description, loop: loop, start: (clock, origin), machine: load, watch: watch)
    } else {
      let header = HistoryHeader(
        name: plan.name, seed: plan.seed, system: "\(description.name) \(description.version)",
        originUnixNanoseconds: origin, nodes: plan.nodes, queues: [], clients: [])
      (stage.plan, outcome, ending) = try await ApplicationRun(
        plan: plan.asRequested, directory: directory, header: header
      )
      .execute(on: system, loop: loop, clock: clock, machine: load, watch: watch)
    }
    description.settings += outcome.effectiveSettings
    description.changes += outcome.changes
    let watch = await SelfWatch(
      loopLag: outcome.largestLag, system: system, before: figures, after: machine.figures())
    var warnings = outcome.warnings.map { RunWarning(.other, $0) }
    warnings += (ending.trouble.map { [RunWarning(.historyWrite, $0)] } ?? [])
    do throws(StoreError) {
      let records = RunRecords(directory: directory)
      try records.write(description, surroundings, watch: watch)
      try records.write(ending.faults)
    } catch {
      warnings.append(RunWarning(.historyWrite, error.description))
    }
    return FinishedStage(stage: stage, description: description, watch: watch, warnings: warnings)
  }

  private func runWorkload(
    on system: any Harness.System, _ description: inout SystemDescription, loop: any EventLoop,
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
    var clients = try plan.requireClients()
    if let version = RequeuePolicy.rabbitMQVersion(of: "\(description.name) \(description.version)")
    {
      executor.witnesses?.omitMirroredLengthLimits()
      // From 4.3 on, a consumer that times out is cancelled and its messages are requeued. On that
      // channel, its acks are then void, and reusing its tag closes the connection with 530.
      let timesOutByCancel = (version.major, version.minor ?? 0) >= (4, 3)
      for index in clients.indices { clients[index].closesChannelWhenCancelled = timesOutByCancel }
    }
    let header = executor.header(
      origin: origin, clients: clients, system: "\(description.name) \(description.version)")
    let recorder = RunRecorder(try HistorySink(path: directory.history, header: header))
    let outcome: RunOutcome
    do {
      outcome = try await executor.run(clients: clients, recorder: recorder)
    } catch {
      _ = await close(recorder)
      throw error
    }
    return (outcome, await close(recorder))
  }

  /// Waits for the disk on a thread that may.
  private func close(_ recorder: RunRecorder) async -> RunRecorder.Ending {
    await onOwnThread { recorder.close() }
  }

  private func connect(
    to system: any Harness.System, clock: MonotonicClock, nonce: UInt64,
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

/// A run that came to its end, before its history was checked.
struct FinishedStage: Sendable {
  var stage: RunStage
  var description: SystemDescription
  var watch: SelfWatch
  var warnings: [RunWarning]

  /// Checks the history. Without a `duration`, the result has that of the history.
  func result(duration: Duration?, reproduce: String) throws -> RunResult {
    let (directory, plan) = (stage.directory, stage.plan)
    let check = HistoryCheck(
      path: directory.path, reader: try HistoryFile.open(directory.history), plan: plan)
    let settings =
      (description.settings + watch.settings)
      .map { EnvironmentSetting($0.name, $0.value) } + stage.surroundings.settings
    var result = RunResult(
      try check.judged(), in: directory.path, environment: settings, reproduce: reproduce)
    result.identity.systemName = description.name
    result.identity.systemVersion = description.version
    if let duration { result.identity.duration = duration }
    result.warnings += warnings
    result.recordedChanges = changes
    do throws(StoreError) {
      try RunRecords(directory: directory).append(result.judgement.traffic)
    } catch {
      result.warnings.append(RunWarning(.historyWrite, error.description))
    }
    return result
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
