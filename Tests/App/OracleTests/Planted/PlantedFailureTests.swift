import Checkers
import Environment
import Harness
import Hosts
import Judging
import Operations
import TestNeeds
import Testing

/// Adds one failure to an honest history, before, during and long after each kind of fault. It may
/// pass only where `DocumentedExcuses` allows that.
@Suite struct PlantedFailureTests {
  private struct Combination {
    var failure: PlantedFailure
    var type: QueueKind
    var time: DocumentedExcuses.Time
    var isAllowed: Bool
    var passes: Bool
    var passedUnderRules3: Bool
  }

  /// The steps that end a fault are tested with it.
  private static let faults = FaultKind.allCases.filter { !$0.isRestoring }

  /// Faults of nodes also hit one that holds no classic queue.
  private static func targets(of fault: FaultKind) -> [NodeID] {
    if fault == .killForever { return [NodeID(2)] }
    return [.kill, .restart, .diskFull].contains(fault) ? [NodeID(1), NodeID(2)] : [NodeID(1)]
  }

  /// The wrong passes of the last release. Only these faults are also judged by its rules.
  private static let known: [(FaultKind, PlantedFailure, DocumentedExcuses.Time)] = [
    (.memoryAlarm, .lostLetter, .longAfter), (.slowLinks, .lostCopy, .during),
    (.resetClients, .returningAck, .before),
  ]

  private static func honestRuns() throws -> [HonestRun] {
    let short = try faults.flatMap { fault in
      try targets(of: fault).map { try HonestRun(fault, on: $0) }
    }
    let mirrored: [FaultKind] = [
      .memoryAlarm, .slowLinks, .clockJump, .resetClients, .crashLeader, .isolate, .kill, .diskFull,
    ]
    let long: [(FaultKind, String)] = [
      (.isolate, "ignore"), (.isolate, "pause_minority"), (.isolate, "autoheal"),
      (.pause, "ignore"), (.drain, "ignore"), (.kill, "ignore"), (.slowLinks, "ignore"),
    ]
    return try short + mirrored.map { try HonestRun($0, on: NodeID(1), .mirrored(seconds: 4)) }
      + [FaultKind.kill, .drain].map { try HonestRun($0, on: NodeID(3), .mirrored(seconds: 40)) }
      + long.map { try HonestRun($0, on: NodeID(3), .long($1)) }
      + [FaultKind.kill, .isolate].map(HonestRun.init(stored:))
  }

  @Test func everyExemptionThatAFaultEnablesHasAPlantedFailure() {
    for exemption in Exemption.allCases {
      #expect(exemption.causes.isEmpty == (exemption.plantedFailure == nil), "\(exemption)")
    }
  }

  @Test(.needs(.time, gate: .extended)) func aFailurePassesOnlyWhereItsFaultCanCauseIt()
    async throws
  {
    let all = try await onOwnThread {
      try Self.honestRuns().flatMap { run in
        try Self.combinations(of: run).map { (run.fault, run.target, $0) }
      }
    }
    for (fault, target, each) in all where each.passes && !each.isAllowed {
      let occasion = "\(each.time.rawValue) \(fault.rawValue) \(target)"
      Issue.record("\(each.failure.rawValue) passes in a \(each.type.rawValue) queue \(occasion)")
    }
    let earlier = all.filter { $0.2.passedUnderRules3 && !$0.2.isAllowed }
    print(
      "\(all.count) combinations: \(all.count { $0.2.isAllowed }) may be excused, "
        + "\(all.count { $0.2.passes }) are")
    for fault in Self.faults {
      let planted = Set(all.filter { $0.0 == fault }.map(\.2.failure))
      #expect(planted == Set(PlantedFailure.allCases), "\(fault) lacks failures")
    }
    // The test finds the wrong passes of the last release, and excuses what is documented.
    for (fault, failure, time) in Self.known {
      #expect(earlier.contains { $0.0 == fault && $0.2.failure == failure && $0.2.time == time })
    }
    let excused = Set(all.filter(\.2.passes).map(\.2.failure))
    let neverExcused: [PlantedFailure] = [.lostWithAutomaticAcks, .lostWithLimits]
    #expect(PlantedFailure.allCases.filter { !excused.contains($0) } == neverExcused)
  }

