import Applications
import CanonicalJSON
import Environment
import Features
import Glibc
import Harness
import Hosts
import Locks
import NIOCore
import Operations
import Program
import RecordingProxy
import Running
import Store
import SystemControl
import Systems

/// Runs a plan whose clients are the user's programs.
///
/// A history begins with its queues and clients, which are known only at the end. The events
/// therefore go to a file with placeholders first.
struct ApplicationRun: Sendable {
  let plan: TestPlan
  let directory: RunDirectory
  /// Without queues and clients.
  let header: HistoryHeader

  private var partialHistory: String { directory.path + "/apps/history.partial" }

  /// Returns the plan with the queues that the programs declared, which it has stored.
  func execute(
    on system: any SystemControl.System, loop: any EventLoop, clock: MonotonicClock,
    machine: @escaping RunExecutor.MachineWatch, watch: @escaping @Sendable (RunSignal) -> Void
  ) async throws -> (plan: TestPlan, outcome: RunOutcome, ending: RunRecorder.Ending) {
    guard let token = (system as? any SupervisedSystem)?.processes.token,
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
      token: token, directory: directory.path + "/apps", loop: loop, clock: clock
    ) { try? publishes.write($0) }
    let recorder = RunRecorder(try HistorySink(path: partialHistory, header: placeholders))
    host.sendEvents(to: recorder.record)
    let outcome: RunOutcome
    do {
      var live = plan
      if try await host.launch() {
        live.queues = host.faultTargets
      } else {
        (live.schedule.steps, live.load, live.loadExtension, live.tail) = ([], .zero, .zero, nil)
      }
      let makePool: RunExecutor.MakePool = { _, _, sink in
        host.sendEvents(to: sink)
        return host
      }
      outcome = try await RunExecutor(
        plan: live, system: system, clock: clock, makePool: makePool, machine: machine, watch: watch
      ).run(clients: [], recorder: recorder)
    } catch {
      await host.stop()
      _ = try? await onOwnThread { try store(host, after: recorder) }
      throw error
    }
    let (stored, ending) = try await onOwnThread { try store(host, after: recorder) }
    return (stored, outcome, ending)
  }

  private var placeholders: HistoryHeader {
    var header = header
    header.queues = (0..<UInt32(ApplicationHost.mostQueues)).map {
      QueueDescription(id: QueueID($0), name: "\($0)", kind: .plain)
    }
    header.clients = (0..<UInt32(ApplicationHost.mostClients)).map {
      ClientDescription(id: ClientID($0), role: .publisher, node: plan.leader, queue: QueueID(0))
    }
    return header
  }

  private func store(_ host: ApplicationHost, after recorder: RunRecorder) throws -> (
    TestPlan, RunRecorder.Ending
  ) {
    let (ending, found) = (recorder.close(), host.outcome)
    var (plan, header) = (plan, header)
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
