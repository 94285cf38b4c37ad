import Checkers
import Environment
import Foundation
import Harness
@testable import Judging
@testable import Stories
import HistoryFormats
import Operations
import Testing

/// Small histories with what is right to say of them: `Cases/EXPECTED` has their names, the
/// judgements of queue 0 and why.
@Suite struct LedgerCaseTests {
  struct Case: CustomTestStringConvertible, Sendable {
    var name: String
    var judgements: [(guarantee: Guarantee, judgement: String)]
    var why: String
    var testDescription: String { "\(name): \(why)" }
  }
  private static let folder = URL(filePath: #filePath).resolvingSymlinksInPath()
    .deletingLastPathComponent().appending(path: "Cases")

  private static let cases: [Case] = {
    let text = (try? String(contentsOf: folder.appending(path: "EXPECTED"), encoding: .utf8)) ?? ""
    return text.split(separator: "\n").map { line in
      let columns = line.split(separator: "\t").map(String.init)
      let judgements = columns[1].split(separator: ", ").compactMap { words in
        let parts = words.split(separator: " ", maxSplits: 1).map(String.init)
        return Guarantee(rawValue: parts[0]).map { (guarantee: $0, judgement: parts[1]) }
      }
      return Case(name: columns[0], judgements: judgements, why: columns[2])
    }
  }()

  @Test func allAreRead() throws {
    let files = try FileManager.default.contentsOfDirectory(atPath: Self.folder.path)
      .filter { $0.hasSuffix(".jsonl") }
    #expect(Set(files) == Set(Self.cases.map { "\($0.name).jsonl" }))
    #expect(Self.cases.allSatisfy { !$0.judgements.isEmpty })
  }

  @Test(arguments: cases) func isJudgedRight(_ known: Case) throws {
    let bytes = try [UInt8](
      Data(contentsOf: Self.folder.appending(path: "\(known.name).jsonl")))
    var reader = HistoryLineReader()
    var events: [TimedEvent] = []
    try reader.receive(bytes[...]) { events += $0.events }
    let header = try #require(reader.header)
    let report = CheckerSuite.check(
      History(header: header, events: events), criteria: Story.criteria)
    #expect(report.failures == [])
    for (guarantee, judgement) in known.judgements {
      #expect(report.judgement(guarantee)?.name == judgement, "\(guarantee)")
    }
  }
}
