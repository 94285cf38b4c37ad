package import Environment
package import Harness
package import Operations

/// All clients of a run: the interpreter and its sessions, wherever they live.
///
/// One pool serves one run: queues are declared, the run enters `setup`, the pool is started,
/// phases follow, and it is stopped. Every event of the history goes to the sink that the pool was
/// made with, one at a time and in order; some may still come after `stop`, while sessions close.
package protocol ClientPool: Sendable {
  /// Declares queues through one session to the node that is to lead them, in order; throws
  /// `SystemFailure` if that takes longer than `timeout`.
  func declare(
    _ queues: [QueuePlan], on node: NodeID, within timeout: Duration
  ) async throws
  /// Asks what the broker at `node` counts in these queues, through a session of its own; nil for
  /// one of which it did not say so within `timeout`.
  func count(
    _ queues: [QueueDescription], on node: NodeID, within timeout: Duration
  ) async throws -> [PassiveQueueCount?]
  /// Opens all sessions and begins to watch how late the pool itself is.
  func start() async throws
  /// Enters a phase.
  func enter(_ phase: Phase) async throws
  /// Puts an event of the nemesis or of the system into the history.
  func observe(_ event: Event)
  /// Lets each consumer of these queues ask on its own channel what its queue holds; `snapshot`
  /// tells what came.
  func flush(_ queues: [QueueID]) async throws
  /// Closes all sessions; their last events are still recorded.
  func stop() async throws
  /// What the clients are at.
  func snapshot() async throws -> Snapshot
}

/// Clients beside which an operator can use AMQP.
package protocol OperatedClientPool: ClientPool {
  /// Carries out one command through a session of its own. It fails as not written if no session
  /// opens within `timeout`.
  func perform(
    _ command: SessionCommand, on node: NodeID, within timeout: Duration
  ) async throws -> SessionOutcome
}

/// Carries out one command on the first channel that opens.
package struct SingleCommand: Sendable {
  private var command: SessionCommand?
  package private(set) var outcome: SessionOutcome?

  package init(_ command: SessionCommand) { self.command = command }

  /// The outcome if the time is up now.
  package var outcomeAtDeadline: SessionOutcome {
    outcome ?? (command == nil ? .indefinite(.timeout, "") : .failed(.notWritten))
  }

  /// Takes what the session reported, and returns what to submit.
  package mutating func receive(_ event: SessionEvent) -> SessionCommand? {
    if case .completed(_, let result) = event, outcome == nil { outcome = result }
    if case .opened = event { return command.take() }
    return nil
  }
}

/// Clients whose thread timestamps and records an event after `observe` has returned.
package protocol QueuedClientPool: ClientPool {
  /// Returns once every event that was observed so far is in the history.
  func awaitRecording() async
}

/// Clients that declare their own queues and recover by their own rules.
package protocol ApplicationPool: ClientPool {
  /// The queues that they have declared so far, by id.
  var queues: [QueuePlan] { get }
  /// Those that still exist, the busiest first: faults aim at its leader.
  var faultTargets: [QueuePlan] { get }
  /// A program that has not recovered from a failure; nil if all have.
  var pendingRecovery: String? { get }
  /// Whether a program needs a protocol or a feature that the run lacks.
  var lacksFeature: Bool { get }
}

/// What a run is at, for progress lines and for waiting.
package struct Snapshot: Hashable, Sendable {
  /// When it was taken.
  package var now: Instant
  /// The phase.
  package var phase: Phase
  /// Counters by queue.
  package var progress: Progress
  /// What the clients have of each queue, by its number.
  package var holdings: [ClientHoldings]
  /// Publishes without an answer.
  package var unansweredPublishes: Int
  /// Whether an open session has a publish that the broker has neither acked nor nacked.
  package var awaitsConfirms = false
  /// Clients without an open session.
  package var withoutSession: [ClientDescription]
  /// Why the broker refuses a client for certain; nil if it refuses none.
  package var refusal: String?
  /// By how much the pool was late at worst.
  package var largestLag: Duration
  /// How many churned queues the audit after the drain has not finished.
  package var unauditedQueues = 0
  /// How many drop witnesses have yet to subscribe or, after the drain, to empty their queues.
  package var busyWitnesses = 0

  /// What the clients of `interpreter` are at.
  package init(_ interpreter: Interpreter, now: Instant, largestLag: Duration) {
    self.now = now
    self.largestLag = largestLag
    phase = interpreter.phase
    progress = interpreter.progress
    holdings = interpreter.holdings
    unansweredPublishes = interpreter.unansweredPublishes
    awaitsConfirms = interpreter.awaitsConfirms
    withoutSession = interpreter.clientsWithoutSession
    refusal = interpreter.refusal
  }
  /// What an application is at, with all its queues counted as one.
  package init(phase: Phase, published: Int, confirmed: Int, delivered: Int, now: Instant) {
    (self.now, self.phase, progress) = (now, phase, Progress(queues: 1))
    progress.queues[0] = Progress.Queue(
      invoked: published, confirmed: confirmed, delivered: delivered)
    (holdings, unansweredPublishes, withoutSession, largestLag) = ([], 0, [], .zero)
  }
}

extension ClientDescription {
  /// What its sessions are called in the broker's lists: `publisher-3`.
  package var sessionName: String { "\(role.rawValue)-\(id)" }
}
