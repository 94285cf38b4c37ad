import Environment
import Harness
import Judging
import Operations
import Running
import Scans
import Scenarios

@testable import Execution
@testable import Planning
@testable import Simulator

/// One drawn run, judged from its history alone and compared with the oracle.
struct OracleTrial: Sendable {
  /// Ends a run with a planted bug, which can make a channel resend its publishes until the drain
  /// times out. That takes gigabytes; in the program, an invariant ends such a run.
  private static let mostSteps = 3_000_000

  let seed: UInt64
  /// Empty if the checkers and the oracle agree.
  private(set) var problems: [String]
  let losses: [AccountComparison.LossKind: Int]
  let exceptions: [AccountComparison.Exception: Int]
  /// Whether it is valid, although a routed message was lost with no legal drop due.
  let isValidDespiteLoss: Bool
  let confirmed: Int
  let returnedAcks: Int
  let stalls: Int
  let processorTime: Duration
  /// Whether it is honest, has at least 10 messages per second and no automatic acks.
  let mustBeUseful: Bool
  /// Why the run is unknown, without its numbers; nil if it is not.
  let doubt: String?
  /// What was drawn, to check that the seeds cover it.
  let features: [String]

  init(_ drawn: DrawnRun) throws {
    let start = Duration.ofThread
    let spec = try drawn.spec()
    let plan = spec.plan
    let record = RunRecord(seed: plan.seed)
    let outcome = try Self.run(spec, probe: record.observe)
    let judged = try HistoryJudge.judge(outcome.history, plan: plan)
    let faults = judged.run.timeline.faults.map(\.at)
    let comparison = AccountComparison(
      judged.run.queues.compactMap(\.account), with: Oracle(record, of: plan), plan: plan,
      firstFault: faults.first)
    let deliveries = DeliveryComparison(
      judged.run.queues, with: record, plan: plan, lastFault: faults.last)
    let found = RunFindings(CompareResult(simulated: judged, outcome), for: .search)

    seed = drawn.seed
    processorTime = Duration.ofThread - start
    losses = comparison.losses
    exceptions = comparison.exceptions
    isValidDespiteLoss =
      judged.verdict == .valid
      && comparison.exceptions.keys.contains { $0 == .changedBinding || $0 == .stoppedNode }
    confirmed = comparison.confirmed
    mustBeUseful = drawn.bug == nil && drawn.rate >= 10 && !drawn.hasAutomaticAcks
    doubt = found.verdict == .unknown ? found.inconclusive.map(Self.withoutNumbers) : nil
    features = Self.features(of: drawn)
    returnedAcks = deliveries.returnedAcks
    stalls = deliveries.stalls
    problems = comparison.disagreements + deliveries.disagreements
    if !losses.isEmpty, judged.verdict == .valid {
      problems.insert("the run has a true loss, and is valid", at: 0)
    }
    guard drawn.bug == nil else { return }
    problems += outcome.violations.map { "an honest node failed: \($0)" }
    problems += (found.violations + found.crashes).filter { $0.exemption == nil }
      .map { "the honest broker violated \($0.signature.text): \($0.detail)" }
  }

  var description: String {
    let kinds = AccountComparison.LossKind.allCases.filter { losses[$0] != nil }
    let head =
      "seed \(seed): \(confirmed) confirmed, \(processorTime.nanoseconds / 1_000_000) ms, "
      + "\(mustBeUseful ? "must be conclusive, " : "")true losses \(kinds), "
      + "doubt: \(doubt ?? "none"); \(features.joined(separator: ", "))"
    return ([head] + problems.prefix(3)).joined(separator: "\n  ")
  }

  /// Runs without the simulator's invariants, which RabbitMQ does not have either.
  static func run(
    _ spec: RunSpec, computesDigest: Bool = false, probe: @escaping ClusterProbe
  ) throws -> SimulatedRun.Outcome {
    var settings = try spec.simulationSettings()
    settings.computesDigest = computesDigest
    settings.checksSteps = false
    settings.checksInvariants = false
    var run = SimulatedRun(spec.plan, settings: settings)
    let hasBug = !spec.system.plantedBugs.isEmpty
    var steps = 0
    run.probe = { event, cluster in
      probe(event, cluster)
      guard case .step = event, hasBug else { return }
      steps += 1
      guard steps == mostSteps else { return }
      cluster.violate("the replicas took \(mostSteps) steps")
      cluster.halt()
    }
    return try run.run()
  }

  private static func withoutNumbers(_ text: String) -> String {
    text.split(separator: " ").map { $0.contains(where: \.isNumber) ? "N" : $0 }.prefix(16)
      .joined(separator: " ")
  }

  private static func features(of drawn: DrawnRun) -> [String] {
    var features = ["net tick \(drawn.draft.netTick.components.seconds)", "rate \(drawn.rate)"]
    if let bug = drawn.bug { features.append(bug) }
    if drawn.rate == 1 { features.append("lowest rate") }
    if drawn.rate > 400 { features.append("high rate") }
    for group in drawn.draft.groups {
      features += [group.workload] + group.kinds.map(\.rawValue)
      features += group.arguments.entries.map(\.key)
      if group.traffic.failsOver { features.append("failover") }
      if group.traffic.acknowledgesAutomatically { features.append("automatic acks") }
      if group.traffic.isTransient { features.append("transient") }
    }
    return features
  }
}
