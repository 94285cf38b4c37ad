import Program
import Hosts
import Judging
import Operations
import TestSupport

@testable import Nightly

/// A store in a scratch directory. Suites hold one as a property, which keeps the directory alive.
final class ScratchStore {
  let scratch: ScratchDirectory
  let store: NightStore
  let cell = sampleCell("losing")

  init() throws {
    let scratch = try ScratchDirectory()
    self.scratch = scratch
    store = try NightStore(creating: scratch.file("store"))
  }

  /// A night with `count` runs of `cell`, whose seeds start at 100 times its number.
  func night(_ number: Int, runs count: Int = 1, findings: [RunFinding] = []) -> Night {
    let records = (0..<count).map { (index: Int) -> RunRecord in
      sampleRecord(cell, seed: UInt64(number * 100 + index), findings: findings)
    }
    return sampleNight(number, cells: [cell], records: records)
  }

  /// Saves a night and makes the directories that its records name.
  @discardableResult
  func add(_ night: Night, to other: NightStore? = nil) throws -> NightID {
    let target = other ?? store
    let id = night.plan.id
    try target.save(night.plan)
    for record in night.records {
      try target.save(record, of: id)
      for name in [record.directory, record.clusterDirectory].compactMap({ $0 }) {
        let directory = "\(target.runsDirectory(of: id))/\(name)"
        try LocalHost().makeDirectory(directory)
        try LocalHost().write("report", to: directory + "/report.html")
      }
    }
    try target.save(night.status, of: id)
    return id
  }

  func path(_ name: String) -> String { "\(store.path)/\(name)" }

  func text(_ name: String) -> String { LocalHost().readText(path(name)) ?? "" }

  func names(in directory: String) -> [String] { LocalHost().directoryEntries(path(directory)) }

  func write(_ text: String, to name: String) throws {
    try LocalHost().write(text, to: path(name))
  }

  /// The error of `body` as the command line would report it; nil if there is none.
  func failure(of body: () throws -> Void) -> CommandFailure? {
    do {
      try body()
      return nil
    } catch {
      return CommandFailure(error)
    }
  }

  /// A night in which every optional field is set, with a run in each state.
  func elaborateNight(_ number: Int) -> Night {
    let odd = "'); DROP TABLE runs; -- \"<b>\u{0}\u{E9}\n"
    let crash = FindingSignature(queueType: nil, guarantee: "expectation", crashSite: odd)
    let findings = [sampleLoss, RunFinding(crash, detail: odd, isExpected: true)]
    var finished = sampleRecord(cell, seed: UInt64.max, findings: findings)
    finished.run.round = 3
    finished.clusterDirectory = "cluster-1"
    finished.errors = [odd]
    finished.outcome?.hasControl = true
    finished.outcome?.inconclusive = odd
    finished.outcome?.figures.append(RunOutcome.Figures(queueType: .plain))
    let retest = PlannedRun(cell: cell.id, seed: 0, purpose: .retest)
    var failed = RunRecord(run: retest, state: .failed, started: 0)
    failed.errors = ["first", ""]
    let fresh = PlannedRun(cell: cell.id, seed: 2, purpose: .fresh)
    let started = RunRecord(run: fresh, state: .started, started: 0)

    var night = sampleNight(number, cells: [cell], records: [failed, finished, started])
    night.plan.runs.append(PlannedRun(cell: cell.id, seed: 3, purpose: .fresh))
    night.plan.cells[0].label = odd
    var accepted = AcceptedFinding(reason: odd)
    accepted.queueType = .quorum
    accepted.guarantee = "at-least-once"
    accepted.crash = "rabbit_fifo"
    accepted.settings = [Cell.Setting("nodes", "5")]
    accepted.finding = "0123abcd"
    accepted.expires = "2027-03-01"
    night.plan.accepted = [accepted, AcceptedFinding(reason: "any")]
    night.plan.budget = .seconds(600)
    night.plan.isOpenEnded = true
    night.plan.retention = Retention(nights: 14)
    night.status.phase = .interrupted
    night.status.reason = odd
    night.status.remaining = .milliseconds(1500)
    night.status.shard = Shard(index: 2, count: 4)
    return night
  }
}
