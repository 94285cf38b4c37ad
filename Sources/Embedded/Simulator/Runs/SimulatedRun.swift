package import Coverage
import Digests
import Environment
package import Harness
import HistoryFormats
import Locks
package import Operations
package import Running
import Sessions
import SystemControl
import Workloads

/// A run of a plan on a simulated cluster: a function of the plan alone.
///
///     let outcome = try SimulatedRun(plan).run()
///     outcome.history      // for the checkers
///     outcome.violations   // what the nodes did that must never happen, whatever clients see
package struct SimulatedRun {
  private let plan: TestPlan
  private let settings: SimulationSettings
  var probe: ClusterProbe?

  /// A run of `plan`; `settings` are those of its cluster unless others are given.
  package init(_ plan: TestPlan, settings: SimulationSettings? = nil) {
    self.plan = plan
    self.settings = settings ?? SimulationSettings(plan)
  }

  /// What came of a run.
  package struct Outcome: Sendable {
    /// What was recorded, as far as it came.
    package var history: History
    /// What the run itself says; an error if it could not be carried through.
    package var ending: Result<RunOutcome, any Error>
    /// What must never happen and did.
    package var violations: [Violation]
    /// Explains the losses of mirrored queues.
    package var attribution: LossAttribution
    /// The lines that nodes logged, for people.
    package var log: [String] { nodeLog.map { "\($0.at.words) \($0.node) \($0.text)" } }
    package var nodeLog: [NodeLogLine]
    /// The SHA-256 of the history and of every step of every node, in hexadecimal digits; empty
    /// unless the settings ask for it.
    package var digest: String
    /// How many steps the digest covers.
    package var steps: Int
    /// How much virtual time passed.
    package var duration: Duration
    /// What the nodes and the simulator counted.
    var reach = Situations()
    /// Describes a publisher that was blocked without a reason; nil if none was.
    package var blockedPublisher: String?

    /// The situations of the history and of the reach counters. Each call reads the history.
    package var situations: Situations {
      var all = Situations(of: history)
      all.merge(reach)
      return all
    }
  }

  private var polling: PollIntervals {
    var intervals = PollIntervals()
    guard settings.isSparse else { return intervals }
    intervals.answers = .milliseconds(250)
    // Triggers and the checkers of mirrored queues depend on what the monitor sees.
    let hasTrigger = plan.schedule.steps.contains { step in
      if case .on = step.trigger { step.trigger.occasion?.nodeEvent == nil } else { false }
    }
    if !hasTrigger, settings.mirroredQueues.isEmpty { intervals.monitor = .seconds(2) }
    return intervals
  }

  /// Runs it, on the thread that calls.
  package func run() throws -> Outcome {
    let executor = VirtualExecutor()
    let system = SimulatedSystem(settings, on: executor)
    system.cluster.probe = probe
    let memory = MemorySink()
    var runner = RunExecutor(
      plan: plan, system: system, clock: VirtualClock(executor),
      makePool: { [plan] clients, queues, sink in
        VirtualClientPool(
          executor: executor, clients: clients, queues: queues,
          connect: { node, name, queue, report in
            let settings = SessionSettings(
              name: name, credentials: system.credentials, deadlines: plan.deadlines,
              body: MessageBody(nonce: plan.seed), traffic: plan.traffic(of: queue))
            return system.session(to: node, settings: settings, report: report)
          }, sink: sink)
      },
      polling: polling,
      watch: { signal in
        if case .event(let event) = signal, case .phase(let phase) = event.event {
          system.cluster.phase = phase
        }
        guard case .event(let event) = signal, case .fault(let fault) = event.event else { return }
        // A fault may be over before the next sample.
        system.cluster.calm.sample(isCalm: false, at: event.at)
        if fault.name == FaultKind.killForever.rawValue {
          system.cluster.permanentTargets += fault.nodes
        }
      })
    runner.hasOperator = system.hasMirroredQueues
    runner.keepsPlannedTimes = true
    let clients = try plan.requireClients()
    let header = runner.header(origin: 0, clients: clients, system: "simulated 1")
    let recorder = RunRecorder(memory)
    let ending = Result { [runner] in
      try executor.run {
        try await system.start()
        guard system.hasMirroredQueues else {
          return try await runner.run(clients: clients, recorder: recorder)
        }
        return try await withThrowingDiscardingTaskGroup { group in
          group.addTask {
            await system.endSplitBrains {
              runner.changes.add(.operatorStep, "restarted \($0) to end a split brain")
            }
          }
          defer { group.cancelAll() }
          return try await runner.run(clients: clients, recorder: recorder)
        }
      }
    }
    _ = recorder.close()
    let history = History(header: header, events: memory.events)
    let cluster = system.cluster
    defer { cluster.dismantle() }
    probe?(.finished, cluster)
    let attribution = cluster.concludeMirrors(with: history)
    var digest = ""
    if settings.computesDigest {
      digest = SHA256Digest.of(try history.encoded() + cluster.trace.digest.bytes).description
    }
    var outcome = Outcome(
      history: history, ending: ending, violations: cluster.violations, attribution: attribution,
      nodeLog: cluster.log, digest: digest,
      steps: cluster.trace.steps, duration: executor.now - .zero, reach: cluster.situations)
    if case .success = ending, settings.checksInvariants, outcome.violations.isEmpty {
      outcome.blockedPublisher = system.blockedPublisher(in: history, of: plan)
    }
    return outcome
  }
}

/// Keeps a history in memory.
private final class MemorySink: EventSink {
  private let kept = Lock<[TimedEvent]>([])
  var events: [TimedEvent] { kept.withLock { $0 } }
  func record(_ event: TimedEvent) { kept.withLock { $0.append(event) } }
  func close() -> String? { nil }
}
