import Environment
import Harness
import Operations
import Testing

@testable import Judging

/// A classic queue on n1 and a quorum queue on three nodes have both lost messages.
@Suite struct DestroyedQueueRuleTests {
  struct Case: Sendable {
    let faults: [(kind: FaultKind, node: UInt32)]
    let blamed: [QueueKind]
  }

  static let cases: [Case] = [
    Case(faults: [(.kill, 1)], blamed: [.plain, .quorum]),
    Case(faults: [(.wipe, 2)], blamed: [.plain, .quorum]),
    Case(faults: [(.wipe, 1)], blamed: [.quorum]),
    Case(faults: [(.wipe, 2), (.killForever, 3)], blamed: [.plain]),
    Case(faults: [(.removeMember, 2), (.killForever, 3)], blamed: [.plain]),
    Case(faults: [(.removeMember, 3), (.killForever, 3)], blamed: [.plain, .quorum]),
    Case(faults: [(.replaceNode, 1), (.replaceNode, 2), (.replaceNode, 3)], blamed: [.quorum]),
  ]

  @Test(arguments: cases) func onlyAQueueWithoutEnoughReplicasIsExcused(_ sample: Case) {
    let plan = SimulationSamples.plan()
    var events: [TimedEvent] = []
    for (index, fault) in sample.faults.enumerated() {
      for stage in [FaultStage.began, .proved] {
        let event = FaultEvent(
          fault: FaultID(UInt32(index)), name: fault.kind.rawValue, stage: stage,
          nodes: [NodeID(fault.node)], detail: "")
        events.append(TimedEvent(at: .zero, .fault(event)))
      }
    }
    var destroyed = DestroyedQueues(plan)
    destroyed.observe(events.span)
    let losses = plan.queues.map {
      Finding(guarantee: .atLeastOnce, queue: $0.id, judgement: .violated, violations: 1)
    }
    let findings = destroyed.excusing(CheckerReport(findings: losses, measures: [])).findings
    let blamed = zip(plan.queues, findings).filter { $0.1.judgement == .violated }
    #expect(blamed.map { $0.0.kind } == sample.blamed)
  }

  @Test(arguments: [([4], 1), ([4, 6], 1), ([5], 0), ([6], 0)])
  func aViolationBeforeTheDestructionStands(ends: [Int], remaining: Int) throws {
    let plan = SimulationSamples.plan()
    let wipe = FaultEvent(
      fault: FaultID(0), name: "wipe", stage: .began, nodes: [NodeID(1)], detail: "")
    let events = [TimedEvent(at: Instant.zero + .seconds(5), .fault(wipe))]
    var destroyed = DestroyedQueues(plan)
    destroyed.observe(events.span)
    let witnesses = ends.map { end in
      Witness(from: .zero, to: Instant.zero + .seconds(end), text: "an empty reply")
    }
    let found = Finding(
      guarantee: .emptyWhileReady, queue: plan.queues[0].id, judgement: .violated,
      violations: ends.count, witnesses: witnesses)
    let report = destroyed.excusing(CheckerReport(findings: [found], measures: []))
    let finding = try #require(report.findings.first)
    #expect(finding.violations == remaining && finding.witnesses.count == remaining)
    #expect((finding.judgement == .violated) == (remaining > 0))
  }
}
