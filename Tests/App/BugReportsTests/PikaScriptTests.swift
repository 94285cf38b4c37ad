import Environment
import Harness
import Operations
import Planning
import Scenarios
import Sessions
import SystemControl
import Testing

@testable import BugReports

/// What the script does for the faults of a run. BugReportTests runs one on RabbitMQ.
@Suite struct PikaScriptTests {
  private static let (n1, n2, n3) = (NodeID(1), NodeID(2), NodeID(3))

  private func script(
    _ faults: [(second: Int, Fault, [NodeID])], settings: String = "",
    symptom: Symptom.Kind = .loss,
    types: String = "quorum", version: String = "3.13.7"
  ) throws -> PikaScript {
    let yaml = "name: a\nsummary: A.\nnet-tick: 4s\ngroups: [{types: [\(types)]}]\nsteps: []\n"
    let plan = try ScenarioDraft(yaml: yaml + settings, file: "a.yaml").plan(seed: 1)
    let steps = faults.enumerated().map { index, step in
      InjectedFault(
        id: FaultID(UInt32(index)), fault: step.1, nodes: step.2, began: .seconds(step.second),
        ended: .seconds(step.second + 1))
    }
    return try PikaScript(
      "A bug", of: plan, checking: plan.queues.filter { $0.kind == .quorum }, steps: steps,
      symptom: Symptom(symptom, of: .quorum),
      defaults: .suiting(SystemDescription(name: "rabbitmq", version: version, settings: [])),
      enablesKhepri: false)
  }

  private func lines(of script: PikaScript, without omitted: Ingredient? = nil) -> [String] {
    Array(script.text(controlling: omitted).textLines.drop { !$0.hasPrefix("assert within(60") })
  }

  @Test(arguments: [(2, false), (8, true)])
  func onlyAPartitionThatWasDetectedIsAwaited(seconds: Int, isAwaited: Bool) throws {
    let faults: [(Int, Fault, [NodeID])] = [
      (1, .partition(.isolate(.random)), [Self.n3]), (1 + seconds, .heal(nil), []),
    ]
    let waits = try lines(of: script(faults)).filter { $0.contains(#"link("n1", "n3""#) }
    #expect(waits.count == (isAwaited ? 2 : 0))
  }

  @Test func aNodeIsStartedOnlyAfterItsFailpointHasKilledIt() throws {
    let function = try #require(ErlangFunction("ra_log:append/2"))
    let script = try script([
      (1, .atCall(.kill, .random, function, FaultOptions()), [Self.n2]),
      (3, .start(.random), [Self.n2]),
    ])
    let marks = ["failpoint(\"n2\", \"{ra_log, append", "was_called", "kill -0", "rabbitmq-server"]
    let order = lines(of: script).compactMap { line in marks.firstIndex { line.contains($0) } }
    #expect(order == [0, 1, 2, 3])
    let files = StandaloneFiles(nodes: 3, script: script.text(controlling: nil), settings: []).all
    #expect(files.contains { $0.name == "stoat_failpoint.erl" })
  }

  @Test func aHealKeepsWhatAnotherFaultDrops() throws {
    let script = try script([
      (1, .cutLink(.random), [Self.n1, Self.n2]), (2, .cutLink(.random), [Self.n1, Self.n3]),
      (3, .heal(FaultID(0)), []),
    ])
    let commands = lines(of: script).drop { $0 != "# End the earlier fault." }
      .filter { $0.hasPrefix("on(") }
    #expect(
      commands == [
        #"on("n1 n2", "nft flush set ip faults dropped")"#,
        #"on("n1", "nft add element ip faults dropped { n3 }")"#,
        #"on("n1 n3", "nft flush set ip faults dropped")"#,
      ])
  }

  @Test func theControlSkipsAFaultAndWhatUndoesIt() throws {
    let script = try script([(1, .kill(.random), [Self.n2]), (3, .start(.random), [Self.n2])])
    #expect(script.ingredients == [.fault(FaultID(0))])
    let ofNode = lines(of: script, without: .fault(FaultID(0))).filter {
      $0.contains(#"("n2""#)
    }
    #expect(ofNode.count == 3 && ofNode.allSatisfy { $0.hasPrefix("    ") })
  }

  @Test(arguments: [
    Fault.powerLoss(.random, FaultOptions()), .clockJump(.random, FaultOptions()),
    .slowLinks(.random, LinkConditions()), .partition(.oneWay(.random, onlyStream: true)),
  ])
  func otherFaultsAreRefusedByName(fault: Fault) {
    let refusal = #expect(throws: ScriptRefusal.self) { try script([(1, fault, [Self.n1])]) }
    #expect(refusal?.reason.contains(fault.name) == true)
  }

  @Test func aKillInsideANodeNeedsItsQueue() {
    let lines = """
      {"version":1,"fault":0,"name":"crash-leader","stage":"began","nodes":["n1"],"detail":""}
      {"version":1,"fault":1,"stage":"proved","evidence":{"figures":[{"name":"affected","value":1},\
      {"name":"queues","value":2}]}}
      {"version":1,"traffic":{"fault":1}}
      """
    let evidence = StepEvidence(faultsFile: lines)
    #expect([0, 1].map { evidence.crashedQueue(of: FaultID($0)) } == [nil, QueueID(2)])
    #expect(throws: ScriptRefusal.self) { try script([(1, .crash(.leader, .random), [Self.n1])]) }
  }

  @Test(arguments: ["x-message-ttl", "x-max-length", "x-delivery-limit"])
  func aLossBesideIntendedDropsIsRefused(key: String) {
    let refusal = #expect(throws: ScriptRefusal.self) {
      try script([], settings: "queue-args: {\(key): 9}")
    }
    #expect(refusal?.reason.hasSuffix(key) == true)
  }

  @Test func aScriptHasOnlyThePartsThatItUses() throws {
    let text = try script([], symptom: .stall).text(controlling: nil)
    let functions = text.textLines.filter { $0.hasPrefix("def ") }.map {
      $0.dropFirst(4).prefix { $0 != "(" }
    }
    #expect(
      functions == [
        "within", "await_publishes", "start", "publish", "consume", "find_stalled_clients",
      ])
    #expect(!text.contains("import re\n") && !text.contains("# if "))
  }

