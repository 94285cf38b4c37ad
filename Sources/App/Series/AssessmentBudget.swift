import Capabilities
package import Planning
package import Harness
import Judging

/// Decides which runs fit into the time of an assessment.
package struct AssessmentBudget: Sendable {
  /// Enough for the standard set and the known bugs of any version, with one seed.
  package static let standard = Duration.seconds(45 * 60)

  private static let mostRounds = 100
  private static let maxTeardownTime = Duration.seconds(20)
  /// What a last step, such as a boot, and the elections after it usually take.
  private static let settlingTime = Duration.seconds(10)

  /// When the last run must have ended; the rest of the budget is for teardown and the page.
  package let deadline: Duration
  /// What boot, setup, drain and checking take for three nodes on two cores.
  private let defaultOverhead: Duration
  /// What they took in the runs so far.
  private var overheads: [Duration] = []

  package init(_ budget: Duration, on system: SystemSpec) {
    deadline = budget - min(Self.maxTeardownTime, budget / 10)
    defaultOverhead = system.traits.bootTime + system.traits.runOverhead
  }

  /// Records how long a run took.
  package mutating func record(_ plan: TestPlan, took duration: Duration) {
    overheads.append(duration - Self.load(of: plan))
  }

  /// The median overhead counts, because one stuck drain says little about the next run. A run that
  /// reproduces a bug may wait until its drain counts as stalled.
  package func estimate(_ plan: TestPlan, isBug: Bool) -> Duration {
    let median = overheads.isEmpty ? Duration.zero : overheads.sorted()[(overheads.count - 1) / 2]
    let overhead = max(median, defaultOverhead * max(3, plan.cluster.nodes) / 3)
    let stall = min(plan.deadlines.drain, LivenessPlan(plan).requeueDeadline)
    return Self.load(of: plan) + overhead + (isBug ? stall : Duration.zero)
  }

  /// The length of the load, with the extension that tests `progress` after the last step.
  private static func load(of plan: TestPlan) -> Duration {
    guard plan.checksProgress else { return plan.expectedLoad }
    let lastStep: Duration = plan.schedule.expectedLastStart
    let observation: Duration = LivenessPlan(plan).progressDeadline + LivenessPlan.margin
    let tested: Duration = lastStep + settlingTime + observation
    return min(max(plan.expectedLoad, tested), plan.load + plan.loadExtension)
  }

  /// Why a run cannot start now; nil if it fits.
  package func refusal(of plan: TestPlan, isBug: Bool, elapsed: Duration) -> String? {
    let needed = estimate(plan, isBug: isBug)
    let left = max(Duration.zero, deadline - elapsed)
    if needed <= left { return nil }
    return "it needs about \(Self.words(needed)), and \(Self.words(left)) of the budget remained"
  }

  /// A budget in whole minutes, with a quarter to spare, in which these runs fit after `elapsed`.
  func budget(for runs: [(plan: TestPlan, isBug: Bool)], after elapsed: Duration) -> Duration {
    let needed = runs.reduce(Duration.zero) { $0 + estimate($1.plan, isBug: $1.isBug) }
    let total = elapsed + needed * 5 / 4 + Self.maxTeardownTime
    return .seconds((total.components.seconds / 60 + 1) * 60)
  }

  /// How many seeds fit for every scenario; at least one.
  package func rounds(of plan: AssessmentPlan, workers: Int = 1) -> Int {
    var (available, round) = (deadline * workers, Duration.zero)
    for entry in plan.entries {
      guard let first = entry.scenario.plan else { continue }
      let needed = estimate(first, isBug: entry.scenario.bug != nil)
      if entry.scenario.role == .baseline { available -= needed } else { round += needed }
    }
    guard round > .zero else { return 1 }
    return Int(max(1, min(Double(Self.mostRounds), available / round)))
  }

  private static func words(_ duration: Duration) -> String {
    Readable.setting(.seconds(duration.components.seconds))
  }
}
