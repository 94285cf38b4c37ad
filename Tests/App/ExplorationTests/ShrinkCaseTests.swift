import Capabilities
import Generation
import Harness
import Operations
import Scenarios
import Testing
import Workloads

/// Edits of a scenario keep its steps consistent.
@Suite struct ShrinkCaseTests {
  private static let faults: [Fault] = [
    .pause(.node(NodeID(2))), .resume(.sameAs(FaultID(0))),
    .isolate(.random), .heal(FaultID(2)),
    .kill(.sameAs(FaultID(2))), .start(.node(NodeID(3))),
  ]

  @Test func aFrameIsHeldAroundTheTimeOfItsCrash() throws {
    var draft = failingCase().draft
    draft.load = .seconds(60)
    var observation = ShrinkObservation(steps: [])
    observation.violationTime = .seconds(25)
    let target = GenerationTarget(
      profile: .real, kinds: [.quorum], workloads: WorkloadCatalogue.all)
    let start = ShrinkCase(draft, observation: observation, target: target) { _ in true }
    let function = try #require(ErlangFunction("ra_log:resend_from/2"))
    let steps = try #require(start.holding(function, on: NodeID(2))).draft.steps
    let hold = try #require(steps.last)
    #expect(Array(steps.dropLast()) == draft.steps && hold.trigger == .at(.seconds(15)))
    #expect(hold.fault.parameter == .function(function) && hold.fault.target == .node(NodeID(2)))
    #expect(hold.fault.options[.repeatTime] == .seconds(15))
  }

  @Test func candidatesThatDifferOnlyInClientsShareARun() throws {
    var draft = failingCase().draft
    draft.groups[0].parameters = [
      .init("consumers-per-node", 16), .init("prefetch", 8), .init("payload-max-bytes", 99),
    ]
    let seen = draft.steps.indices.map {
      ShrinkObservation.Step(index: $0, began: .seconds($0 + 1), nodes: [NodeID($0 < 2 ? 2 : 3)])
    }
    let target = GenerationTarget(
      profile: .real, kinds: [.quorum], workloads: WorkloadCatalogue.all)
    let runs = [true, false].map { sharing in
      let start = ShrinkCase(draft, observation: ShrinkObservation(steps: seen), target: target) {
        _ in true
      }
      var reducer = Reducer(start, seed: 1, mode: .intermittent)
      var runs = 0
      var confirmations = CandidateBatch.Confirmations()
      while let batch = CandidateBatch.propose(1, from: &reducer, sharing: sharing).first,
        runs < 500
      {
        runs += 1
        let isolates = batch.draft.steps.contains { $0.fault.kind == .isolate }
        let failing = batch.draft.groups.filter {
          isolates && $0.parameters.contains(.init("consumers-per-node", 16))
        }.map(\.id)
        _ = reducer.record(
          batch.outcomes(failingGroups: failing.isEmpty ? nil : failing, &confirmations))
      }
      #expect(reducer.best.draft.groups.map(\.parameters) == [[.init("consumers-per-node", 16)]])
      #expect(reducer.best.draft.steps.contains { $0.fault.kind == .isolate })
      return runs
    }
    #expect(runs[0] < runs[1])
  }

  @Test func anEditOfTheClientsThatHalvesTheFailureRateIsNotKept() {
    var draft = failingCase().draft
    draft.groups[0].parameters = [.init("prefetch", 2)]
    (draft.groups[0].traffic.producers, draft.groups[0].traffic.consumers) = (1, 1)
    let target = GenerationTarget(
      profile: .real, kinds: [.quorum], workloads: WorkloadCatalogue.all)
    let start = ShrinkCase(draft, observation: ShrinkObservation(steps: []), target: target) { _ in
      true
    }
    var (reducer, confirmations) = (
      Reducer(start, seed: 1, mode: .intermittent), CandidateBatch.Confirmations()
    )
    var isLucky = false
    while let batch = CandidateBatch.propose(1, from: &reducer, sharing: true).first {
      let failing = batch.draft.groups.filter { group in
        if group.parameters.isEmpty { isLucky.toggle() }
        return isLucky || !group.parameters.isEmpty
      }
      _ = reducer.record(
        batch.outcomes(failingGroups: failing.isEmpty ? nil : failing.map(\.id), &confirmations))
    }
    #expect(reducer.best.draft.steps.isEmpty && reducer.best.draft.groups == draft.groups)
  }

  @Test func theFirstTrialForACrashDropsOtherQueuesAndAllThatFollowed() throws {
    var draft = failingCase().draft
    draft.groups = (0..<4).map { QueueGroup(id: $0, kinds: [.quorum]) }
    draft.loadExtension = .seconds(90)
    var seen = ShrinkObservation(
      steps: draft.steps.indices.map {
        ShrinkObservation.Step(index: $0, began: .seconds($0 + 1), nodes: [NodeID($0 < 2 ? 2 : 3)])
      })
    (seen.isCrash, seen.violationTime, seen.failingGroups) = (true, .milliseconds(2_500), [2])
    var target = GenerationTarget(
      profile: .real, kinds: [.quorum], workloads: WorkloadCatalogue.all)
    // Mnesia would need the final restart.
    target.usesMnesia = false
    let start = ShrinkCase(draft, observation: seen, target: target) { _ in true }
    var reducer = Reducer(start, seed: 1, mode: .intermittent)
    let trials = reducer.propose(1)
    let first = try #require(trials.first).candidate.draft
    #expect(first.steps.map(\.fault.kind) == [.pause, .resume])
    #expect(first.groups.map(\.id) == [2])
    #expect(first.load + first.loadExtension == .milliseconds(7_500))
  }

