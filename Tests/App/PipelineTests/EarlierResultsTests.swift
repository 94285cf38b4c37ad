import CanonicalJSON
import Foundation
import Harness
import Judging
import Operations
import Store
import TestNeeds
import TestSupport
import Testing

@testable import Evidence
@testable import Planning
@testable import RunFiles

/// Results of earlier releases verify, and forgeries that claim such a release do not.
struct EarlierResultsTests {
  private static let first = "b15e2c6/rabbitmq-loss"
  private static let second = "4bac84a/rabbitmq-loss"

  private let scratch: ScratchDirectory
  private let directory: RunDirectory

  init() throws {
    let scratch = try ScratchDirectory()
    self.scratch = scratch
    directory = RunDirectory(existing: scratch.file("run"))
  }

  private func copyFixture(_ name: String) throws {
    try FileManager.default.copyItem(
      atPath: "\(ProjectFiles.root)/Tests/Fixtures/\(name)", toPath: directory.path)
  }

  private func resultsText() throws -> String {
    String(decoding: try SmallFile.read(directory.results), as: UTF8.self)
  }

  /// Stores results with a fresh manifest, as an earlier release writes it, and verifies the run.
  private func verify(results text: String) throws -> RunVerification {
    try SmallFile.replace(directory.results, with: Array(text.utf8))
    try RunManifest(of: directory).write(to: directory)
    return try RunVerification(of: directory.path)
  }

  @Test(.needs(.time)) func theFirstReleaseIsReproducedExactly() throws {
    try copyFixture(Self.first)
    let verification = try RunVerification(of: directory.path)
    #expect(verification.isGood == nil, "\(verification.points)")
    #expect(!verification.points.contains { $0.text.contains("chained") })
    let recovery = "measures[recovery-heal-1] was recorded as 86959298 ns and is now uninterrupted"
    #expect(verification.points.contains { $0.text.contains(recovery) })
    let withManifest = try verify(results: resultsText())
    #expect(withManifest.isGood == true, "\(withManifest.points)")
  }

  @Test func aLaterFigureIsIgnoredOnlyIfNoRecordedQueueHasIt() throws {
    try copyFixture(Self.second)
    let full = try ResultsFile.read(resultsText()).run
    var recorded = full
    for index in full.queues.indices {
      recorded.queues[index].measures.removeAll { $0.key == .whole(.answers) }
      var today = full
      today.removeFigures([.answers], absentFrom: recorded)
      #expect(today == (index == full.queues.count - 1 ? recorded : full))
    }
    #expect(recorded != full)
  }

  /// Each leaves a results.json whose verdicts follow from its findings.
  enum Forgery: CaseIterable {
    case lowerCount, deletedCount, doubledCount, deletedViolation, deniedViolation
    case deletedWitness, inventedViolation, inventedDoubt, shorterOutage, droppedRequirement
    case deletedQueue, deletedFaults, otherVersion

    func apply(to run: inout RunResult) throws {
      let keys: [MeasureKey] = run.queues[0].measures.map { $0.key }
      let guarantees: [Guarantee] = run.queues[0].findings.map { $0.guarantee }
      let lost = try #require(keys.firstIndex(of: MeasureKey.whole(.lost)))
      let outage = try #require(keys.firstIndex(of: MeasureKey.whole(.longestUnavailability)))
      let loss = try #require(guarantees.firstIndex(of: Guarantee.atLeastOnce))
      var measure = run.queues[0].measures[lost]
      measure.value = .count(0)
      switch self {
      case .lowerCount: run.queues[0].measures[lost] = measure
      case .deletedCount: run.queues[0].measures.remove(at: lost)
      case .doubledCount: run.queues[0].measures.insert(measure, at: 0)
      case .deletedViolation: run.queues[0].findings.remove(at: loss)
      case .deniedViolation: run.queues[0].findings[loss].judgement = .held
      case .deletedWitness: run.queues[0].findings[loss].witnesses.removeLast()
      case .inventedViolation: run.queues[1].findings[loss].judgement = .violated
      case .inventedDoubt: run.queues[1].findings[loss].judgement = .unknown("")
      case .shorterOutage: run.queues[0].measures[outage].value = .duration(.milliseconds(1))
      case .droppedRequirement: run.queues[0].required = [.integrity]
      case .deletedQueue: run.queues.removeFirst()
      case .deletedFaults: run.timeline.faults = []
      case .otherVersion: run.identity.systemVersion = "3.13.7"
      }
    }
  }

