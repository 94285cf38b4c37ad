import Program
import Locks

/// Makes the runs of a stored night that have no finished record. It never prints and never ends
/// the process. The caller holds the store's lock.
package final class NightRunner: Sendable {
  private struct State: Sendable {
    var session: NightSession?
    var isStopped = false
    var warnings: Set<String> = []
  }

  private let store: NightStore
  private let night: NightID
  private let cells: [CellID: RunnableCell]
  private let jobs: Int
  private let shard: Shard?
  private let machine: NightMachine
  private let observe: @Sendable (Event) -> Void
  private let state = Lock(State())

  /// `cells` includes the canary. Up to `jobs` runs take place at the same time.
  package convenience init(
    store: NightStore, night: NightID, cells: [RunnableCell], jobs: Int, shard: Shard?,
    observe: @escaping @Sendable (Event) -> Void
  ) {
    self.init(
      store: store, night: night, cells: cells, jobs: jobs, shard: shard, machine: .local(),
      observe: observe)
  }

  init(
    store: NightStore, night: NightID, cells: [RunnableCell], jobs: Int, shard: Shard?,
    machine: NightMachine, observe: @escaping @Sendable (Event) -> Void
  ) {
    precondition(jobs >= 1, "a night has a worker")
    self.store = store
    self.night = night
    self.cells = Dictionary(cells.map { ($0.cell.id, $0) }, uniquingKeysWith: { first, _ in first })
    self.jobs = jobs
    self.shard = shard
    self.machine = machine
    self.observe = observe
  }

  /// Heals what an earlier process left, runs what is missing and returns the stored status, which
  /// is `interrupted` after `stop` or a full disk. Call it once.
  package func run() async throws -> NightStatus {
    let plan = try store.night(night).plan
    let others = plan.cells.filter { !$0.isOfMatrix }.map(\.id)
    let planned = plan.runs.filter { !others.contains($0.cell) }
    if let stranger = planned.first(where: { cells[$0.cell] == nil }) {
      throw CommandFailure.usage(
        "night \(night) has a run of the cell \(stranger.cell), which the nightly file does not "
          + "have; start another night with --new")
    }
    let left = try await NightRecovery.prepare(night, in: store, cells: cells)
    for text in left { report(.warning("not cleaned up: \(text)")) }
    let stored = try store.night(night)
    let session = NightSession(
      stored, in: store, cells: cells, jobs: jobs, shard: shard, machine: machine,
      observe: { self.report($0) })
    let isStopped = state.withLock { state -> Bool in
      state.session = session
      return state.isStopped
    }
    defer { state.withLock { $0.session = nil } }
    if isStopped { _ = await session.stop() }
    return try await session.run()
  }

  /// Stops all clusters, also in the middle of a run, and leaves a night that has not ended as
  /// `interrupted`. Returns what could not be stopped.
  package func stop() async -> [String] {
    let session = state.withLock { state -> NightSession? in
      state.isStopped = true
      return state.session
    }
    if let session { return await session.stop() }
    do {
      try NightRecovery.markInterrupted(night, in: store)
      return []
    } catch {
      return [CommandFailure(error).message]
    }
  }

  private func report(_ event: Event) {
    if case .warning(let text) = event, !state.withLock({ $0.warnings.insert(text).inserted }) {
      return
    }
    observe(event)
  }
}
