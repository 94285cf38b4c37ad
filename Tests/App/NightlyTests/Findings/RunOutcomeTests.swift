import Program
import Environment
import Harness
import Judging
import Nightly
import Operations
import TestNeeds
import TestSupport
import Testing

@testable import Execution

struct RunOutcomeTests {
  /// Mirrored queues lost messages; classic and quorum queues are valid.
  private static let lossy = "nofaults"
  /// A valid run of a mirrored queue.
  private static let clean = "clean-faulted"

  private static func result(_ name: String, expecting text: String = "") throws -> CompareResult {
    let path = "Tests/App/CommandLineTests/Runs/\(name)/results.json"
    var result = try ResultsFile.read(ProjectFiles.text(path))
    if !text.isEmpty { result.expectation = try Expectation(parsing: text) }
    return result
  }

  private static func outcome(_ result: CompareResult) -> RunOutcome {
    RunOutcome(result, isExpectationExplicit: true)
  }

  private static func inconclusive(_ result: CompareResult) -> CompareResult {
    var changed = result
    changed.run.warnings.append(RunWarning(.truncated, "the history ends early"))
    return changed
  }

  @Test(
    .needs(.time),
    arguments: [lossy, clean, "dead-letters", "lost-unproved", "undrained-unproved"],
    [
      "", "mirrored:lost>0", "mirrored:valid", "mirrored:lost=0", "run:invalid", "run:unknown",
      "control:valid", "mirrored:lost>0 quorum:invalid",
    ])
  func findingsAgreeWithTheExitCodeOfCompare(name: String, expectation: String) throws {
    let stored = try Self.result(name, expecting: expectation)
    for result in [stored, Self.inconclusive(stored)] {
      for isExplicit in [false, true] {
        let job = RunRequest.Outcome(
          result: result,
          isExpectationExplicit: isExplicit)
        let outcome = RunOutcome(result, isExpectationExplicit: isExplicit)
        let fails = outcome.findings.contains { !$0.isExpected }
        let code: Int32 = fails ? 1 : (outcome.inconclusive == nil ? 0 : 2)
        #expect(job.exitCode == (result.expectation?.isMet(by: result) == true ? 0 : code))
        if expectation.isEmpty { #expect(code == result.verdict.exitCode) }
        if !result.run.doubts.isEmpty { #expect(code != 0) }
      }
    }
  }

  @Test(
    arguments: [
      (lossy, "", ["mirrored at-least-once"]),
      (lossy, "mirrored:valid", ["mirrored at-least-once"]),
      (lossy, "mirrored:lost=0", ["mirrored at-least-once"]),
      (lossy, "mirrored:lost>0", []),
      (lossy, "mirrored:lost>0 quorum:invalid", ["quorum expectation not met"]),
      (clean, "mirrored:lost>0", ["mirrored expectation not met"]),
      (clean, "run:invalid", ["expectation not met"]),
    ] as [(String, String, [String])])
  func unexpectedFindings(name: String, expectation: String, titles: [String]) throws {
    let outcome = Self.outcome(try Self.result(name, expecting: expectation))
    let unexpected = outcome.findings.filter { !$0.isExpected }
    #expect(unexpected.map(\.signature.text) == titles)
    #expect(!outcome.findings.contains { outcome.held.contains($0.signature) })
  }

  @Test(arguments: [
    ("isolate", true), ("restart", true), ("reset-clients", false), ("slow-links", false),
  ])
  func aLossIsDocumentedOnlyAfterNodesFailed(fault: String, isDocumented: Bool) throws {
    var result = try Self.result(Self.lossy, expecting: "quorum:confirmed>0")
    let began = FaultEvent(fault: FaultID(0), name: fault, stage: .began, nodes: [], detail: "")
    result.run.timeline.faults = [FaultRecord(at: .zero, began)]
    result.run.timeline.brokerEvents = []
    for purpose in [RunFindings.Purpose.search, .assessment, .test(isExpectationExplicit: true)] {
      #expect(
        RunFindings(result, for: purpose).violations.map(\.exemption) == [
          isDocumented ? .documentedLoss : nil
        ])
    }
    result.expectation = try Expectation(parsing: "mirrored:confirmed>0")
    #expect(Self.outcome(result).findings.map(\.isExpected) == [false])
    result.run.timeline.faults[0].at = .zero + .seconds(86_400)
    #expect(RunFindings(result, for: .search).verdict == .invalid)
  }

  @Test func nothingAboutFaultsExcusesTheControlRun() throws {
    var result = try Self.result(Self.lossy, expecting: "mirrored:lost>0")
    result.control = result.run
    let findings = Self.outcome(result).findings
    #expect(findings.map(\.signature.isControl) == [false, true])
    #expect(findings.map(\.isExpected) == [true, false])
  }

  @Test func figuresAndHeldGuaranteesAreKept() throws {
    let result = try Self.result(Self.lossy)
    let outcome = Self.outcome(result)
    #expect(outcome.figures.map(\.queueType) == [.plain, .mirrored, .quorum])
    #expect(outcome.figures.map { $0.lost > 0 } == [false, true, false])
    #expect(outcome.held.contains(FindingSignature(queueType: .quorum, guarantee: "at-least-once")))
    #expect(Self.outcome(Self.inconclusive(result)).held.isEmpty)
  }

  @Test func aViolationInTheControlRunSaysSo() throws {
    var result = try Self.result(Self.clean)
    result.control = try Self.result(Self.lossy).run
    let outcome = Self.outcome(result)
    #expect(outcome.findings.map(\.signature.withoutCrashSite) == [sampleLoss.signature])
    #expect(outcome.findings.first?.signature.text.contains("control run") == true)
    #expect(!outcome.held.contains(sampleLoss.signature))
  }

  @Test(
    arguments: [
      ("rabbit_prequeue", "{badmatch,1}", "gm", "gm:apply/3"),
      ("rabbit_prequeue", "badarg", "maps", "maps:apply/3"),
      ("rabbit_prequeue", "{nodedown,a}", "gm", nil),
      ("rabbit_channel", "badarg", "rabbit_classic_queue", nil),
      ("ra_server_proc", "function_clause", "rabbit_fifo", nil),
    ] as [(String, String, String, String?)])
  func crashSiteOfMirroredQueues(
    process: String, reason: String, module: String, site: String?
  ) throws {
    var result = try Self.result(Self.lossy)
    let detail =
      "crash-report: crasher: initial call: \(process):init/1 pid: <0.7.0> "
      + "exception exit: {\(reason), [{\(module),apply,3, [{line,9}]}]}"
    let event = BrokerEvent(kind: .logged, node: NodeID(1), detail: detail)
    result.run.timeline.brokerEvents = [BrokerRecord(at: Instant(nanoseconds: 0), event)]
    let finding = try #require(Self.outcome(result).findings.first)
    #expect(finding.signature.crashSite == site)
  }
}
