import Evidence
import Execution
import Planning
import Program
import Environment
import Harness
import Hosts
import Judging
import Locks

/// The runs of one process, from the start or resumption of a night to its final status.
final class NightSession: Sendable {
  /// What became of the attempts at a run.
  private enum Ending {
    case done
    /// Other seeds of its cell would fail too.
    case fatal
    case missingHost
  }

  private static let mostRetries = 2
  private static let statusInterval = Duration.seconds(3)
  private static let idleInterval = Duration.milliseconds(200)

  private let directory: String
  private let runs: NightDirectories
  private let cells: [CellID: RunnableCell]
  private let machine: NightMachine
  private let origin: Duration
  private let pool: RunPool
  private let observe: @Sendable (NightRunner.Event) -> Void
  private let ledger: Lock<NightLedger>

  init(
    _ night: Night, in store: NightStore, cells: [CellID: RunnableCell], jobs: Int, shard: Shard?,
    machine: NightMachine, observe: @escaping @Sendable (NightRunner.Event) -> Void
  ) {
    let path = store.runsDirectory(of: night.plan.id)
    let profiles = CellProfiles(Array(cells.values), runs: night.plan.runs)
    // A run that cannot have its own files reports that.
    try? RunPool.ensureDescriptors(for: profiles.plans, concurrentRuns: jobs)
    directory = store.directory(of: night.plan.id)
    runs = NightDirectories(path: path)
    self.cells = cells
    self.machine = machine
    self.observe = observe
    origin = machine.now()
    pool = RunPool(size: jobs, runsDirectory: path, reuse: .whileHealthy, holdsHosts: true) {
      if case .warning(let text) = $0 { observe(.warning(text)) }
    }
    let state = NightLedger(
      night, in: store, cells: cells.values.map(\.cell), profiles: profiles, workers: jobs,
      shard: shard)
    ledger = Lock(state)
  }

  private var now: Duration { machine.now() - origin }
  private var unixSeconds: Int { Int(WallClock.unixNanoseconds() / 1_000_000_000) }
  private var isInterrupted: Bool { Task.isCancelled || pool.isStopped }
  private var isHalted: Bool { ledger.withLock { $0.haltReason != nil } }

  func run() async throws -> NightStatus {
    DiskSpace.reserve(in: directory)
    tick()
    await withTaskGroup(of: Void.self) { group in
      group.addTask {
        while (try? await Task.sleep(for: Self.statusInterval)) != nil { self.tick() }
      }
      group.addTask { await self.waitUntilHalted() }
      group.addTask { await self.makeRuns() }
      _ = await group.next()
      // On a full disk, a broker blocks its clients, and the run would last until its deadlines.
      if isHalted { warn(left: await pool.stop()) }
      // Without cancellation, so would a run whose nodes were stopped.
      group.cancelAll()
    }
    let wasInterrupted = isInterrupted
    warn(left: await pool.stop())
    if wasInterrupted {
      halt(because: NightLedger.interruption)
    } else {
      // Clusters on which no run finished are not part of the night.
      let names = ledger.withLock { $0.records.values.directoryNames }
      warn(left: await runs.sweep(keeping: names))
    }
    return try close()
  }

  /// Stops all clusters and stores the status. Returns what could not be stopped or stored.
  func stop() async -> [String] {
    halt(because: NightLedger.interruption)
    var left = await pool.stop()
    do {
      _ = try close()
    } catch {
      left.append(CommandFailure(error).message)
    }
    return left
  }

  // MARK: - Runs

  private func waitUntilHalted() async {
    while !isHalted {
      guard (try? await Task.sleep(for: Self.idleInterval)) != nil else { return }
    }
  }

  private func makeRuns() async {
    await pool.run { worker -> (@Sendable () async -> Void)? in
      let (time, index) = (now, worker.index)
      guard !isInterrupted, let run = ledger.withLock({ $0.assign(to: index, at: time) }) else {
        return nil
      }
      return {
        let ending = await self.make(run, on: worker)
        if ending == .missingHost, await self.postpone(run, on: index) { return }
        let isFatal = ending != .done
        if !self.ledger.withLock({ $0.hasPendingRuns }) { await worker.releaseCluster() }
        let hasCluster = await worker.hasCluster()
        self.ledger.withLock { $0.end(run, on: index, hasCluster: hasCluster, isFatal: isFatal) }
      }
    } finish: {
      tick()
    }
    if let failure = RunPool.halt { halt(because: failure.message) }
  }

  /// The pause is random, so that two nights do not keep taking a part of the same hosts.
  private func postpone(_ run: PlannedRun, on worker: Int) async -> Bool {
    try? await Task.sleep(for: machine.retryPause * Double.random(in: 1...3))
    let time = now
    return ledger.withLock { $0.postpone(run, on: worker, at: time) }
  }

