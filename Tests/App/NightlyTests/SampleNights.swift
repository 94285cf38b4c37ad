import Harness
import Judging
import Nightly
import Operations
import SystemControl

/// A loss of confirmed messages in mirrored queues.
let sampleLoss = RunFinding(
  FindingSignature(queueType: .mirrored, guarantee: Guarantee.atLeastOnce.rawValue),
  detail: "746 confirmed messages lost")

/// A cell of the scenario `name`. Its ID is the name if that is a plain file name.
func sampleCell(_ name: String) -> Cell {
  let hash = name.utf8.reduce(UInt64(0)) { ($0 &* 31 &+ UInt64($1)) & 0xFFFF_FFFF_FFFF }
  let id = CellID(name) ?? CellID(digest: String(hash, radix: 16))
  return Cell(id: id, label: name, settings: [Cell.Setting("scenario", name)])
}

/// A finished run of mirrored and quorum queues, in which at-least-once held unless `findings`
/// says otherwise. Its directory is named after its key.
func sampleRecord(_ cell: Cell, seed: UInt64, findings: [RunFinding] = []) -> RunRecord {
  var outcome = RunOutcome(
    verdict: findings.isEmpty ? .valid : .invalid, system: "RabbitMQ 3.13.7",
    reproduce: "stoat compare --scenario \(cell.label) --seed \(seed)")
  outcome.findings = findings
  outcome.changes = [SetupChange(.netTick, "set the net tick time to 2 s")]
  for kind in [QueueKind.mirrored, .quorum] {
    let signature = FindingSignature(queueType: kind, guarantee: Guarantee.atLeastOnce.rawValue)
    let isLossy = findings.contains {
      $0.signature.queueType == kind && $0.signature.guarantee == signature.guarantee
    }
    if !isLossy { outcome.held.append(signature) }
    var figures = RunOutcome.Figures(queueType: kind)
    figures.confirmed = 4000
    figures.lost = isLossy ? 746 : 0
    figures.outage = .seconds(2)
    figures.latency = .milliseconds(12)
    outcome.figures.append(figures)
  }
  let run = PlannedRun(cell: cell.id, seed: seed, purpose: .fresh)
  var record = RunRecord(run: run, state: .finished, started: sampleStart)
  record.duration = .seconds(30)
  record.directory = run.key
  record.outcome = outcome
  return record
}

/// An ended night that planned a canary, which was detected, and the runs of `records`. Night 1 is
/// `night-1` and starts on 2026-03-01; each further one starts a day later.
func sampleNight(_ number: Int, cells: [Cell], records: [RunRecord]) -> Night {
  guard let id = NightID("night-\(number)") else { preconditionFailure("the name is plain") }
  let started = sampleStart + (number - 1) * 86_400
  var canary = sampleRecord(
    Cell(id: Canary.cellID, label: "canary", settings: []), seed: Canary.seed,
    findings: [sampleLoss])
  canary.run.purpose = .canary
  var all = [canary] + records
  for index in all.indices { all[index].started = started + index }
  var status = NightStatus()
  status.phase = .ended
  status.elapsed = .seconds(30 * all.count)
  status.updated = started + 30 * all.count
  let plan = NightPlan(
    id: id, started: started, digest: "0123456789abcdef", cells: cells, runs: all.map(\.run))
  return Night(plan: plan, records: all, status: status)
}

/// 2026-03-01 02:00:00 UTC.
private let sampleStart = 1_772_330_400
