import CanonicalJSON
import Environment
import Harness
import Operations
import Report
import Testing

@testable import Judging
@testable import Nightly

/// Generated nights, whose tables are compared with what the generator put into each queue.
@Suite struct ClaimPropertyTests {
  private static let guarantees: [Guarantee] = [.atLeastOnce, .integrity, .channelOrder, .progress]
  private static let kinds: [QueueKind] = [.plain, .mirrored, .quorum]

  /// What was drawn for one guarantee of one queue.
  private struct Fact {
    let system: String
    let kind: QueueKind
    let guarantee: Guarantee
    let isViolated: Bool
    let isPromised: Bool
    /// Whether it held in a complete run with faults.
    let isEvidence: Bool
  }

  private struct Generator {
    var draws: SeededGenerator
    var facts: [Fact] = []

    mutating func chance(_ percent: Int) -> Bool { draws.index(of: 100) < percent }

    mutating func queue(_ id: Int, _ kind: QueueKind, on version: String, counts: Bool)
      -> QueueResult
    {
      let id = QueueID(UInt32(id))
      var queue = QueueResult(
        description: QueueDescription(id: id, name: "q\(id)", kind: kind), required: [],
        findings: [], measures: [])
      for guarantee in guarantees where chance(85) {
        let judgement: Judgement =
          chance(6)
          ? .violated : chance(10) ? .unknown("x") : chance(25) ? .notExercised("y") : .held
        let isPromised = chance(70)
        if isPromised, chance(50) {
          queue.required.append(guarantee)
        } else if isPromised {
          queue.claimed.append(guarantee)
        }
        queue.findings.append(Finding(guarantee: guarantee, queue: id, judgement: judgement))
        facts.append(
          Fact(
            system: "rabbitmq " + version, kind: kind, guarantee: guarantee,
            isViolated: judgement == .violated,
            isPromised: isPromised, isEvidence: counts && judgement == .held))
      }
      return queue
    }

    mutating func run(_ kinds: [QueueKind], on version: String, isControl: Bool) -> RunResult {
      let isSpoiled = chance(15)
      let queues = (kinds + (chance(40) ? kinds : [])).enumerated().map {
        queue($0, $1, on: version, counts: !isSpoiled && !isControl)
      }
      let judgement = RunJudgement(
        queues: queues, schedule: PlannedSchedule(name: "s", steps: []), timeline: RunTimeline(),
        warnings: isSpoiled ? [RunWarning(chance(50) ? .hostFailure : .shortLoad, "z")] : [])
      let identity = RunIdentity(
        name: "s", seed: 1, systemName: "rabbitmq", systemVersion: version, directory: "",
        planDigest: "",
        startedAtUnixNanoseconds: 0, duration: .zero)
      let cluster = ClusterPlan(
        nodes: 3, partitionHandling: .ignore, netTick: .seconds(5), bootDeadline: .seconds(9))
      return RunResult(
        identity: identity, cluster: cluster, environment: [], judgement: judgement, reproduce: "")
    }

    mutating func night(_ number: Int) throws -> Night {
      let cells = ["a", "b", "c"].map(sampleCell)
      var records: [RunRecord] = []
      for (place, cell) in cells.enumerated() {
        let version = place == 0 ? "4.2.5" : "3.13.7"
        for seed in 0..<draws.index(of: 3) {
          let own = kinds.filter { $0 == .quorum || chance(60) }
          let control = chance(20) ? run(own, on: version, isControl: true) : nil
          let result = CompareResult(control: control, run: run(own, on: version, isControl: false))
          var record = sampleRecord(cell, seed: UInt64(seed))
          record.outcome = RunOutcome(result, isExpectationExplicit: false)
          records.append(
            try RunRecord(JSONReader(JSONValue(parsing: record.json.text()), path: "$")))
        }
      }
      return sampleNight(number, cells: cells, records: records)
    }
  }

  @Test func noCellHoldsAgainstTheEvidenceAndNoAcceptanceChangesOne() throws {
    var (statuses, changedCodes) = ([ClaimStatus: Int](), 0)
    var everything = AcceptedFinding(reason: "all")
    everything.cause = .any
    for seed in UInt64(1)...150 {
      var generator = Generator(draws: SeededGenerator(seed: seed, stream: 1))
      var (strict, lenient) = (FindingTracker(), FindingTracker())
      for number in 1...3 {
        generator.facts = []
        var night = try generator.night(number)
        let summary = strict.add(night)
        night.plan.accepted = [everything]
        let accepted = lenient.add(night)
        #expect(accepted.json["claims"] == summary.json["claims"], "seed \(seed), night \(number)")
        if accepted.exitCode != summary.exitCode { changedCodes += 1 }
        let table = accepted.claims()
        for column in table.columns {
          for guarantee in Self.guarantees {
            let cell = try #require(table.cell(.guarantee(guarantee), in: column))
            let own = generator.facts.filter {
              $0.system == column.broker.stored && $0.kind == column.kind
                && $0.guarantee == guarantee
            }
            let place: Comment = "seed \(seed), night \(number), \(column.kind) \(guarantee)"
            if cell.status == .held {
              #expect(
                !own.contains(where: \.isViolated) && own.contains(where: \.isEvidence), place)
            }
            let isViolated = own.contains { $0.isViolated && $0.isPromised }
            #expect((cell.status == .violated && cell.earlierNight == nil) == isViolated, place)
            statuses[cell.status, default: 0] += 1
          }
        }
      }
    }
    #expect(ClaimStatus.allCases.allSatisfy { statuses[$0, default: 0] > 100 } && changedCodes > 50)
  }
}