  private func mayRetry(_ run: PlannedRun) -> Bool {
    let time = now
    return RunPool.halt == nil
      && ledger.withLock { ledger in
        ledger.retries[run.key, default: 0] < Self.mostRetries
          && (run.purpose == .canary || !ledger.isOverBudget(at: time))
      }
  }

  /// Attempts a run until it has a verdict, has failed, or has to wait for a host.
  private func make(_ run: PlannedRun, on worker: RunWorker) async -> Ending {
    guard let runnable = cells[run.cell] else { preconditionFailure("the runner checks the cells") }
    while !isInterrupted, !isHalted {
      if isDiskLow {
        halt(because: DiskSpace.fullDisk)
        break
      }
      guard let failure = await attempt(run, of: runnable, on: worker) else { return .done }
      let isFull = failure.namesFullDisk || isDiskLow
      if isFull || failure.isDamage { await discardDirectory(of: run) }
      if isFull {
        halt(because: DiskSpace.fullDisk)
        break
      }
      let message = failure.message.replacing(directory + "/", with: "")
      if failure.hostFailure == .beforeRun {
        noteMissingHost(of: run, in: runnable.cell, message)
        return .missingHost
      }
      let isRetried = failure.isTransient && mayRetry(run)
      let record = update(run) { record in
        record.errors.append(message)
        if !isRetried { record.state = .failed }
      }
      guard isRetried else {
        observe(.ended(record, runnable.cell))
        return failure.isFatal ? .fatal : .done
      }
      ledger.withLock { $0.retries[run.key, default: 0] += 1 }
      observe(.retrying(run, runnable.cell, error: message))
      try? await Task.sleep(for: machine.retryPause)
    }
    return .done
  }

  /// The run counts as failed until a later attempt starts. Each cause is recorded once.
  private func noteMissingHost(of run: PlannedRun, in cell: Cell, _ message: String) {
    let isKnown = ledger.withLock { $0.records[run.key]?.errors.contains(message) == true }
    update(run) { record in
      record.state = .failed
      record.errors = record.errors.filter { $0 != message } + [message]
    }
    if !isKnown { observe(.retrying(run, cell, error: message)) }
  }

  /// Nil if the run finished, or was interrupted.
  private func attempt(
    _ run: PlannedRun, of runnable: RunnableCell, on worker: RunWorker
  ) async -> AttemptFailure? {
    let (began, started) = (now, unixSeconds)
    update(run) { ($0.state, $0.started) = (.started, started) }
    await discardDirectory(of: run)
    observe(.started(run, runnable.cell))
    var system: SystemSpec?
    do {
      let job = try runnable.job(run.seed)
      system = job.spec.system
      let judged = try await machine.run(job, worker) { path in
        self.update(run) { $0.directory = path.lastPathName }
      }
      if judged.outcome.verdict != .valid, isDiskLow {
        throw DamagedRun(description: "a run ended with too little space to trust its verdict")
      }
      // What a spoiled run has proved must not be lost in a repetition that may pass.
      if judged.outcome.scope?.isSpoiled == true, mayRetry(run),
        !ledger.withLock({ $0.isFailing(judged, of: run) })
      {
        await discardDirectory(of: run)
        throw HostFailure(.duringRun, judged.outcome.inconclusive ?? "")
      }
      let duration = now - began
      observe(.ended(update(run) { $0.finish(judged, duration: duration) }, runnable.cell))
      return nil
    } catch {
      if isInterrupted { return nil }
      let duration = now - began
      update(run) { $0.duration = duration }
      return AttemptFailure(error, on: system)
    }
  }

  /// The directory goes first: a record that outlives it is repaired on resumption.
  private func discardDirectory(of run: PlannedRun) async {
    guard let name = ledger.withLock({ $0.records[run.key]?.directory }) else { return }
    warn(left: await runs.discard(name))
    update(run) { $0.directory = nil }
  }

  // MARK: - State

  @discardableResult
  private func update(_ run: PlannedRun, _ change: @Sendable (inout RunRecord) -> Void) -> RunRecord
  {
    ledger.withLock { ledger -> RunRecord in
      var record = ledger.records[run.key] ?? RunRecord(run: run, state: .started, started: 0)
      change(&record)
      ledger.save(record)
      return record
    }
  }

  private var isDiskLow: Bool { (machine.freeBytes(directory) ?? Int.max) < DiskSpace.minimum }

  private func halt(because reason: String) { ledger.withLock { $0.halt(because: reason) } }

  private func tick() {
    let (time, seconds) = (now, unixSeconds)
    observe(.progress(ledger.withLock { $0.tick(at: time, unixSeconds: seconds) }))
  }

  private func close() throws -> NightStatus {
    DiskSpace.release(in: directory)
    let (time, seconds) = (now, unixSeconds)
    return try ledger.withLock { try $0.close(at: time, unixSeconds: seconds) }
  }

  private func warn(left: [String]) {
    for text in left { observe(.warning("not cleaned up: \(text)")) }
  }
}
