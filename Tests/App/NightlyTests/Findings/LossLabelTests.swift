import Environment
import Harness
import Judging
import Operations
import TestNeeds
import Testing

@testable import Diagnosis
@testable import Exploration

/// A loss is documented, or a known bug, only with a cause at its time.
@Suite struct LossLabelTests {
  private static let twoPartitions = """
    tail: 25s
    steps:
      - {at: 8s, fault: isolate, target: n1}
      - {at: 20s, fault: heal}
      - {at: 22s, fault: kill, target: n1}
      - {at: 24s, fault: start, target: n1}
      - {at: 50s, fault: isolate, target: n3}
      - {at: 62s, fault: heal}
      - {at: 64s, fault: kill, target: n3}
      - {at: 66s, fault: start, target: n3}
    """

  private static func crash(_ fault: String = "kill", of node: String = "n1") -> String {
    """
    tail: 20s
    steps:
      - {at: 12s, fault: \(fault), target: \(node)}
      - {at: 22s, fault: start, target: \(node)}
    """
  }

  @Test(arguments: [false, true])
  func aLossBeforeBetweenOrAfterPartitionsIsUnexplained(afterRequeue: Bool) throws {
    let honest = try EditedRun(.mirrored, Self.twoPartitions)
    #expect(try honest.result().verdict == .invalid)
    #expect(try RunFindings(honest.result(), for: .assessment).verdict == .valid)
    for second in [3, 31, 44, 75] {
      var edited = honest
      let planted = edited.lose(at: second, afterRequeue: afterRequeue)
      var result = try edited.result()
      #expect(planted > 0 && result.run.queues[0].undocumentedLosses == planted, "\(second)")
      #expect(RunFindings(result, for: .assessment).verdict == .invalid)
      for expectation in [
        "mirrored:lost>0", "mirrored:invalid", "run:invalid", "mirrored:lost<9999",
      ] {
        result.expectation = try Expectation(parsing: expectation)
        #expect(RunFindings(result, for: .test(isExpectationExplicit: false)).verdict == .invalid)
      }
    }
  }

  @Test(arguments: ["kill", "kill-host"], ["n1", "n2"])
  func synchronisedMirrorsLoseNothingWithOneNode(fault: String, node: String) throws {
    var run = try EditedRun(.mirrored, Self.crash(fault, of: node))
    run.lose(at: 11)
    #expect(try RunFindings(run.result(), for: .assessment).verdict == .invalid)
  }

  @Test(arguments: [6, 16]) func aLaterPartitionDoesNotExplainABadPromotion(pause: Int) throws {
    let yaml = """
      tail: 3s
      steps:
        - {at: 4s, fault: kill-host, target: n1}
        - {after: 9s, fault: start, target: n1}
        - {after: \(pause)s, fault: isolate, target: n2}
        - {after: 12s, fault: heal}
        - {after: 1s, fault: kill, target: n2}
        - {after: 1s, fault: start, target: n2}
      """
    for bug in [nil, "M15"] {
      let result = try EditedRun(.mirrored, bug: bug, yaml).result()
      #expect(RunFindings(result, for: .assessment).verdict == (bug == nil ? .valid : .invalid))
    }
  }

  @Test func aPartitionDoesNotExplainAGapInTheBacklogThatItSpared() throws {
    var run = try EditedRun(
      .mirrored, "workload: {name: queue, set: {hold: 2s}}\n" + Self.twoPartitions)
    #expect(try run.result().run.queues[0].undocumentedLosses == 0)
    let planted = run.lose(at: 5)
    #expect(try run.result().run.queues[0].undocumentedLosses == planted)
  }

  @Test func aCutThatNoNodeCanNoticeIsNoPartition() throws {
    let steps = "[{at: 5s, fault: isolate, target: n3}, {at: 6s, fault: heal}]"
    var run = try EditedRun(.mirrored, "tail: 5s\nsteps: " + steps)
    run.lose(at: 5)
    var result = try run.result()
    result.expectation = try Expectation(parsing: "mirrored:lost>0")
    #expect(RunFindings(result, for: .test(isExpectationExplicit: true)).verdict == .invalid)
  }

  /// With this seed, n3 has rejoined n1 but does not see n2 yet when n1 is killed.
  @Test func aPartlyJoinedMirrorExplainsOnlyTheLossesOfItsFailover() throws {
    let honest = try EditedRun(.mirrored, seed: 8, Self.drawnScenario(8, isMild: false))
    #expect(try honest.result().run.queues[0].undocumentedLosses == 0)
    for second in [2, 28] {
      var run = honest
      let planted = run.lose(at: second)
      #expect(try planted > 0 && run.result().run.queues[0].undocumentedLosses == planted)
    }
  }

  /// The truth is the simulator's attribution, which reads the nodes' states and not the history.
  @Test(.needs(.time)) func generatedLossesAgreeWithTheSimulator() throws {
    var (documented, caught, planted) = (0, 0, 0)
    for seed in UInt64(1)...60 {
      let bug = seed % 3 == 0 ? "M15" : nil
      let yaml = Self.drawnScenario(seed, isMild: bug != nil)
      let run = try EditedRun(.mirrored, seed: seed, bug: bug, yaml)
      let queue = try run.result().run.queues[0]
      guard queue.violates(.atLeastOnce) else { continue }
      if run.hasUnexplainedLoss {
        planted += 1
        if queue.undocumentedLosses > 0 { caught += 1 }
      } else {
        documented += 1
        #expect(queue.undocumentedLosses == 0, "seed \(seed)\n\(yaml)")
      }
    }
    #expect(documented >= 10 && planted >= 5 && caught == planted)
  }

  /// Consumers are slow, so that mirrors have a backlog to lack.
  private static func drawnScenario(_ seed: UInt64, isMild: Bool) -> String {
    var random = SeededGenerator(seed: seed)
    func pick(_ choices: String...) -> String {
      choices[Int(random.draw(below: UInt64(choices.count)))]
    }
    var lines = [
      "workload: {name: queue, set: {hold: 500ms}}", "tail: 3s",
      "mirroring: {sync: \(isMild ? "automatic" : pick("manual", "manual", "automatic"))}",
      "steps:",
    ]
    for round in 0..<(isMild ? 1 : 4) {
      let node = isMild ? "n1" : "n\((round + Int(seed)) % 3 + 1)"
      let fault = isMild ? pick("kill", "kill-host") : pick("kill", "kill", "kill-host", "isolate")
      let time = (round == 0 ? "at: " : "after: ") + pick("3s", "6s", "15s")
      lines.append("  - {\(time), fault: \(fault), target: \(node)}")
      if fault == "isolate" {
        lines += ["  - {after: 11s, fault: heal}", "  - {after: 2s, fault: kill, target: \(node)}"]
      }
      lines.append("  - {after: \(pick("1s", "9s")), fault: start, target: \(node)}")
    }
    return lines.joined(separator: "\n")
  }

  @Test(arguments: [[3], [11], [35], [11, 35]])
  func withoutTracesAKnownBugIsOnlyALead(seconds: [Int]) throws {
    var run = try EditedRun(.quorum, Self.crash())
    for second in seconds { run.lose(at: second) }
    let result = try run.result()
    var found = RunFailures(of: result.run, in: "")
    found.findings = Triage(result.run, plan: run.plan, in: "").apply(to: found.findings)
    let cause = FindingCause(
      of: FindingSignature(queueType: .quorum, guarantee: "at-least-once"), in: found)
    #expect(cause.bugs == [] && cause.lead?.scenario == "uncommitted-tail")
  }
}
