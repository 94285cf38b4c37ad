package import Program
import Locks

/// Takes a chosen night from its plan to its published summary. The caller holds the store's lock.
package final class NightDriver: Sendable {
  /// How a night ended. After an error it has both if the summary could still be written.
  package struct Ending: Sendable {
    package var summary: NightSummary?
    package var failure: CommandFailure?
    /// Whether `stop` cut the night short.
    package var isInterrupted = false
  }

  private struct State: Sendable {
    var isStopped = false
    var isPlanStored = false
  }

  private let choice: NightChoice
  private let store: NightStore
  private let runner: NightRunner
  private let exploration: NightExploration?
  private let rehearsals: [NightRehearsal]
  private let observe: @Sendable (NightRunner.Event) -> Void
  private let state = Lock(State())

  /// `cells` includes the canary.
  package init(
    _ choice: NightChoice, in store: NightStore, cells: [RunnableCell], jobs: Int,
    exploration: NightExploration? = nil, rehearsals: [NightRehearsal] = [],
    observe: @escaping @Sendable (NightRunner.Event) -> Void
  ) {
    self.choice = choice
    self.store = store
    self.exploration = exploration
    self.rehearsals = rehearsals
    self.observe = observe
    runner = NightRunner(
      store: store, night: choice.id, cells: cells, jobs: jobs, shard: choice.shard,
      observe: observe)
  }

  /// Returns the plan for other processes to run, after healing the nights that were killed here.
  package func handOver() async throws -> NightPlan {
    if choice.resumed?.status.phase == .running { await close(choice.id) }
    return try await plan()
  }

  /// Runs the night and publishes it, however it ends. Throws if it cannot start.
  package func run() async throws -> Ending {
    try await begin()
    var ending = Ending()
    var hasEnded = false
    do {
      try await exploration?.run(choice.id, in: store)
      for rehearsal in rehearsals { try await rehearsal.run(choice.id, in: store) }
      hasEnded = try await runner.run().phase == .ended
    } catch {
      let failure = CommandFailure(error)
      ending.failure = failure
      recordInterruption(by: failure)
    }
    ending.isInterrupted = !hasEnded && state.withLock { $0.isStopped }
    do {
      ending.summary = try NightPublisher.publish(choice.id, in: store)
    } catch {
      var failure = CommandFailure(error)
      failure.message =
        "cannot write the summary of night \(choice.id): \(failure.message); its finished runs "
        + "are intact, and stoat nightly --rebuild writes the summary"
      if ending.failure != nil { observe(.warning(failure.message)) }
      ending.failure = ending.failure ?? failure
    }
    return ending
  }

  /// Stops all clusters, so that `run` returns.
  package func stop() async {
    exploration?.cancel()
    for rehearsal in rehearsals {
      for left in await rehearsal.cancel() { observe(.warning("not cleaned up: \(left)")) }
    }
    let isPlanStored = state.withLock { state -> Bool in
      state.isStopped = true
      return state.isPlanStored
    }
    guard isPlanStored else { return }
    for left in await runner.stop() { observe(.warning("not cleaned up: \(left)")) }
  }

  /// Publishes before the first run, so that `latest` never shows an earlier night's result for a
  /// night that is killed.
  private func begin() async throws {
    let planned = try await plan()
    try store.save(planned)
    var status = NightStatus()
    status.elapsed = choice.resumed?.status.elapsed ?? .zero
    status.updated = choice.now
    status.shard = choice.shard
    try store.save(status, of: choice.id)
    _ = try NightPublisher.publish(choice.id, in: store)
    let isStopped = state.withLock { state -> Bool in
      state.isPlanStored = true
      return state.isStopped
    }
    if isStopped { await stop() }
  }

  private func plan() async throws -> NightPlan {
    for night in choice.abandoned { await close(night) }
    return try choice.plan(after: NightPublisher.history(of: store))
  }

  /// Heals a killed night and publishes it as incomplete. Its damage does not stop this night.
  private func close(_ night: NightID) async {
    observe(.warning("night \(night) was killed; cleaning up after it"))
    do {
      for left in try await NightRecovery.recover(night, in: store) {
        observe(.warning("not cleaned up: \(left); run stoat heal on the store"))
      }
      _ = try NightPublisher.publish(night, in: store)
    } catch {
      observe(.warning("cannot close night \(night): \(CommandFailure(error).message)"))
    }
  }

  private func recordInterruption(by failure: CommandFailure) {
    guard var status = store.readableStatus(of: choice.id), status.phase == .running else { return }
    status.phase = .interrupted
    status.reason = failure.message.replacing(store.path + "/", with: "")
    status.remaining = nil
    // A night that stays `running` is also reported as incomplete, and resumed.
    try? store.save(status, of: choice.id)
  }
}
