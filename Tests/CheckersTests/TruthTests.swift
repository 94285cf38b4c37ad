import Checkers
import Environment
import Foundation
import Harness
@testable import Judging
import HistoryFormats
import MemoryHistories
import Operations
import Testing

/// Histories that were written and judged by hand: `Truth/EXPECTED` has their names, a guarantee or
/// a figure, what is right to say of it for the first queue, and why.
@Suite struct TruthTests {
  struct Case: Sendable, CustomStringConvertible {
    var file: String
    /// A guarantee, or a figure.
    var subject: String
    var answer: String
    var description: String { "\(file), \(subject): \(answer)" }
  }

  private static let folder = URL(filePath: #filePath).resolvingSymlinksInPath()
    .deletingLastPathComponent().appending(path: "Truth")

  private static let cases: [Case] = {
    let text = (try? String(contentsOf: folder.appending(path: "EXPECTED"), encoding: .utf8)) ?? ""
    return text.split(separator: "\n").map { line in
      let parts = line.split(separator: "\t", omittingEmptySubsequences: false).map(String.init)
      return Case(file: parts[0], subject: parts[1], answer: parts[2])
    }
  }()

  /// What the checkers say of a history of ours, or of Jepsen's.
  private static func report(_ name: String) throws -> CheckerReport {
    let isJepsen = name.hasSuffix(".edn")
    let bytes = [UInt8](
      try Data(contentsOf: folder.appending(path: isJepsen ? name : "\(name).jsonl")))
    guard !isJepsen else {
      let imported = try JepsenImport(JepsenHistory(parsing: bytes), name: "q")
      return imported.adapt(
        try check(imported.history, criteria: ImportedKnowledge.criteria).checkerReport)
    }
    var reader = HistoryLineReader()
    var events: [TimedEvent] = []
    try reader.receive(bytes[...]) { events += $0.events }
    _ = try reader.finish { events += $0.events }
    let history = History(header: try #require(reader.header), events: events)
    let criteria = Criteria(minimumConfirmed: 1, unavailabilityBound: .seconds(60))
    return try check(history, criteria: criteria).checkerReport
  }

  private static func check(_ history: History, criteria: Criteria) throws -> SuiteReport {
    let report = CheckerSuite.check(history, criteria: criteria)
    #expect(report.failures == [])
    return report
  }

  @Test func allFilesAreJudged() throws {
    let files = try FileManager.default.contentsOfDirectory(atPath: Self.folder.path)
      .filter { $0 != "EXPECTED" }
    let named = Self.cases.map { $0.file.hasSuffix(".edn") ? $0.file : "\($0.file).jsonl" }
    #expect(Set(files) == Set(named))
  }

  @Test(arguments: cases) func theHistoryIsJudgedRightly(known: Case) throws {
    let report = try Self.report(known.file)
    if let figure = MeasureName(rawValue: known.subject) {
      let measure = report.measures.first { $0.key == .whole(figure) }
      let count = try #require(Int(known.answer))
      #expect(measure?.value == .count(count))
      return
    }
    let guarantee = try #require(Guarantee(rawValue: known.subject))
    let judgement = try #require(report.findings.first { $0.guarantee == guarantee }?.judgement)
    #expect(judgement.name == known.answer, "\(judgement)")
  }
}
