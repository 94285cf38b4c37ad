import SystemControl
import Environment
import Harness
import Locks
import Operations

/// The `ScheduleState` that the tasks of a run share, and on which they wait for each other.
final class FaultState: Sendable {
  private enum Condition {
    case resolved(FaultID)
    case acted(FaultID)
    case timed(FaultID)
    /// No other task is setting clocks. Meeting it makes the waiter the one that is.
    case clocksFree

    /// Waiters that one change releases resume in this order, which simulated runs depend on.
    var rank: Int {
      switch self {
      case .resolved: 0
      case .acted, .timed: 1
      case .clocksFree: 2
      }
    }
  }

  private struct Waiter {
    let number: Int
    let condition: Condition
    let continuation: CheckedContinuation<Bool, Never>
  }

  private struct Shared {
    var schedule: ScheduleState
    var isSettingClocks = false
    var waiters: [Waiter] = []
    var lastNumber = 0

    mutating func meet(_ condition: Condition) -> Bool {
      switch condition {
      case .resolved(let id): return schedule[id]?.targets != nil
      case .acted(let id): return schedule[id]?.hasActed == true
      case .timed(let id): return schedule[id]?.lateness != nil
      case .clocksFree:
        if isSettingClocks { return false }
        isSettingClocks = true
        return true
      }
    }

    mutating func releaseWaiters() -> [Waiter] {
      var released: [Waiter] = []
      for waiter in exchange(&waiters, with: []) {
        if meet(waiter.condition) { released.append(waiter) } else { waiters.append(waiter) }
      }
      return released.sorted { $0.condition.rank < $1.condition.rank }
    }
  }

  private let shared: Lock<Shared>

  init(_ schedule: FaultSchedule) { shared = Lock(Shared(schedule: ScheduleState(schedule))) }

  /// The state at this moment.
  var current: ScheduleState { shared.withLock { $0.schedule } }

  /// Applies transitions atomically, and resumes the tasks that waited for them.
  @discardableResult
  func update<Value: Sendable, Failure>(_ change: (inout ScheduleState) throws(Failure) -> Value)
    throws(Failure) -> Value
  {
    let (result, released) = shared.withLock { shared in
      let result = Result { () throws(Failure) in try change(&shared.schedule) }
      return (result, shared.releaseWaiters())
    }
    for waiter in released { waiter.continuation.resume(returning: true) }
    return try result.get()
  }

  /// Waits for a step's target; empty if the task is cancelled first. Every step resolves at the
  /// latest when its trigger's bound has passed.
  func targets(of step: FaultID, onceActed: Bool = false) async -> [NodeID] {
    guard await wait(until: onceActed ? .acted(step) : .resolved(step)) else { return [] }
    return current[step]?.nodes ?? []
  }

  func waitUntilActed(_ step: FaultID) async { _ = await wait(until: .acted(step)) }

  /// Waits until these steps have taken effect, and returns the lateness of the latest.
  func lateness(of steps: [FaultID]) async -> Duration {
    for step in steps where current[step]?.lateness == nil { _ = await wait(until: .timed(step)) }
    return steps.compactMap { current[$0]?.lateness }.max() ?? .zero
  }

  /// Sleeps until a planned instant, which late steps postpone.
  func sleep(untilPlanned instant: Instant, on clock: any RunClock) async throws {
    repeat {
      try await clock.sleep(until: instant + current.lateness)
    } while clock.now() < instant + current.lateness
  }

  /// Runs `body` while no other task sets clocks.
  func settingClocks(_ body: () async throws(SystemFailure) -> Void) async throws(SystemFailure) {
    guard await wait(until: .clocksFree) else {
      throw SystemFailure(.failed, "the run was cancelled")
    }
    defer {
      shared.withLock { $0.isSettingClocks = false }
      update { _ in }
    }
    try await body()
  }

  /// False if the task is cancelled first.
  private func wait(until condition: Condition) async -> Bool {
    let number = shared.withLock { shared in
      shared.lastNumber += 1
      return shared.lastNumber
    }
    return await withTaskCancellationHandler {
      await withCheckedContinuation { continuation in
        let answer = shared.withLock { shared -> Bool? in
          if shared.meet(condition) { return true }
          // The handler below has run already for a task that was cancelled before this.
          if Task.isCancelled { return false }
          shared.waiters.append(
            Waiter(number: number, condition: condition, continuation: continuation))
          return nil
        }
        if let answer { continuation.resume(returning: answer) }
      }
    } onCancel: {
      let waiter = shared.withLock { shared -> Waiter? in
        guard let index = shared.waiters.firstIndex(where: { $0.number == number }) else {
          return nil
        }
        return shared.waiters.remove(at: index)
      }
      waiter?.continuation.resume(returning: false)
    }
  }
}
