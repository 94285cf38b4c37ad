/// The state of a running night. Each change is stored at once; a write that fails halts the night.
///
/// `now` is the time since this process took the night up.
struct NightLedger: Sendable {

  static let interruption = "its process was stopped"
  static let spentBudget = "the time budget was spent"
  /// A cell is given up after this many failed runs in a row.
  private static let mostFailures = 3
  /// How long a night without a budget waits for a host.
  private static let hostPatience = Duration.seconds(15 * 60)

  private let store: NightStore
  private var plan: NightPlan
  private var status: NightStatus
  private var schedule: NightSchedule
  private let earlier: Duration
  private let labels: [CellID: String]
  /// By key.
  private(set) var records: [String: RunRecord] = [:]
  /// The keys of records that could not be stored.
  private var unsaved: Set<String> = []
  private var estimates: [CellID: Duration]
  /// When each worker began its run.
  private var starts: [Duration]
  private var failures: [CellID: Int] = [:]
  /// Since when the hosts of a cell have been missing.
  private var waiting: [CellID: Duration] = [:]
  /// By key: how often a run was repeated after it had started.
  var retries: [String: Int] = [:]
  /// Why planned runs do not start.
  private var reasons: [String] = []
  private var addsRounds: Bool
  private var nextRound: Int
  private var planned: Int
  private var done: Int
  /// Why the night stops early; nil if it does not.
  private(set) var haltReason: String?

  init(
    _ night: Night, in store: NightStore, cells: [Cell], profiles: CellProfiles, workers: Int,
    shard: Shard?
  ) {
    let plan = night.plan
    let own = plan.runs.filter { shard?.owns($0, in: plan) ?? true }
    let finished = Set(night.records.filter { $0.state == .finished }.map(\.run.key))
    let others = plan.cells.filter { !$0.isOfMatrix }.map(\.id)
    let missing = own.filter { !finished.contains($0.key) && !others.contains($0.cell) }
    self.store = store
    self.plan = plan
    status = NightStatus()
    schedule = NightSchedule(missing, needs: profiles.needs, workers: workers)
    earlier = night.status.elapsed
    labels = Dictionary(cells.map { ($0.id, $0.label) }, uniquingKeysWith: { first, _ in first })
    estimates = profiles.estimates
    starts = Array(repeating: Duration.zero, count: workers)
    addsRounds = plan.isOpenEnded && plan.budget != nil
    nextRound = (plan.runs.map(\.round).max() ?? 0) + 1
    planned = own.count
    done = own.count - missing.count
    status.shard = shard
    for record in night.records { records[record.run.key] = record }
  }

  func isOverBudget(at now: Duration) -> Bool {
    plan.budget.map { earlier + now >= $0 } ?? false
  }

  mutating func halt(because reason: String) { haltReason = haltReason ?? reason }

  private mutating func halt(after error: any Error) {
    let failure = AttemptFailure(error, on: nil)
    let message = failure.message.replacing(store.path + "/", with: "")
    halt(because: failure.namesFullDisk ? DiskSpace.fullDisk : message)
  }

  // MARK: - Runs

  var hasPendingRuns: Bool { addsRounds || !schedule.pending.isEmpty }

  /// Nil if nothing is pending, or other workers are using what the pending runs need.
  mutating func assign(to worker: Int, at now: Duration) -> PlannedRun? {
    if isOverBudget(at: now) {
      addsRounds = false
      if schedule.dropAllButCanary() { note(Self.spentBudget) }
    }
    while haltReason == nil, addsRounds, schedule.wantsRound { addRound() }
    guard haltReason == nil, let run = schedule.start(on: worker) else { return nil }
    starts[worker] = now
    return run
  }

  /// A shard may own nothing of a round, but has a run in as many rounds as there are shards.
  private mutating func addRound() {
    let (shard, before) = (status.shard, plan)
    let known = Set(plan.runs.map(\.key))
    for _ in 0..<(shard?.count ?? 1) {
      let round = NightPlanner.round(nextRound, of: before).filter { !known.contains($0.key) }
      let own = round.filter { shard?.owns($0, in: before) ?? true }
      nextRound += 1
      plan.runs += round
      guard schedule.append(own) else { continue }
      planned += own.count
      do {
        try store.save(plan)
      } catch {
        halt(after: error)
      }
      return
    }
    plan = before
    addsRounds = false
  }

  mutating func save(_ record: RunRecord) {
    records[record.run.key] = record
    do {
      try store.save(record, of: plan.id)
      unsaved.remove(record.run.key)
    } catch {
      unsaved.insert(record.run.key)
      halt(after: error)
    }
  }

