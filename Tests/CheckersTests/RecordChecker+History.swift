import Checkers
import Harness
import Operations

extension HistoryRecord {
  static func of(_ history: History, criteria: Criteria) throws -> HistoryRecord {
    var builder = RecordBuilder(header: history.header, criteria: criteria, keepsJournal: true)
    builder.observe(history.events.span)
    return try builder.finish()
  }
}

extension RecordChecker {
  /// Its own report, before a suite closes the accounts.
  static func check(_ history: History, criteria: Criteria) throws -> CheckerReport {
    let record = try HistoryRecord.of(history, criteria: criteria)
    return try check(record, Analyses(of: record))
  }
}
