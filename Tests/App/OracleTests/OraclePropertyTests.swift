import Environment
import Glibc
import Harness
import Hosts
import Operations
import TestNeeds
import Testing
import Workloads

@testable import Execution
@testable import Planning
@testable import Simulator

@Suite(.needs(.time)) struct OraclePropertyTests {
  /// `scripts/soak/oracle` sets these.
  private static let first = setting("STOAT_ORACLE_FIRST") ?? 1
  private static let count = setting("STOAT_ORACLE_SEEDS") ?? (isFull ? fullCount : 25)
  private static let jobs = setting("STOAT_ORACLE_JOBS") ?? 1
  private static let isFull = setting("STOAT_FULL_SIZE") != nil
  /// This many seeds reach every feature and every kind of loss.
  private static let fullCount: UInt64 = 300

  private static func setting(_ name: String) -> UInt64? {
    getenv(name).flatMap { UInt64(String(cString: $0)) }
  }

  private static func log(_ text: String) {
    print(text)
    fflush(nil)
  }

  private static func trial(seed: UInt64) throws -> OracleTrial {
    let trial = try OracleTrial(DrawnRun(seed: seed))
    if setting("STOAT_ORACLE_VERBOSE") == 1 { log(trial.description) }
    return trial
  }

  @Test func theAccountAgreesWithTheOracle() async throws {
    if Self.count == 1 { Self.log(DrawnRun(seed: Self.first).reproduction) }
    let trials = try await withThrowingTaskGroup(of: [OracleTrial].self) { group in
      for job in 0..<Self.jobs {
        let seeds = stride(from: Self.first + job, to: Self.first + Self.count, by: Int(Self.jobs))
        group.addTask {
          try await onOwnThread { try seeds.map(Self.trial) }
        }
      }
      return try await group.reduce(into: []) { $0 += $1 }.sorted { $0.seed < $1.seed }
    }
    for (place, trial) in trials.filter({ !$0.problems.isEmpty }).enumerated() {
      let lines =
        ["seed \(trial.seed) has \(trial.problems.count) problems"] + trial.problems.prefix(5)
        + (place < 10 ? [DrawnRun(seed: trial.seed).reproduction] : [])
      Issue.record("\(lines.joined(separator: "\n"))")
    }
    let useful = trials.filter(\.mustBeUseful)
    let unknown = useful.filter { $0.doubt != nil }
    print(Self.summary(of: trials, useful: useful.count, unknown: unknown))
    if Self.count > 1 { #expect(trials.contains { !$0.losses.isEmpty }, "no true loss") }
    guard Self.count >= Self.fullCount else { return }
    #expect(unknown.count * 20 < useful.count, "5% or more of the honest runs are unknown")
    for kind in AccountComparison.LossKind.allCases {
      #expect(trials.count { $0.losses[kind] != nil } > 0, "no true loss \(kind.rawValue)")
    }
    let expected =
      WorkloadCatalogue.fixed.map { $0.name } + QueueKind.defaults.map(\.rawValue) + [
        "net tick 5", "net tick 60", "lowest rate", "high rate", "failover", "automatic acks",
        "transient", "x-message-ttl", "x-max-length", "x-delivery-limit",
      ]
    #expect(Set(expected).subtracting(trials.flatMap(\.features)) == [])
  }

  static let rareSeeds: [UInt64] = [
    634,  // The reply to a get is lost.
    1_727,  // Routed copies are lost while the simulator delays messages.
    2_465,  // A churned message is lost just before its TTL.
    5_765,  // Dead letters await their confirms during the drain.
    7_289,  // A second master overflows.
    9_342,  // A queue overflows, and then loses its contents.
    13_635,  // A disk with a bound classic queue is to be rolled back.
  ]

  @Test(arguments: rareSeeds)
  func aSeedOfTheSoakAgrees(seed: UInt64) async throws {
    #expect(try await onOwnThread { try Self.trial(seed: seed).problems } == [])
  }

  /// The first seeds have too few true losses to notice a checker that omits one kind.
  @Test(
    arguments: [
      (196, .lateConfirm), (215, .lateConfirm), (112, .churned), (198, .churned), (134, .routed),
      (132, .routed),
    ] as [(UInt64, AccountComparison.LossKind)])
  func eachKindOfLossIsFound(seed: UInt64, kind: AccountComparison.LossKind) async throws {
    let trial = try await onOwnThread { try Self.trial(seed: seed) }
    #expect(trial.losses[kind] != nil, "choose another seed with this kind of loss")
    #expect(trial.problems == [])
  }

  @Test(arguments: [3, 4] as [UInt64]) func theProbeDoesNotChangeARun(seed: UInt64) async throws {
    let digests = try await onOwnThread {
      var spec = try DrawnRun(seed: seed).spec()
      spec.system.plantedBugs = []
      let probed = try OracleTrial.run(
        spec, computesDigest: true, probe: RunRecord(seed: seed).observe)
      return [probed.digest, try SimulatedRun(spec.plan).run().digest]
    }
    #expect(digests[0] == digests[1] && !digests[0].isEmpty)
  }

  private static func summary(of trials: [OracleTrial], useful: Int, unknown: [OracleTrial])
    -> String
  {
    func line(_ name: String, _ counts: [Int]) -> String {
      "  \(name): \(counts.reduce(0, +)) in \(counts.count) runs"
    }
    let confirmed = trials.reduce(0) { $0 + $1.confirmed }
    let time = trials.reduce(Duration.zero) { $0 + $1.processorTime }.components.seconds
    let slowest = trials.sorted { $0.processorTime > $1.processorTime }.prefix(5)
      .map { "seed \($0.seed), \($0.processorTime.components.seconds) s" }
    var lines = [
      "\(trials.count) runs with \(confirmed) confirmed messages took \(time) s of CPU time",
      "Slowest: \(slowest.joined(separator: "; "))", "True losses:",
    ]
    lines += AccountComparison.LossKind.allCases.map { kind in
      line(kind.rawValue, trials.compactMap { $0.losses[kind] })
    }
    lines.append("True losses under an exception:")
    let exceptions: [(String, AccountComparison.Exception)] =
      Oracle.Removal.allCases.map { ("also due to go (\($0.rawValue))", .dueRemoval($0)) }
      + [
        ("routed by a changed binding", .changedBinding),
        ("routed to a node that stopped", .stoppedNode),
      ]
    for (name, exception) in exceptions {
      let counts = trials.compactMap { $0.exceptions[exception] }
      if !counts.isEmpty { lines.append(line(name, counts)) }
    }
    lines += trials.filter(\.isValidDespiteLoss).map {
      "  Seed \($0.seed) is valid, with the undecided copies \($0.exceptions)"
    }
    lines.append(
      line("Acked messages that came back", trials.map(\.returnedAcks).filter { $0 > 0 }))
    lines.append(line("Stuck publishers", trials.map(\.stalls).filter { $0 > 0 }))
    let perMille = unknown.count * 1_000 / max(1, useful)
    lines.append(
      "Unknown: \(unknown.count) of \(useful) honest runs at 10 messages/s or more without "
        + "automatic acks (\(perMille / 10).\(perMille % 10)%)")
    let causes = Dictionary(grouping: unknown) { $0.doubt ?? "" }
    for (cause, runs) in causes.sorted(by: { ($1.value.count, $0.key) < ($0.value.count, $1.key) })
    {
      lines.append("  \(runs.count): \(cause) (seeds \(runs.prefix(3).map(\.seed)))")
    }
    return lines.joined(separator: "\n")
  }
}
