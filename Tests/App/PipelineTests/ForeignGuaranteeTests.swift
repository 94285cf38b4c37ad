import CanonicalJSON
import Environment
import Harness
import HistoryFormats
import Operations
import Report
import Store
import TestNeeds
import TestSupport
import Testing

@testable import Evidence
@testable import Planning
@testable import Program
@testable import RunFiles
@testable import Judging

/// A run with a guarantee and a workload that this program does not have.
struct ForeignGuaranteeTests {
  private static let soon = Guarantee(
    "soon", promise: "<b>a|b</b>\u{1B}[2J", violation: "# was late.", violations: "# were late.")

  private let scratch: ScratchDirectory
  private let directory: RunDirectory
  private let plan: TestPlan

  init() throws {
    scratch = try ScratchDirectory()
    directory = RunDirectory(existing: scratch.path)
    let run = RandomRun(seed: 1)
    var plan = run.plan
    for place in plan.queues.indices {
      plan.queues[place].requirements = Requirements(required: [Self.soon])
    }
    plan.workload.name = "spikes"
    plan.storedExtensions = RunExtensions(guarantees: [Self.soon], workloads: ["spikes"])
    self.plan = plan
    try SmallFile.replace(directory.plan, with: Array(plan.canonicalText.utf8))
    try SmallFile.replace(directory.history, with: run.history.encoded())
  }

  /// The result that a program with the checker would have got.
  private func recorded(_ judgement: Judgement) throws -> CompareResult {
    var result = try CheckedHistory(ofDirectory: directory.path).result
    for (place, queue) in result.run.queues.enumerated() {
      var findings = queue.findings.filter { $0.guarantee != Self.soon }
      findings.append(
        Finding(
          guarantee: Self.soon, queue: queue.description.id, judgement: judgement,
          violations: judgement == .violated ? 2 : 0))
      result.run.queues[place].findings = findings
    }
    return result
  }

  @Test func thePlanKeepsItsBytes() throws {
    #expect(try TestPlan(parsing: plan.canonicalText).canonicalText == plan.canonicalText)
    #expect(PlanOptions().plan().json["extensions"] == nil)
  }

  @Test(arguments: [
    ("\"name\": \"soon\"", "\"name\": \"other\"", "plan.queues[0].required[0]"),
    ("\"name\": \"soon\"", "\"name\": \"../soon\"", "plan.extensions.guarantees[0].name"),
    ("\"version\": 1", "\"version\": 2", "plan.extensions.version"),
    ("# was late.", String(repeating: "x", count: 501), "plan.extensions.guarantees[0].violation"),
  ])
  func aBadDeclarationIsCorrupt(old: String, new: String, path: String) throws {
    let text = plan.canonicalText.replacing(old, with: new)
    let error = try #require(throws: JSONError.self) { try TestPlan(parsing: text) }
    #expect(error.description.hasPrefix(path + ":"), "\(error)")
  }

  @Test func thePlanIsNotRun() throws {
    let error = try #require(throws: PlanError.self) { try PlanFile.read(directory.path) }
    #expect(CommandFailure(error).status == ExitStatus.unavailable)
    #expect(error.description.contains("the workload spikes and the checker of soon"))
  }

  @Test func aCheckLeavesItUnknown() throws {
    for queue in try CheckedHistory(ofDirectory: directory.path).result.run.queues {
      #expect(queue.deciding == [Self.soon])
      #expect(queue.finding(Self.soon)?.judgement == .unknown(ForeignGuarantees.reason))
      #expect(queue.verdict == .unknown)
    }
  }

  @Test(.needs(.time), arguments: [Judgement.held, .violated], [false, true])
  func verificationNamesItAndChecksTheRest(judgement: Judgement, isForged: Bool) throws {
    var result = try recorded(judgement)
    result.expectation = try Expectation(parsing: "quorum:soon=held", declared: [Self.soon])
    if isForged { result.run.queues[0].findings[0].violations += 1 }
    #expect(ResultFiles.write(result) == nil)
    let points = try RunVerification(of: directory.path).points
    #expect(points.count(where: { $0.status == .failed }) == (isForged ? 1 : 0), "\(points)")
    let open = points.filter { $0.status == .unknown }.map(\.text)
    #expect(open.count == 1)
    #expect(open.allSatisfy { $0.hasPrefix("soon:") && $0.hasSuffix("the verdict depends on it") })
  }

  @Test(.needs(.time), arguments: [Judgement.held, .violated], [false, true])
  func aStoredJudgementIsOnlyRecorded(judgement: Judgement, isClaimed: Bool) throws {
    var stored = try recorded(judgement)
    if isClaimed {
      stored.run.queues[0].required = []
      stored.run.queues[0].claimed = [Self.soon]
    }
    let result = try ResultsFile.read(ResultsFile.text(stored)).discountingForeignFindings()
    let queue = result.run.queues[0]
    let found = try #require(queue.finding(Self.soon)).judgement
    #expect(found.name == "unknown")
    #expect(found.reason.hasPrefix("only recorded as \(judgement.name)"))
    #expect(queue.verdict == (isClaimed && judgement == .held ? Verdict.valid : Verdict.unknown))
  }

  @Test(.needs(.time), arguments: [Judgement.held, .violated], [false, true])
  func everyReportShowsIt(judgement: Judgement, isRequired: Bool) throws {
    var result = try recorded(judgement)
    for place in result.run.queues.indices where !isRequired {
      result.run.queues[place].required = []
    }
    let style = TerminalStyle(colour: false)
    let markdown = RunReport(result).markdown
    let page = ResultFiles.page(of: result, in: directory, files: [])
    let texts: [String] = [
      TerminalSummary(result, style: style).text, RunReport(result).text(style),
      markdown, page, JUnitReport([result]).text, CampaignTable([result]).text,
      CampaignReport([result], lost: [:], unfinished: []).markdown,
    ]
    for (index, text) in texts.enumerated() {
      #expect(text.contains(#/\bsoon\b/#), "report \(index)")
      #expect(!text.contains("\u{1B}"), "report \(index)")
    }
    #expect(!markdown.contains("a|b"))
    #expect(!page.contains("<b>a|b"))
    let signed = RunFindings(result, for: .test(isExpectationExplicit: false)).findings.map(
      \.signature)
    #expect(signed.contains { $0.guarantee == "soon" } == (isRequired && judgement == .violated))
  }
}