  /// Frees the worker, and keeps the run for when its hosts are back. False if the time is up.
  mutating func postpone(_ run: PlannedRun, on worker: Int, at now: Duration) -> Bool {
    let cells = schedule.cells(sharingHostsWith: run)
    for cell in cells { waiting[cell] = waiting[cell] ?? now }
    let waited = now - waiting[run.cell, default: now]
    guard plan.budget != nil || waited < Self.hostPatience else { return false }
    schedule.finish(on: worker, hasCluster: false)
    schedule.postpone(run)
    return true
  }

  /// Whether an outcome of this run would fail the night.
  func isFailing(_ judged: JudgedRun, of run: PlannedRun) -> Bool {
    var record = RunRecord(run: run, state: .started, started: 0)
    record.finish(judged, duration: .zero)
    var tracker = FindingTracker()
    return tracker.add(Night(plan: plan, records: [record])).findings.contains(where: \.failsNight)
  }

  /// Frees the worker. After a fatal error, no other seed of the run's cell starts.
  mutating func end(_ run: PlannedRun, on worker: Int, hasCluster: Bool, isFatal: Bool) {
    schedule.finish(on: worker, hasCluster: hasCluster)
    schedule.resumePostponed()
    guard let record = records[run.key], record.state != .started else { return }
    done += 1
    if record.state == .finished {
      estimates[run.cell] = record.duration
      failures[run.cell] = nil
      for cell in schedule.cells(sharingHostsWith: run) { waiting[cell] = nil }
      return
    }
    failures[run.cell, default: 0] += 1
    guard isFatal || failures[run.cell, default: 0] >= Self.mostFailures else { return }
    if schedule.pending.contains(where: { $0.cell == run.cell }) {
      note("\(label(of: run)) was given up after an error")
    }
    schedule.drop(run.cell)
  }

  private mutating func note(_ reason: String) {
    if !reasons.contains(reason) { reasons.append(reason) }
  }

  private func label(of run: PlannedRun) -> String { labels[run.cell] ?? run.cell.description }

  // MARK: - Status

  /// Stores the status of a night that is still running.
  mutating func tick(at now: Duration, unixSeconds: Int) -> NightRunner.Progress {
    let running: [PlannedRun] = schedule.active.compactMap { $0 }
    let progress = NightRunner.Progress(
      done: done, planned: planned, active: running.map { label(of: $0) },
      elapsed: earlier + now, remaining: remaining(at: now))
    guard status.phase == .running else { return progress }
    status.elapsed = progress.elapsed
    status.remaining = progress.remaining
    status.updated = unixSeconds
    do {
      try store.save(status, of: plan.id)
    } catch {
      halt(after: error)
    }
    return progress
  }

  private func remaining(at now: Duration) -> Duration {
    var (work, longest) = (Duration.zero, Duration.zero)
    for (run, start) in zip(schedule.active, starts) {
      guard let run else { continue }
      let left = max(Duration.zero, (estimates[run.cell] ?? .zero) - (now - start))
      work += left
      longest = max(longest, left)
    }
    for run in schedule.pending { work += estimates[run.cell] ?? .zero }
    var time = work / starts.count
    if let budget = plan.budget {
      let left = budget - earlier - now
      time = addsRounds ? left : min(time, left)
    }
    return max(time, longest)
  }

  /// Stores the final status. A second call changes nothing, and repeats the writes.
  mutating func close(at now: Duration, unixSeconds: Int) throws -> NightStatus {
    if status.phase == .running {
      if haltReason == nil, plan.isOpenEnded { removeUnstartedRounds() }
      status.phase = haltReason == nil ? .ended : .interrupted
      status.reason = haltReason ?? reasons.joined(separator: "; ")
      status.elapsed = earlier + now
      status.remaining = nil
      status.updated = unixSeconds
    }
    for key in unsaved.sorted() {
      if let record = records[key] { try store.save(record, of: plan.id) }
    }
    unsaved = []
    if plan.isOpenEnded { try store.save(plan) }
    try store.save(status, of: plan.id)
    return status
  }

  private mutating func removeUnstartedRounds() {
    let (records, shard, before) = (records, status.shard, plan)
    plan.removeUnstartedRounds(given: Array(records.values))
    let isComplete = plan.runs.allSatisfy { run in
      let isOwn = shard?.owns(run, in: before) ?? true
      return !isOwn || (records[run.key]?.state ?? .started) != .started
    }
    if isComplete { reasons.removeAll { $0 == Self.spentBudget } }
  }
}

extension NightPlan {
  /// An open-ended night that has ended owes only its first round.
  mutating func removeUnstartedRounds(given records: [RunRecord]) {
    let attempted = records.filter { $0.state != .started || !$0.errors.isEmpty }
    let keys = Set(attempted.map { $0.run.key })
    runs.removeAll { $0.round > 0 && !keys.contains($0.key) }
  }
}
