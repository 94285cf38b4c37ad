import DequeModule
package import Environment
import Glibc
import Locks

/// Runs the jobs of tasks on the one thread that calls `run`, in the order in which they came; time
/// is virtual: when no job is ready, the next timer is due.
///
/// A run is a function of what is run: the same jobs in the same order in every process. What would
/// bring another thread in (`Task {}`, `Task.detached`, an actor with an executor of its own, and
/// whatever these resume) enqueues from there, which traps. Default actors, task groups,
/// `async let`, AsyncStream and Mutex stay on the thread.
///
/// `@unchecked Sendable`: everything is touched by the thread that made it only; `enqueue` checks.
package final class VirtualExecutor: TaskExecutor, @unchecked Sendable {
  /// More jobs than any run needs: beyond them something goes round in circles.
  package static let maximumJobs = 1_000_000_000

  private let owner = pthread_self()
  private var ready: Deque<UnownedJob> = []
  private var timers = VirtualTimers()
  /// What waits for ever, by number, in words.
  private var waits: [UInt64: String] = [:]
  /// Whether the body of `run` has come to its end.
  private var isOver = false
  /// Whether it is to come to its end now.
  private var isStopped = false
  /// The present instant; it moves only when nothing is ready.
  package private(set) var now = Instant.zero
  /// How many jobs have run.
  package private(set) var jobs = 0

  /// An executor at the origin of its time, for this thread.
  package init() {}

  /// Takes a job; traps on any other thread than the executor's own.
  package func enqueue(_ job: consuming ExecutorJob) {
    preconditionOnThread()
    ready.append(UnownedJob(job))
  }

  /// Traps on any other thread than the executor's own.
  func preconditionOnThread() {
    precondition(
      pthread_equal(owner, pthread_self()) != 0,
      "a task or executor entered the simulation from another thread")
  }

  /// Runs `body` to its end, in virtual time, and returns what it returns.
  ///
  /// Throws what it throws, and `VirtualDeadlock` if nothing could ever wake it again; its task is
  /// cancelled then, so that it may end.
  package func run<Value: Sendable>(
    _ body: @escaping @Sendable () async throws -> Value
  ) throws -> Value {
    let outcome = Lock<Result<Value, any Error>?>(nil)
    isOver = false
    let task = Task(executorPreference: self) { @Sendable [self] in
      do {
        let value = try await body()
        outcome.withLock { $0 = .success(value) }
      } catch {
        outcome.withLock { $0 = .failure(error) }
      }
      isOver = true
    }
    var deadlock: VirtualDeadlock?
    while !isOver {
      if isStopped, !task.isCancelled { task.cancel() }
      if turn() { continue }
      precondition(
        deadlock == nil, "a deadlocked simulation did not stop when it was cancelled")
      deadlock = VirtualDeadlock(at: now, waits: waits.sorted { $0.key < $1.key }.map(\.value))
      task.cancel()
    }
    if let deadlock { throw deadlock }
    guard let result = outcome.withLock({ $0 }) else {
      preconditionFailure("the loop ends with a result")
    }
    return try result.get()
  }

  /// Forgets what is to be called at some time: after a run nobody waits for it, and it holds
  /// whatever it would be about.
  func forgetTimers() {
    precondition(isOver, "something may still wait")
    timers = VirtualTimers()
  }

  /// Cancels what runs, for somebody who has seen enough of it.
  package func stop() {
    preconditionOnThread()
    isStopped = true
  }

  /// Does the next thing there is; false if there is none.
  private func turn() -> Bool {
    if let job = ready.popFirst() {
      jobs += 1
      precondition(jobs < Self.maximumJobs, "livelock in the simulation at \(now)")
      job.runSynchronously(on: asUnownedTaskExecutor())
      return true
    }
    guard let timer = timers.next() else { return false }
    now = max(now, timer.at)
    switch timer.wake {
    case .task(let continuation): continuation.resume()
    case .call(let call): call()
    }
    return true
  }

  /// Waits until an instant; throws CancellationError if the task is cancelled first.
  package func sleep(until deadline: Instant) async throws {
    let number = timers.reserve()
    try await withTaskCancellationHandler {
      try await withCheckedThrowingContinuation {
        (continuation: CheckedContinuation<Void, any Error>) in
        if Task.isCancelled { return continuation.resume(throwing: CancellationError()) }
        timers.set(number, .task(continuation), at: max(now, deadline))
      }
    } onCancel: {
      cancel(number)
    }
  }

  /// Waits until the task is cancelled, which throws; a deadlock is told with these words.
  package func waitForever(_ what: String) async throws {
    let number = timers.reserve()
    try await withTaskCancellationHandler {
      try await withCheckedThrowingContinuation {
        (continuation: CheckedContinuation<Void, any Error>) in
        if Task.isCancelled { return continuation.resume(throwing: CancellationError()) }
        timers.set(number, .task(continuation), at: nil)
        waits[number] = what
      }
    } onCancel: {
      cancel(number)
    }
  }

  /// Calls `call` at an instant, on the executor's thread; the number is for `cancel`.
  @discardableResult
  package func schedule(at instant: Instant, _ call: @escaping () -> Void) -> UInt64 {
    let number = timers.reserve()
    timers.set(number, .call(call), at: max(now, instant))
    return number
  }

  /// Forgets a timer; a task that waits for it is thrown a CancellationError.
  package func cancel(_ number: UInt64) {
    if !waits.isEmpty { waits[number] = nil }
    if case .task(let continuation)? = timers.take(number) {
      continuation.resume(throwing: CancellationError())
    }
  }
}

/// Nothing could wake a virtual run any more.
package struct VirtualDeadlock: Error, Hashable, Sendable, CustomStringConvertible {
  /// When.
  package var at: Instant
  /// What was waited for that never comes, in the order in which the waits began.
  package var waits: [String]

  /// For people.
  package var description: String {
    let what = waits.isEmpty ? "an unnamed wait" : waits.joined(separator: ", ")
    return "deadlock at \(at.nanoseconds) ns of virtual time, waiting for: \(what)"
  }
}
