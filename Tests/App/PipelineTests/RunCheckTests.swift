import Environment
import Foundation
import Harness
import HistoryFormats
import Operations
import Report
import Store
import TestNeeds
import TestSupport
import Testing

@testable import Planning
@testable import RunFiles
@testable import Judging

/// Whole runs and histories, checked again.
@Suite struct RunCheckTests {
  private let scratch: ScratchDirectory
  private let directory: RunDirectory

  init() throws {
    scratch = try ScratchDirectory()
    directory = RunDirectory(existing: scratch.path)
  }

  private let history = History(
    header: HistoryHeader(
      name: "run", seed: 3, system: "none 1", originUnixNanoseconds: 0, nodes: [NodeID(1)],
      queues: [QueueDescription(id: QueueID(0), name: "q", kind: .quorum)], clients: []),
    events: [
      (1, .phase(.load)), (3, fault(.began)), (4, fault(.proved)), (9, .phase(.done)),
    ].map { TimedEvent(at: .zero + .seconds($0.0 as Int), $0.1) })

  private static func fault(_ stage: FaultStage) -> Event {
    .fault(
      FaultEvent(fault: FaultID(7), name: "kill", stage: stage, nodes: [NodeID(1)], detail: "d"))
  }

  /// Nobody knows what was planned, but what was done stands in the history.
  @Test func faultsOfAHistoryWithoutAPlanAreShown() throws {
    let path = scratch.file("alone.stoat")
    try SmallFile.replace(path, with: history.encoded())
    let run = try CheckedHistory(ofHistory: path).result.run
    #expect(
      run.schedule.steps == [
        PlannedStep(id: FaultID(7), at: .seconds(2), name: "kill", target: "n1")
      ])
    #expect(run.faultCourses.map(\.isProved) == [true])
  }

  /// What is written anew goes into the directory that was checked, wherever the run once was.
  @Test func aMovedRunIsUpdatedWhereItIs() throws {
    try SmallFile.replace(directory.history, with: history.encoded())
    let plan = PlanOptions().plan(describing: history.header)
    try SmallFile.replace(directory.plan, with: Array(plan.canonicalText.utf8))
    var before = try CheckedHistory(ofDirectory: directory.path).result
    before.run.identity.directory = "/somewhere/else"
    before.run.reproduce = "stoat compare --seed 3"
    let after = try CheckedHistory(ofDirectory: directory.path, updating: before).result
    #expect(after.run.identity.directory == directory.path)
    #expect(after.run.reproduce == before.run.reproduce)
  }

  /// Who changes the plan of a run, or its results, is found out by the digest that they share.
  @Test(.needs(.time)) func aPlanThatWasChangedSinceIsNamed() throws {
    try SmallFile.replace(directory.history, with: history.encoded())
    var plan = PlanOptions().plan(describing: history.header)
    try SmallFile.replace(directory.plan, with: Array(plan.canonicalText.utf8))
    let before = try CheckedHistory(ofDirectory: directory.path).result
    try StoredResults.requirePlans(of: before, in: directory)
    #expect(
      try CheckedHistory(ofDirectory: directory.path, updating: before).result.run.warnings
        == before.run.warnings
    )
    plan.queues[0].required = []
    try SmallFile.replace(directory.plan, with: Array(plan.canonicalText.utf8))
    let failure = #expect(throws: PlanError.self) {
      try StoredResults.requirePlans(of: before, in: directory)
    }
    #expect(failure?.description.contains("one of them was changed") == true)
    let after = try CheckedHistory(ofDirectory: directory.path, updating: before).result
    #expect(after.run.identity.planDigest != before.run.identity.planDigest)
    #expect(after.run.doubts.contains { $0.contains("differs from the one that was") })
    #expect(after.verdict != .valid)
    // Results alone are all that there is.
    try FileManager.default.removeItem(atPath: directory.plan)
    try StoredResults.requirePlans(of: before, in: directory)
  }

  /// The history of another run is no evidence for this plan.
  @Test func aPlanOfAnotherRunIsRefused() throws {
    try SmallFile.replace(directory.history, with: history.encoded())
    let plan = PlanOptions().plan(describing: history.header)
    var others = [plan, plan]
    others[0].seed += 1
    others[1].queues[0].name = "another"
    for other in others {
      try SmallFile.replace(directory.plan, with: Array(other.canonicalText.utf8))
      #expect(throws: PlanError.self) { try CheckedHistory(ofDirectory: directory.path).result }
    }
    // What may be a mistake of whoever wrote the header is a doubt.
    var similar = plan
    similar.queues[0].kind = .mirrored
    try SmallFile.replace(directory.plan, with: Array(similar.canonicalText.utf8))
    let doubts = try CheckedHistory(ofDirectory: directory.path).result.run.doubts
    #expect(doubts.contains { $0.contains("they may be from different runs") }, "\(doubts)")
  }

  @Test func aLoadPhaseThatWasCutShortIsADoubt() throws {
    try SmallFile.replace(directory.history, with: history.encoded())
    var plan = PlanOptions().plan(describing: history.header)
    for (load, isShort) in [(Duration.seconds(8), false), (.seconds(9), true)] {
      plan.load = load
      try SmallFile.replace(directory.plan, with: Array(plan.canonicalText.utf8))
      let doubts = try CheckedHistory(ofDirectory: directory.path).result.run.doubts
      #expect(doubts.contains { $0.hasPrefix("the load phase took") } == isShort, "\(doubts)")
    }
  }
}
