package import Harness
import Judging

/// Decides which runs fit into the time of an assessment.
package struct AssessmentBudget: Sendable {
  private static let mostRounds = 100

  /// When the last run must have ended; the rest of the budget is for teardown and the page.
  package let deadline: Duration
  /// What boot, setup, drain and checking take for three nodes on two cores.
  private let defaultOverhead: Duration
  /// What they took in the runs so far.
  private var overheads: [Duration] = []

  package init(_ budget: Duration, on system: SystemSpec) {
    deadline = budget - min(.seconds(20), budget / 10)
    defaultOverhead = .seconds(system.broker == .rabbitmq ? 30 : 5)
  }

  /// Records how long a run took.
  package mutating func record(_ plan: TestPlan, took duration: Duration) {
    overheads.append(duration - plan.load)
  }

  /// The median overhead counts, because one stuck drain says little about the next run. A run that
  /// reproduces a bug may wait for the whole drain timeout.
  package func estimate(_ plan: TestPlan, isBug: Bool) -> Duration {
    let median = overheads.isEmpty ? Duration.zero : overheads.sorted()[(overheads.count - 1) / 2]
    let overhead = max(median, defaultOverhead * max(3, plan.cluster.nodes) / 3)
    return plan.load + overhead + (isBug ? plan.deadlines.drain : Duration.zero)
  }

  /// Why a run cannot start now; nil if it fits.
  package func refusal(of plan: TestPlan, isBug: Bool, elapsed: Duration) -> String? {
    let needed = estimate(plan, isBug: isBug)
    let left = max(Duration.zero, deadline - elapsed)
    if needed <= left { return nil }
    return "it needs about \(Self.words(needed)), and \(Self.words(left)) of the budget remained"
  }

  /// How many seeds fit for every scenario; at least one.
  package func rounds(of plan: AssessmentPlan) -> Int {
    var (available, round) = (deadline, Duration.zero)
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