  @Test(.needs(.time), arguments: [EarlierResultsTests.first, EarlierResultsTests.second])
  func everyForgeryFails(fixture: String) throws {
    try copyFixture(fixture)
    let recorded = try ResultsFile.read(resultsText())
    #expect(try verify(results: ResultsFile.text(recorded)).isGood == true)
    for forgery in Forgery.allCases {
      var forged = recorded
      try forgery.apply(to: &forged.run)
      #expect(try verify(results: ResultsFile.text(forged)).isGood == false, "\(forgery)")
    }
  }

  @Test(.needs(.time)) func claimingTheFirstReleaseExcusesNothing() throws {
    try copyFixture(Self.second)
    var forged = try ResultsFile.read(resultsText())
    forged.run.identity.historyDigest = ""
    forged.run.environment = []
    #expect(try verify(results: ResultsFile.text(forged)).isGood == false)
  }

  @Test(.needs(.time)) func aWarningThatTheHistoryDoesNotSupportIsAForgery() throws {
    try copyFixture(Self.second)
    var forged = try ResultsFile.read(resultsText())
    forged.run.judgement.doubtTimes("the harness was late")
    #expect(try verify(results: ResultsFile.text(forged)).isGood == false)
  }

  @Test(.needs(.time)) func wordingAndUnknownKeysAreIgnored() throws {
    try copyFixture(Self.second)
    var text = try resultsText()
    for key in ["text", "detail", "target", "absent"] {
      text = text.replacingOccurrences(of: "\"\(key)\": \"", with: "\"\(key)\": \"Reworded: ")
    }
    text = text.replacingOccurrences(of: "\"reproduce\":", with: "\"later\": 1, \"reproduce\":")
    let verification = try verify(results: text)
    #expect(verification.isGood == true, "\(verification.points)")
  }

  @Test(
    .needs(.time),
    arguments: [
      ("quorum:longest-unavailability<20s", false, true), ("quorum:lost=0", true, true),
      ("quorum:lost=0", false, false), ("quorum:longest-unavailability<1ms", true, false),
    ])
  func anExpectationFollowsTodaysOrTheEarlierRule(term: String, met: Bool, isGood: Bool) throws {
    try copyFixture(Self.second)
    let expectation = #"{"met":\#(met),"terms":[{"term":"\#(term)","met":\#(met),"actual":""}]}"#
    let text = try resultsText()
    try #require(text.contains("\"expectation\": null"))
    let verification = try verify(
      results: text.replacingOccurrences(
        of: "\"expectation\": null", with: "\"expectation\": \(expectation)"))
    #expect(verification.isGood == isGood, "\(verification.points)")
    let showsBoth = verification.points.contains { $0.text.contains("as false and is now true") }
    #expect(showsBoth == (isGood && !met))
  }

  /// In this history a requeued message comes back behind the others.
  @Test(
    .needs(.time), arguments: [("3.9.29", RequeuePolicy.back, true), ("3.10.8", .front, false)])
  func onlyTheEarlierRequeuePolicyIsExcused(
    version: String, policy: RequeuePolicy, isGood: Bool
  ) throws {
    let history = try ProjectFiles.text("Tests/CheckersTests/Truth/back-quorum-4.jsonl")
      .replacingOccurrences(of: "rabbitmq 4.0.2", with: "rabbitmq \(version)")
    try RunDirectory.makeDirectories(directory.path)
    try SmallFile.replace(directory.history, with: Array(history.utf8))
    var plan = PlanOptions.demands(on: try HistoryFile.open(directory.history).header)
    plan.criteria.minimumConfirmed = 0
    try SmallFile.replace(directory.plan, with: Array(plan.canonicalText.utf8))
    var result = try CheckedHistory(ofDirectory: directory.path, requeuePolicy: policy).result
    result.rules = .possibility
    var check = try HistoryCheck(ofDirectory: directory.path)
    (check.rules, check.requeuePolicy) = (.causes, policy)
    result.run.queues = try check.judged().run.queues
    result.run.judgement.timeline.effects = nil
    result.run.judgement.timeline.mirrorFailures = nil
    for index in result.run.queues[0].findings.indices {
      result.run.queues[0].findings[index].exemptions = []
    }
    #expect(ResultFiles.write(result) == nil)
    // The manifest says that this program wrote them.
    #expect(try RunVerification(of: directory.path).isGood == false)

    let verification = try verify(results: resultsText())
    #expect(verification.isGood == isGood, "\(verification.points)")
    let both = "[requeue-position].judgement was recorded as held and is now violated"
    #expect(verification.points.contains { $0.text.contains(both) } == isGood)
  }
}
