import Checkers
import Harness
@testable import Judging
import HistoryFormats
import MemoryHistories
import Operations
import TestNeeds
import Testing

@testable import CheckerModels

/// No copy of a history is ever accused of what the original is not.
@Suite(.needs(.time)) struct CopiedHistoryTests {
  private static let criteria = Criteria(minimumConfirmed: 0, unavailabilityBound: .milliseconds(8))

  private func violated(_ report: CheckerReport, of queue: QueueID) -> Set<Guarantee> {
    Set(
      report.findings.filter { $0.queue == queue && $0.judgement == .violated }.map(\.guarantee))
  }

  /// What is found in copies of a history, and in copies of those, that is not in the history.
  private func accusations(_ history: History) throws -> [String] {
    let own = CheckerSuite.check(history, criteria: Self.criteria).checkerReport
    var accusations: [String] = []
    for queue in history.header.queues {
      let allowed = violated(own, of: queue.id)
      var copied = history
      var place = queue.id
      for generation in 1...2 {
        let bytes = try copied.jepsen(of: place).bytes
        let imported = try JepsenImport(JepsenHistory(parsing: bytes), name: "copy")
        (copied, place) = (imported.history, QueueID(0))
        let report = CheckerSuite.check(copied, criteria: Self.criteria)
        #expect(report.failures == [])
        let found = violated(imported.adapt(report.checkerReport), of: place)
        accusations += found.subtracting(allowed).map { "\(generation) \(queue.name) \($0)" }
      }
    }
    return accusations
  }

  @Test func copiesOfRightHistoriesAreNotAccused() throws {
    for seed in Sample.seeds(0..<1_000) {
      for letters in [LegalBroker.Letters.none, .kept] {
        let history = LegalBroker.make(seed: seed, isCalm: seed % 2 == 0, letters: letters)
        try #require(try accusations(history) == [], "seed \(seed) \(letters)")
      }
    }
  }

  @Test func copiesOfAnyHistoriesAreNotAccusedOfMore() throws {
    for seed in Sample.seeds(0..<1_500) {
      let accusations = try accusations(RandomHistory.make(seed: seed))
      try #require(accusations == [], "seed \(seed): \(accusations)")
    }
  }

  /// A right history whose times contradict its order, however they do, stays unaccused.
  @Test func timesThatContradictTheOrderAccuseNobody() throws {
    for seed in Sample.seeds(0..<1_500) {
      let history = try RandomQueue.make(seed: seed, losing: false).history
      // What was a moment earlier in truth stands behind, and nothing but the times tell.
      var operations = history.operations
      for place in operations.indices {
        operations[place].index = nil
        operations[place].time = Int64(place)
      }
      for place in stride(from: Int(seed % 3), to: operations.count - 1, by: 3)
      where operations[place].process != operations[place + 1].process {
        operations.swapAt(place, place + 1)
      }
      let read = try JepsenHistory(operations)
      let imported = try JepsenImport(read, name: "q")
      let report = CheckerSuite.check(imported.history, criteria: ImportedKnowledge.criteria)
      #expect(report.failures == [])
      let found = violated(imported.adapt(report.checkerReport), of: QueueID(0))
      try #require(found == [], "seed \(seed): \(found)")
    }
  }
}
