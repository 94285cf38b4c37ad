import Environment
package import Harness
package import Operations
import Locks
import SystemControl

/// Watches a history as it is recorded and wakes the steps of a schedule that wait for something
/// to happen in it.
package final class Triggers: Sendable {
  private struct State {
    var matcher: TriggerMatcher
    var wakers: [FaultID: AsyncStream<Void>.Continuation] = [:]
  }
  private let state: Lock<State>
  private let streams: [FaultID: AsyncStream<Void>]
  /// Whether any step waits for a trigger; if not, there is no need to observe anything.
  package let isNeeded: Bool

  /// The triggers of a schedule for these queues.
  package init(_ schedule: FaultSchedule, queues: [QueueDescription]) {
    let matcher = TriggerMatcher(schedule, queues: queues)
    var streams: [FaultID: AsyncStream<Void>] = [:]
    var state = State(matcher: matcher)
    for step in matcher.steps {
      (streams[step], state.wakers[step]) = AsyncStream.makeStream(of: Void.self)
    }
    isNeeded = !matcher.steps.isEmpty
    self.streams = streams
    self.state = Lock(state)
  }

  /// Takes the next event of the history.
  package func observe(_ event: Event) {
    if isNeeded { wake { $0.observe(event) } }
  }

  /// Takes an operation that a node has begun, which histories do not record.
  func observe(_ operation: BrokerOperation, on node: NodeID) {
    wake { $0.wake(on: [.operation(operation)], node: node) }
  }

  private func wake(_ steps: (inout TriggerMatcher) -> [FaultID]) {
    let woken = state.withLock { state in
      steps(&state.matcher).compactMap { state.wakers.removeValue(forKey: $0) }
    }
    for waker in woken { waker.finish() }
  }

  /// Lets the trigger of a step count from now on.
  func arm(_ step: FaultID) { state.withLock { $0.matcher.arm(step) } }

  /// Notes that a step no longer waits.
  func abandon(_ step: FaultID) { state.withLock { $0.matcher.abandon(step) } }

  /// Whether an armed step waits for the milestone that events of this kind record.
  func isAwaited(_ kind: BrokerEventKind) -> Bool { state.withLock { $0.matcher.isAwaited(kind) } }

  /// The node whose milestone woke a step; nil if none did.
  func triggeringNode(of step: FaultID) -> NodeID? {
    state.withLock { $0.matcher.triggeringNodes[step] }
  }

  /// Waits for the trigger of a step; false if it does not come in time.
  func wait(for step: FaultID, until timeout: @escaping @Sendable () async throws -> Void) async
    -> Bool
  {
    guard let stream = streams[step] else { return false }
    return await withTaskGroup(of: Bool.self) { group in
      group.addTask {
        for await _ in stream {}
        return !Task.isCancelled
      }
      group.addTask {
        try? await timeout()
        return false
      }
      defer { group.cancelAll() }
      return await group.next() ?? false
    }
  }
}
