/// Decides which run a worker takes next. It has no clock and no I/O.
///
/// The canary comes first, then retests, then one round after another. Within that order a worker
/// prefers runs that fit its running cluster. It may take a run of the following round to avoid a
/// boot, so the cells' numbers of started rounds never differ by more than two.
struct NightSchedule: Sendable {
  /// What the runs of a cell need.
  struct Needs: Hashable, Sendable {
    /// Cells with the same number can share a cluster; nil if each run has its own.
    var cluster: Int?
    /// What only one run at a time may use, such as a host.
    var resources: [String] = []
  }

  private static let retestRank = 1
  private static let firstRoundRank = 2

  /// In order of priority.
  private(set) var pending: [PlannedRun]
  /// The runs that wait for their hosts, while others go first.
  private var postponed: [PlannedRun] = []
  /// By worker.
  private(set) var active: [PlannedRun?]
  /// By worker: the cluster that it has or is booting.
  private var clusters: [Int?]
  private let needs: [CellID: Needs]
  private var dropped: Set<CellID> = []
  /// Runs that the plan has moved ahead of their round, because their seed failed before.
  private var promoted: Set<PlannedRun> = []

  /// `runs` are in the plan's order.
  init(_ runs: [PlannedRun], needs: [CellID: Needs], workers: Int) {
    precondition(workers >= 1, "a night has a worker")
    self.needs = needs
    active = Array(repeating: nil, count: workers)
    clusters = Array(repeating: nil, count: workers)
    pending = runs
    var lowest = Int.max
    for run in runs.reversed() {
      if rank(of: run) > lowest { promoted.insert(run) }
      lowest = min(lowest, rank(of: run))
    }
  }

  /// Whether less than two rounds are pending, which leaves nothing to look ahead to.
  var wantsRound: Bool {
    pending.first { $0.purpose == .fresh }?.round == pending.last { $0.purpose == .fresh }?.round
  }

  /// Adds a round after the pending ones; false if it has no run of a cell that can still run.
  mutating func append(_ round: [PlannedRun]) -> Bool {
    let runs = round.filter { !dropped.contains($0.cell) }
    pending += runs
    return !runs.isEmpty
  }

  /// Nil if nothing is pending, or if the worker has to wait for a resource.
  mutating func start(on worker: Int) -> PlannedRun? {
    precondition(active[worker] == nil, "a worker makes one run at a time")
    guard let index = choice(for: worker) else { return nil }
    let run = pending.remove(at: index)
    active[worker] = run
    if let cluster = cluster(of: run) { clusters[worker] = cluster }
    return run
  }

  mutating func finish(on worker: Int, hasCluster: Bool) {
    active[worker] = nil
    if !hasCluster { clusters[worker] = nil }
  }

  /// Sets a run aside, with the pending ones that need its hosts.
  mutating func postpone(_ run: PlannedRun) {
    let blocked = Set(cells(sharingHostsWith: run))
    postponed += [run] + pending.filter { blocked.contains($0.cell) }
    pending.removeAll { blocked.contains($0.cell) }
    if pending.isEmpty { resumePostponed() }
  }

  mutating func resumePostponed() {
    if postponed.isEmpty { return }
    pending = (exchange(&postponed, with: []) + pending).sorted { rank(of: $0) < rank(of: $1) }
  }

  func cells(sharingHostsWith run: PlannedRun) -> [CellID] {
    let own = resources(of: run)
    return [run.cell] + needs.filter { !own.isEmpty && $0.value.resources == own }.keys
  }

  /// Starts no further run of the cell.
  mutating func drop(_ cell: CellID) {
    dropped.insert(cell)
    pending.removeAll { $0.cell == cell }
  }

  /// Starts no further run, except the canary. Returns whether that left any out.
  mutating func dropAllButCanary() -> Bool {
    resumePostponed()
    let before = pending.count
    pending.removeAll { $0.purpose != .canary }
    return pending.count < before
  }

  private func choice(for worker: Int) -> Int? {
    guard let head = pending.first else { return nil }
    let lowest = rank(of: head)
    let taken = Set(active.compactMap { $0 }.flatMap { resources(of: $0) })
    let limit = max(lowest + 1, Self.firstRoundRank)
    let window = pending.indices.prefix { rank(of: pending[$0]) <= limit }
    let free = window.filter { taken.isDisjoint(with: resources(of: pending[$0])) }
    guard let best = free.first else { return nil }
    let front = free.filter { rank(of: pending[$0]) == rank(of: pending[best]) }

    let own = clusters[worker]
    let fitting = free.first { own != nil && cluster(of: pending[$0]) == own }
    if let fitting, front.contains(fitting) { return fitting }
    if let index = front.first(where: { cluster(of: pending[$0]) == nil }) { return index }
    // Every other choice costs a boot, which is best spent on a cluster that no worker has.
    let unserved = front.first { !clusters.contains(cluster(of: pending[$0])) }
    let mayLookAhead =
      lowest > Self.firstRoundRank || (lowest == Self.firstRoundRank && unserved == nil)
    if let fitting, mayLookAhead { return fitting }
    return unserved ?? best
  }

  private func cluster(of run: PlannedRun) -> Int? { needs[run.cell]?.cluster }

  private func resources(of run: PlannedRun) -> [String] { needs[run.cell]?.resources ?? [] }

  /// Runs of a lower rank come first.
  private func rank(of run: PlannedRun) -> Int {
    switch run.purpose {
    case .canary: 0
    case .retest: Self.retestRank
    case .fresh: promoted.contains(run) ? Self.retestRank : Self.firstRoundRank + run.round
    }
  }
}
