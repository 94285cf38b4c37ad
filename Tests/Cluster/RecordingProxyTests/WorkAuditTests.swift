import Environment
import Harness
import Testing

@testable import Applications

/// The end-to-end check of promised and completed IDs.
@Suite struct WorkAuditTests {
  private func second(_ number: Int) -> Instant { .zero + .seconds(number) }

  /// One order per second from program 1, a fault at 10 s, and a load of 60 s.
  private func record(promising seconds: [Int], completing ids: [String]) -> WorkRecord {
    var (work, service) = (WorkRecord(), WorkRecord.Source(log: "1", completed: [[]]))
    service.promised = seconds.map { .init("o\($0)", at: second($0)) }
    service.samples = ["took o1"]
    work.sources = [service, WorkRecord.Source(log: "2", completed: [ids])]
    work.faults = [.init("nack-publish of program 1", at: second(10))]
    (work.lastFault, work.loadEnd) = (second(10), second(60))
    return work
  }

  private func audit(_ work: WorkRecord) -> WorkAudit {
    var options = ApplicationOptions()
    (options.promisedPattern, options.completedPatterns) = ("accepted (.+)", ["done (.+)"])
    return WorkAudit(work, options: options, deadline: .seconds(35))
  }

  private func counts(_ work: WorkRecord) -> [String: Int] {
    Dictionary(audit(work).findings.map { ($0.kind.rawValue, $0.count) }, uniquingKeysWith: +)
  }

  /// The truth is the fate that was drawn for each order.
  @Test(arguments: 1...UInt64(50)) func generatedFatesAreFound(seed: UInt64) {
    var draws = SeededGenerator(seed: seed, stream: 1)
    var (logged, stored, expected) = (["o1"], ["o1"], [String: Int]())
    for order in 2...70 {
      let fate = draws.index(of: 40)
      let times = fate == 0 ? 0 : fate == 1 ? 2 : 1
      // A line of the log may be missing, or may report work that was never stored.
      logged += Array(repeating: "o\(order)", count: draws.index(of: 2))
      stored += Array(repeating: "o\(order)", count: times)
      if times == 0, order <= 60 { expected["never-completed", default: 0] += 1 }
      if times == 2 { expected["completed-twice", default: 0] += 1 }
    }
    var work = record(promising: Array(1...70), completing: logged)
    work.sources.append(WorkRecord.Source(log: "check-1", completed: [stored]))
    #expect(counts(work) == expected)
  }

  @Test func workThatNobodyPromisedLeavesTheAnswerOpen() {
    let found = audit(record(promising: [1, 50], completing: ["o1", "o50", "other"]))
    #expect(found.findings.map(\.kind) == [.unknownCompletion] && !found.isConclusive)
  }

  /// Nine of 37 completions have no promise, which is just under a quarter.
  @Test func workThatNobodyPromisedHidesNoLoss() {
    let ids = (21...48).map { "o\($0)" } + (1...9).map { "other\($0)" }
    #expect(counts(record(promising: Array(21...49), completing: ids)) == ["never-completed": 1])
    #expect(counts(record(promising: Array(21...48), completing: ids)) == [:])
    #expect(
      counts(record(promising: Array(21...48), completing: ids + ["other10"]))
        == ["unknown-completion": 1])
  }

  @Test(
    arguments: [("3", ["promised-twice": 1]), ("generator-1", [:])] as [(String, [String: Int])])
  func twoProgramsCannotShareAnID(log: String, expected: [String: Int]) {
    var work = record(promising: [50], completing: ["o50"])
    work.sources.append(WorkRecord.Source(log: log, completed: [[]]))
    work.sources[2].promised = work.sources[0].promised
    #expect(counts(work) == expected)
  }

  @Test func aLossNamesTheFaultBeforeIt() {
    let found = audit(record(promising: [1, 11, 50], completing: ["o1", "o50"]))
    #expect(found.findings.map(\.messageIDs) == [["o11"]] && found.isConclusive)
    #expect(found.lost.map(\.faults) == ["after nack-publish of program 1 at 10.0 s"])
  }

  @Test(arguments: [([], "took o1"), (["1"], "no ID in common")] as [([String], String)])
  func patternsThatDoNotFitGiveUnknown(ids: [String], words: String) {
    let found = audit(record(promising: [1, 50], completing: ids))
    #expect(found.findings.map(\.kind) == [.unknownCompletion] && !found.isConclusive)
    #expect(found.findings[0].example.contains(words))
  }

  @Test(arguments: [(false, "stopped-promising"), (true, "unknown-completion")])
  func workMustBeAcceptedAfterTheLastFault(hasEnded: Bool, finding: String) {
    var work = record(promising: [1, 9], completing: ["o1", "o9"])
    work.sources[0].hasEnded = hasEnded
    #expect(counts(work) == [finding: 1])
  }

  @Test func aBacklogOrARepeatedIDLeavesTheAnswerOpen() {
    var work = record(promising: [1, 50], completing: ["o1"])
    work.isCutShort = true
    #expect(counts(work) == ["unknown-completion": 1])
    #expect(
      counts(record(promising: [50, 50], completing: ["o50", "o50"])) == ["promised-twice": 1])
  }
}
