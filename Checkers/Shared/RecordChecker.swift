import Environment
package import Harness
package import Operations
@_exported public import Record

/// A built-in checker: a rule over the record of a history. It changes no other checker's findings.
package protocol RecordChecker: CheckerIdentity {
  /// Whether `check` calls `HistoryRecord.replay`, which takes 8 bytes an event.
  static func replays(_ header: HistoryHeader, criteria: Criteria) -> Bool

  /// Its findings and figures for every queue.
  static func check(_ record: HistoryRecord, _ shared: Analyses) throws(CheckerFailure)
    -> CheckerReport
}

extension RecordChecker {
  package static func replays(_ header: HistoryHeader, criteria: Criteria) -> Bool { false }
}

/// What several checkers derive from a record. Each part is computed once, when it is first needed.
package final class Analyses {
  let vacuity: VacuityGuard
  let lag: HarnessLag
  private let record: HistoryRecord
  private var ledgers: [QueueLedger]?
  private var reports: [String: CheckerReport] = [:]
  private var specifications: [SpecificationResult?]?

  private(set) lazy var effects = record.faults.effects
  private(set) lazy var models = FaultModels(header: record.header, criteria: record.criteria)
  private(set) lazy var drops = PossibleDrops(record)

  package init(of record: HistoryRecord) {
    self.record = record
    var (vacuity, lag) = (VacuityGuard(criteria: record.criteria), HarnessLag())
    for entry in record.timeline {
      vacuity.observe(entry.event.event)
      if case .watched(let watch) = entry.event.event { lag.observe(watch, at: entry.event.at) }
    }
    (self.vacuity, self.lag) = (vacuity, lag)
  }

  /// What a checker finds.
  package func report(of checker: any RecordChecker.Type) throws(CheckerFailure) -> CheckerReport {
    if let known = reports[checker.name] { return known }
    let report = try checker.check(record, self)
    reports[checker.name] = report
    return report
  }

  /// By queue: the outcome of its messages, and its duplicates.
  func ledger() throws(CheckerFailure) -> [QueueLedger] {
    if let ledgers { return ledgers }
    let found = try QueueLedger.all(in: record, under: effects, models: models)
    ledgers = found
    return found
  }

  /// By queue: its violations of `QueueSpecification`, or nil if that does not cover it.
  func specification() -> [SpecificationResult?] {
    if let specifications { return specifications }
    let found = SpecificationResult.all(in: record, ledgers: try? ledger(), drops: drops)
    specifications = found
    return found
  }
}

extension FaultView {
  /// The model at the end of a history.
  func after(_ record: HistoryRecord) -> FaultView {
    var view = self
    for entry in record.timeline { view.observe(entry.event) }
    return view
  }
}

extension Int64 {
  var instant: Instant { Instant(nanoseconds: self) }
}