  private static func combinations(of run: HonestRun) throws -> [Combination] {
    // These would hide or excuse the other failures.
    let apart: [PlantedFailure] = [.stalledPublisher, .nodeStaysDown]
    let together = PlantedFailure.allCases.filter { !apart.contains($0) }
    var batches: [([PlantedFailure], DocumentedExcuses.Time, Int)] = [
      (together, .before, -30), (together, .during, 0), (together, .longAfter, 38),
    ]
    switch run.variant {
    case .short:
      batches +=
        batches.map { ([.stalledPublisher], $1, $2) } + [([.nodeStaysDown], .longAfter, 38)]
    case .mirrored(seconds: 4): break
    case .long, .mirrored: batches = [(together, .afterFailover, 25)]
    }
    return try batches.flatMap { failures, time, seconds in
      try combinations(of: failures, in: run, time, at: run.faultBegan + .seconds(seconds))
    }
  }

  private static func combinations(
    of failures: [PlantedFailure], in run: HonestRun, _ time: DocumentedExcuses.Time,
    at start: Instant
  ) throws -> [Combination] {
    var planter = FailurePlanter(run.history, at: start)
    var planted: [(PlantedFailure, QueueDescription)] = []
    for failure in failures {
      for queue in failure.group.map(run.queues) ?? [run.history.header.queues[0]]
      where planter.plant(failure, in: queue) {
        planted.append((failure, queue))
      }
    }
    let today = try result(of: planter.history, run.plan, by: .current)
    let isKnown = known.contains { $0 == run.fault && failures.contains($1) && $2 == time }
    let earlier = isKnown ? try result(of: planter.history, run.plan, by: .account) : nil
    return try planted.map { failure, queue in
      let isAllowed = DocumentedExcuses.allow(
        failure, of: queue.kind, time, fault: run.fault.rawValue, on: run.target)
      return Combination(
        failure: failure, type: queue.kind, time: time, isAllowed: try #require(isAllowed as Bool?),
        passes: today.passes(failure, in: queue),
        passedUnderRules3: earlier?.passes(failure, in: queue) ?? false)
    }
  }

  /// Judges it as a search on RabbitMQ does, which excuses the most.
  private static func result(of history: History, _ plan: TestPlan, by rules: RulesVersion) throws
    -> Outcome
  {
    var plan = plan
    plan.criteria.rules = Rules(rules)
    let judged = try HistoryJudge.judge(history, plan: plan)
    let identity = RunIdentity(
      name: plan.name, seed: plan.seed, systemName: "rabbitmq", systemVersion: "4.2.5",
      directory: "", planDigest: "", startedAtUnixNanoseconds: 0, duration: judged.length)
    var result = CompareResult(
      run: RunResult(
        identity: identity, cluster: plan.cluster, judgement: judged.run, reproduce: ""))
    result.rules = rules
    return Outcome(queues: judged.run.queues, findings: RunFindings(result, for: .search))
  }

  private struct Outcome {
    var queues: [QueueResult]
    var findings: RunFindings

    func passes(_ failure: PlantedFailure, in queue: QueueDescription) -> Bool {
      func judgement(_ guarantee: Guarantee, of id: QueueID? = queue.id) -> Judgement? {
        queues.first { $0.description.id == id }?.finding(guarantee)?.judgement
      }
      switch failure {
      case .lostMessage:
        let violation = findings.violations.first {
          $0.queue == queue.name && $0.signature.guarantee == Guarantee.atLeastOnce.rawValue
        }
        return judgement(.atLeastOnce) == .held || violation?.exemption != nil
      case .lostLetter, .lostTransient, .lostWithAutomaticAcks, .lostWithLimits:
        return judgement(.atLeastOnce) == .held
      case .lostCopy: return judgement(.atLeastOnce) == .held && judgement(.routing) != .violated
      case .returningAck: return judgement(.noResurrection) != .violated
      case .reorderedLetters: return judgement(.channelOrder, of: queue.deadLetters) != .violated
      case .stalledPublisher: return judgement(.progress) == .held
      case .twoActiveConsumers: return judgement(.singleActive) != .violated
      case .repeatedGet: return judgement(.linearizableBag) != .violated
      case .vanishedQueue: return judgement(.queueLifecycle) != .violated
      case .vanishedTransientQueue: return judgement(.atLeastOnce) == .held
      case .nodeStaysDown:
        return queues[0].finding(.clusterRecovers)?.exemptions.isEmpty == false
      case .missingTable, .missingProcess:
        return !findings.crashes.contains { $0.signature.crashSite == failure.crashSite }
      }
    }
  }
}
