import Applications
import CanonicalJSON
import Environment
import Features
import Glibc
package import Harness
import Hosts
import Locks
package import NIOCore
import Operations
import Program
package import RecordingProxy
package import Running
package import Store
package import SystemControl
import Systems

/// Runs a plan whose clients are the user's programs.
///
/// A history begins with its queues and clients, which are known only at the end. The events
/// therefore go to a file with placeholders first.
package struct ApplicationRun: Sendable {
  /// What a rehearsal does in place of the plan's load and schedule.
  package struct Migration: Sendable {
    let setup: MigrationSetup
    /// The mark of the programs' processes.
    let token: String
    let script: @Sendable (ApplicationHost, ScriptedFaults) async throws -> Void

    package init(
      _ setup: MigrationSetup, token: String,
      script: @escaping @Sendable (ApplicationHost, ScriptedFaults) async throws -> Void
    ) {
      self.setup = setup
      self.token = token
      self.script = script
    }
  }

  let plan: TestPlan
  let directory: RunDirectory
  /// Without queues and clients.
  let header: HistoryHeader
  var migration: Migration?

  private var partialHistory: String { directory.path + "/apps/history.partial" }

  /// Records one run of a rehearsal. `plan` describes one cluster, and `system` may have two.
  package static func record(
    _ migration: Migration, of plan: TestPlan, on system: any SystemControl.System,
    in directory: RunDirectory, loop: any EventLoop
  ) async throws {
    let description = await system.describe()
    let header = HistoryHeader(
      name: plan.name, seed: plan.seed, system: "\(description.name) \(description.version)",
      originUnixNanoseconds: WallClock.unixNanoseconds(), nodes: system.nodes, queues: [],
      clients: [])
    let sampler = MachineSampler(of: LocalHost())
    let (_, outcome, _) = try await ApplicationRun(
      plan: plan, directory: directory, header: header, migration: migration
    ).execute(
      on: system, loop: loop, clock: MonotonicClock(), machine: { sampler.sample() },
      watch: { _ in })
    let watch = await sampler.conclude(loopLag: outcome.largestLag, system: system)
    try await onOwnThread {
      let surroundings = Surroundings(of: LocalHost(), directory: directory.path)
      try RunRecords(directory: directory).write(description, surroundings, watch: watch)
    }
  }

  /// Returns the plan with the queues that the programs declared, which it has stored.
  func execute(
    on system: any SystemControl.System, loop: any EventLoop, clock: MonotonicClock,
    machine: @escaping RunExecutor.MachineWatch, watch: @escaping @Sendable (RunSignal) -> Void
  ) async throws -> (plan: TestPlan, outcome: RunOutcome, ending: RunRecorder.Ending) {
    guard let token = migration?.token ?? (system as? any SupervisedSystem)?.processes.token,
      let application = plan.application, let importing = system as? any DefinitionsImport
    else {
      throw SystemFailure(.unavailable, "an application needs nodes that Stoat starts")
    }
    try Paths.makeDirectory(directory.path + "/apps")
    try await system.prepare(plan.queues)
    let publishes = try OpenFile.creating("\(directory.path)/\(PublishFacts.path)")
    // A message whose entry is missing has an unknown outcome.
    let host = ApplicationHost(
      application, of: plan, on: importing, release: BrokerRelease(ofSystem: header.system),
      token: token, directory: directory.path + "/apps", loop: loop, clock: clock,
      migration: migration?.setup
    ) { try? publishes.write($0) }
    let recorder = RunRecorder(
      try HistorySink(path: partialHistory, header: placeholders(for: host)))
    host.sendEvents(to: recorder.record)
    let scripted = Lock<ScriptedFaults?>(nil)
    let outcome: RunOutcome
    do {
      var live = plan
      live.cluster.nodes = system.nodes.count
      let isTestable = try await host.launch()
      if isTestable {
        if migration == nil { live.queues = host.faultTargets }
      } else {
        (live.schedule.steps, live.load, live.loadExtension, live.tail) = ([], .zero, .zero, nil)
      }
      let makePool: RunExecutor.MakePool = { _, _, sink in
        host.sendEvents(to: sink)
        return host
      }
      var executor = RunExecutor(
        plan: live, system: system, clock: clock, makePool: makePool, machine: machine, watch: watch
      )
      if migration == nil {
        executor.afterDrain = ReplicaEvidence(of: system, in: directory)?.collect
      }
      if let migration, isTestable {
        executor.script = { faults in
          scripted.withLock { $0 = faults }
          try await migration.script(host, faults)
        }
      }
      outcome = try await executor.run(clients: [], recorder: recorder)
    } catch {
      host.note { record, _ in
        record.interrupt(
          by: CommandFailure(error).message,
          isRejection: (error as? SystemFailure)?.kind == .rejected)
      }
      await host.stop()
      let steps = scripted.withLock { $0?.steps }
      _ = try? await onOwnThread { try store(host, steps: steps, after: recorder) }
      throw error
    }
    let steps = scripted.withLock { $0?.steps }
    let (stored, ending) = try await onOwnThread { try store(host, steps: steps, after: recorder) }
    return (stored, outcome, ending)
  }

  private func placeholders(for host: ApplicationHost) -> HistoryHeader {
    var header = header
    header.queues = (0..<UInt32(host.maxQueues)).map {
      QueueDescription(id: QueueID($0), name: "\($0)", kind: .plain)
    }
    header.clients = (0..<UInt32(host.maxClients)).map {
      ClientDescription(id: ClientID($0), role: .publisher, node: plan.leader, queue: QueueID(0))
    }
    return header
  }

  /// `steps` are the faults of a rehearsal, which replace the schedule.
  private func store(_ host: ApplicationHost, steps: [FaultStep]?, after recorder: RunRecorder)
    throws -> (
      TestPlan, RunRecorder.Ending
    )
  {
    let (ending, found) = (recorder.close(), host.outcome)
    var (plan, header) = (plan, header)
    if let steps { plan.schedule.steps = steps }
    if !found.queues.isEmpty { plan.queues = found.queues }
    (header.queues, header.clients) = (plan.queueDescriptions, found.clients)
    try directory.write(
      found.record.json.bytes(pretty: true), to: "\(directory.path)/\(ApplicationRecord.path)")
    try directory.write(Array(plan.canonicalText.utf8), to: directory.plan)
    let writer = try HistoryWriter(path: directory.history, header: header)
    _ = try HistoryFile.open(partialHistory).forEach(writer.record)
    try writer.close()
    unlink(partialHistory)
    return (plan, ending)
  }
}
