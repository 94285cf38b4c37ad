import CanonicalJSON
import Environment
import Glibc
import Harness
import Hosts
import Judging
import Nightly
import Operations
import Store

/// Measures how a nightly store scales, on synthetic nights without run directories.
package struct NightlyBench {
  /// What was measured for one size of store.
  package struct Measurement: Hashable, Sendable {
    /// The stored runs: the requested number, rounded up to whole nights.
    package var runs: Int
    /// Rebuilding the index alone.
    package var index: Duration
    /// `stoat nightly --rebuild`: the index, and the summaries and pages of all nights.
    package var rebuild: Duration
    /// Publishing one further night.
    package var addition: Duration
    /// The peak resident memory of the process so far; nil without /proc.
    package var peakBytes: Int?
  }

  package static let runsPerNight = 50

  private let cells: [Cell]
  private let directory: String

  /// The stores are made, and removed, in `directory`.
  package init(directory: String) {
    self.directory = directory
    cells = (0..<Self.runsPerNight / 2).map { (number: Int) -> Cell in
      let settings = [
        Cell.Setting("system", "embedded"), Cell.Setting("scenario", "scenario-\(number)"),
        Cell.Setting("nodes", "3"),
      ]
      let id = CellID(digest: String(0xC0_0000_0000 + number, radix: 16))
      return Cell(id: id, label: "scenario-\(number), embedded", settings: settings)
    }
  }

  package func run(runs: Int) throws -> Measurement {
    let path = "\(directory)/bench-nightly-\(getpid())-\(runs)"
    guard mkdir(path, 0o755) == 0 else {
      throw StoreError.system(action: "create", path: path, code: errno)
    }
    defer { LocalHost().remove(path) }
    let store = try NightStore(creating: path)
    let nights = (runs + Self.runsPerNight - 1) / Self.runsPerNight
    for number in 0..<nights { try addNight(number, to: store) }
    // The store has no index yet, so opening it builds one.
    let index = try ContinuousClock().measure { _ = try NightIndex(store) }
    let rebuild = try ContinuousClock().measure { _ = try NightPublisher.rebuild(store) }
    let last = try addNight(nights, to: store)
    let addition = try ContinuousClock().measure { _ = try NightPublisher.publish(last, in: store) }
    return Measurement(
      runs: nights * Self.runsPerNight, index: index, rebuild: rebuild, addition: addition,
      peakBytes: Self.peakBytes())
  }

  @discardableResult
  private func addNight(_ number: Int, to store: NightStore) throws -> NightID {
    let started = 1_700_000_000 + number * 86_400
    let id = try store.newNightID(at: started)
    var generator = SeededGenerator(seed: UInt64(number))
    var records: [RunRecord] = []
    for round in 0..<2 {
      for (position, cell) in cells.enumerated() {
        let run = PlannedRun(cell: cell.id, seed: generator.next(), purpose: .fresh, round: round)
        // The first cell always fails, and each of the others in 2 % of its runs.
        let loses = position == 0 || run.seed % 50 == 0
        records.append(record(of: run, started: started + records.count * 30, loses: loses))
      }
    }
    var plan = NightPlan(
      id: id, started: started, digest: "bench", cells: cells, runs: records.map { $0.run })
    plan.retention = Retention(nights: 14)
    try store.save(plan)
    // Unlike `save`, this does not wait for the disk.
    for record in records {
      let file = store.recordFile(record.run, of: id)
      try LocalHost().write(record.json.text(pretty: true), to: file)
    }
    var status = NightStatus()
    status.phase = .ended
    status.elapsed = .seconds(30 * records.count)
    status.updated = started + 30 * records.count
    try store.save(status, of: id)
    return id
  }

  private func record(of run: PlannedRun, started: Int, loses: Bool) -> RunRecord {
    let loss = FindingSignature(queueType: .mirrored, guarantee: Guarantee.atLeastOnce.rawValue)
    let spread = Int(run.seed % 1000)
    var outcome = RunOutcome(
      verdict: loses ? .invalid : .valid, system: "synthetic",
      reproduce: "stoat compare --system embedded --scenario \(run.cell) --seed \(run.seed)")
    if loses {
      outcome.findings = [RunFinding(loss, detail: "\(spread + 1) confirmed messages lost")]
    }
    for kind in QueueKind.defaults {
      for guarantee in Guarantee.allCases.prefix(10) {
        let signature = FindingSignature(queueType: kind, guarantee: guarantee.rawValue)
        if !loses || signature != loss { outcome.held.append(signature) }
      }
      var figures = RunOutcome.Figures(queueType: kind)
      figures.confirmed = 4000 + spread
      figures.lost = loses && kind == .mirrored ? spread + 1 : 0
      figures.outage = Duration.milliseconds(2000 + spread)
      figures.latency = Duration.microseconds(9000 + spread)
      outcome.figures.append(figures)
    }
    var record = RunRecord(run: run, state: .finished, started: started)
    record.duration = .seconds(30)
    record.directory = run.key
    record.outcome = outcome
    return record
  }

  private static func peakBytes() -> Int? {
    let status = LocalHost().readText("/proc/self/status") ?? ""
    guard let line = status.textLines.first(where: { $0.hasBytePrefix("VmHWM:") }),
      let kibibytes = Int(String(line.filter { $0.isNumber }))
    else { return nil }
    return kibibytes * 1024
  }
}
