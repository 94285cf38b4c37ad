import Harness
import Judging
import Operations
import Testing

@testable import Diagnosis

@Suite struct CrashCauseTests {
  private static let knownSite = "rabbit_mirror_queue_slave:set_delta/2"

  private func crash(at site: String, in process: String, of type: QueueKind?) -> TrialFinding {
    let signature = FindingSignature(queueType: type, guarantee: "clean-logs", crashSite: site)
    var finding = TrialFinding(signature, detail: "")
    let line =
      "crash-report: initial call: \(process):init/1 exception exit: x in function  \(site)"
    finding.crash = CrashReport(BrokerEvent(kind: .logged, detail: line), queues: [])
    finding.known = KnownMatch(finding, version: "3.13.7") { _ in
      true
    } explains: { _ in
      true
    }
    return finding
  }

  @Test func theCrashOfAnotherQueueIsTheLastChoiceForAnError() throws {
    func report(_ site: String, _ ending: String = "") throws -> CrashReport {
      let line = "crash-report: initial call: a:init/1 exception exit: x in function  \(site)"
      return try #require(
        CrashReport(BrokerEvent(kind: .logged, detail: line + ending), queues: ["one", "two"]))
    }
    let mirror = try report(Self.knownSite, " … of queue two")
    let channel = try report("rabbit_channel:handle_method/3")
    #expect(Triage.commonCrash(in: [[mirror, channel]], of: ["one"]) == channel)
    #expect(Triage.commonCrash(in: [[mirror, channel]], of: ["two"]) == mirror)
    #expect(Triage.commonCrash(in: [[mirror, channel], [mirror]], of: ["one"]) == mirror)
    #expect(Triage.commonCrash(in: [[mirror], [channel]], of: ["one"]) == nil)
  }

  /// A mirror crashes by a known bug, and another process by an unknown one.
  @Test(
    arguments: [
      ("rabbit_channel", nil, false, true), ("rabbit_channel", .mirrored, false, true),
      ("rabbit_channel", nil, true, false), ("rabbit_prequeue", .mirrored, false, false),
    ] as [(String, QueueKind?, Bool, Bool)])
  func aChannelsCrashNeedsACauseOnlyIfCleanLogsAreRequired(
    process: String, type: QueueKind?, isRequired: Bool, isKnown: Bool
  ) throws {
    let run = try EditedRun(.mirrored, "workload: queue\ntail: 5s\nsteps: []").result().run
    var failures = RunFailures(of: run, in: "")
    let known = crash(at: Self.knownSite, in: "rabbit_prequeue", of: .mirrored)
    failures.findings = [known, crash(at: "gm:other/1", in: process, of: type)]
    failures.requiresCleanLogs = isRequired
    let bugs = FindingCause(of: known.signature, in: failures).bugs
    #expect(bugs.map(\.scenario) == (isKnown ? ["new-priority-mirror"] : []))
  }
}