  @Test(arguments: [(16, 3), (32, nil)] as [(Int64, Int?)])
  func queuesAreTripledOnlyIfTheClusterCanCarryThem(consumers: Int64, queues: Int?) {
    var draft = failingCase().draft
    draft.groups[0].parameters = [
      .init("consumers-per-node", consumers), .init("publish-interval-ns", 50_000_000),
    ]
    let target = GenerationTarget(
      profile: .real, kinds: [.quorum], workloads: WorkloadCatalogue.all)
    let start = ShrinkCase(draft, observation: ShrinkObservation(steps: []), target: target) { _ in
      true
    }
    #expect(start.tripled(deadlines: nil)?.draft.groups.first?.queues == queues)
  }

  @Test func aPinnedDraftHitsTheNodesOfItsRun() {
    let seen = (2..<6).map {
      ShrinkObservation.Step(index: $0, began: .seconds($0 + 1), nodes: [NodeID(3)])
    }
    #expect(failingCase().draft.pinned(to: seen).steps.map(\.fault) == Self.removals[0].1)
  }

  /// Step `i` began at `i + 1` seconds, unless it is `skipped`.
  private func failingCase(skipped: [Int] = []) -> ShrinkCase {
    var draft = ScenarioDraft(
      name: "padded", summary: "Three faults.", groups: [QueueGroup(id: 0, kinds: [.quorum])],
      load: .seconds(30))
    var seen: [ShrinkObservation.Step] = []
    for (index, fault) in Self.faults.enumerated() {
      let time = Duration.seconds(index + 1)
      draft.steps.append(FaultStep(id: FaultID(UInt32(index)), at: time, fault: fault))
      if skipped.contains(index) { continue }
      seen.append(
        ShrinkObservation.Step(index: index, began: time, nodes: [NodeID(index < 2 ? 2 : 3)]))
    }
    let target = GenerationTarget(
      profile: .simulator, kinds: [.quorum], workloads: WorkloadCatalogue.all)
    return ShrinkCase(
      draft, observation: ShrinkObservation(steps: seen), target: target,
      isValid: { _ in true })
  }

  private static let node = FaultTarget.node(NodeID(3))
  private static let removals: [([UInt32], [Fault])] = [
    ([0], [.isolate(node), .heal(FaultID(0)), .kill(.sameAs(FaultID(0))), .start(node)]),
    ([0, 2], [.kill(node), .start(node)]),
    ([0, 4], [.isolate(node), .heal(FaultID(0))]),
    ([0, 2, 4], []),
  ]

  @Test(arguments: removals)
  func aFaultGoesWithItsRecovery(removed: [UInt32], remaining: [Fault]) throws {
    let edits = removed.map { ShrinkCase.Edit.removeStep(FaultID($0)) }
    let steps = try #require(failingCase().applying(edits)).draft.steps
    #expect(steps.map(\.fault) == remaining)
    #expect(steps.map { Int($0.id.rawValue) } == Array(steps.indices))
  }

  @Test func editsKeepTheirMeaningAfterRenumbering() throws {
    let first = try #require(failingCase().applying([.removeStep(FaultID(0))]))
    let second = try #require(first.applying([.removeStep(FaultID(4))]))
    #expect(second.draft.steps.map(\.fault.kind) == [.isolate, .heal])
  }

  @Test func skippedStepsGoFirst() throws {
    var reducer = Reducer(failingCase(skipped: [0, 1]), seed: 1, mode: .deterministic)
    let trials = reducer.propose(1)
    let trial = try #require(trials.first)
    #expect(trial.edits.first == .removeStep(FaultID(0)))
  }

  @Test func shorterGapsAndTailShortenTheLoad() throws {
    let edits: [ShrinkCase.Edit] = [
      .removeStep(FaultID(0)), .gap(FaultID(2), .seconds(1)), .tail(.seconds(3)),
    ]
    let draft = try #require(failingCase().applying(edits)).draft
    let times: [Duration] = [.seconds(1), .seconds(2), .seconds(3), .seconds(4)]
    #expect(draft.steps.map(\.trigger.latest) == times)
    #expect(draft.load == .seconds(7))
  }

  @Test func theLastGroupStays() {
    let result = failingCase().applying([.removeGroup(0)])
    #expect(result?.draft == nil)
  }
}

extension Fault {
  fileprivate static func isolate(_ target: FaultTarget) -> Fault { .partition(.isolate(target)) }
}