  @Test func aQueueMustBeEmptyBeforeMessagesCountAsLost() throws {
    let last = try lines(of: script([])).suffix(3)
    #expect(last.first?.hasPrefix(#"assert not find_stuck_messages(["quorum1"], "n1")"#) == true)
    #expect(last.contains(#"bug = find_lost_messages(["quorum1"])"#))
  }

  @Test(arguments: [Symptom.Kind.loss, .stall, .stuckMessages])
  func onlyTheFindingsQueuesAreChecked(symptom: Symptom.Kind) throws {
    let script = try script([], symptom: symptom, types: "mirrored, quorum")
    let checks = lines(of: script).filter { $0.contains("find_") }
    #expect(!checks.isEmpty && checks.allSatisfy { $0.contains(#"(["quorum2"]"#) })
    #expect(script.text(controlling: nil).contains(#"queue_declare("mirrored1""#))
  }

  /// With RabbitMQ 4's default limit, requeued messages would be dropped and count as lost.
  @Test(arguments: [("3.13.7", false), ("4.2.5", true)])
  func aQueueHasTheDeliveryLimitOfTheRun(version: String, hasLimit: Bool) throws {
    let text = try script([], version: version).text(controlling: nil)
    #expect(text.contains(#""x-delivery-limit": 1000000000"#) == hasLimit)
  }

  @Test func theStepsDescribeTheClients() throws {
    let yaml = """
      name: a
      summary: A.
      steps: []
      groups:
        - types: [quorum]
          workload:
            name: queue
            set: {payload-min-bytes: 7000, payload-max-bytes: 7000, prefetch: 3, hold: 250ms}
      """
    let sentences = try WorkloadSteps(ScenarioDraft(yaml: yaml, file: "a.yaml").plan(seed: 1))
      .sentences
    #expect(sentences.count == 2 && sentences.allSatisfy { $0.contains("quorum1") })
    #expect(sentences.contains { $0.contains("of 7000 bytes") })
    #expect(sentences.contains { $0.contains("prefetch of 3") && $0.contains("after 250") })
  }

  @Test func aQueueArgumentStaysText() throws {
    let script = try script([], settings: #"queue-args: {x-note: "a\") or exit(\"\\"}"#)
    #expect(script.text(controlling: nil).contains(#""x-note": "a\") or exit(\"\\"}"#))
  }
}
