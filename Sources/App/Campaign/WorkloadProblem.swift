import Checkers
import Environment
import Harness
import Judging
import Operations
import Workloads

/// A combination of workload parameters that cannot be run, although each is within its range.
struct WorkloadProblem: Equatable {
  /// The most messages per second that all paced publishers of a plan may offer together. It is far
  /// above what a broker takes; beyond it, the controller never catches up with its own schedule.
  static let maximumRate: Int64 = 1_000_000

  private static let intervalName = "publish-interval-ns"

  /// The parameters that cause it.
  let settings: [WorkloadSettings.Entry]
  let description: String

  /// A minimum above its maximum. Pairs are found by name: `payload-min-bytes` belongs to
  /// `payload-max-bytes`.
  static func ofBounds(in plan: TestPlan) -> WorkloadProblem? {
    let entries = plan.workload.settings.entries
    for lower in entries {
      let words = lower.name.fields(separatedBy: "-")
      guard words.contains("min") else { continue }
      let name = words.map { $0 == "min" ? "max" : $0 }.joined(separator: "-")
      guard let upper = entries.first(where: { $0.name == name }), lower.value > upper.value else {
        continue
      }
      return WorkloadProblem(
        settings: [lower, upper],
        description: "\(lower.name) (\(lower.value)) is greater than \(upper.name) "
          + "(\(upper.value)); lower the minimum or raise the maximum")
    }
    return nil
  }

  /// More clients than the checkers accept, or a message rate above `maximumRate`.
  static func ofLoad(in plan: TestPlan) -> WorkloadProblem? {
    guard let clients = plan.clients else { return nil }
    let entries = plan.workload.settings.entries
    guard clients.count <= HistoryIndex.maximumIdentifiers else {
      return WorkloadProblem(
        settings: entries.filter { $0.name.hasSuffix("-per-node") },
        description: "the plan has \(Readable.count(clients.count)) clients; the limit is "
          + "\(Readable.count(HistoryIndex.maximumIdentifiers)). Use fewer queues or fewer clients "
          + "per node")
    }
    guard let interval = entries.first(where: { $0.name == intervalName }), interval.value > 0
    else { return nil }
    let publishers = clients.filter { $0.description.role == .publisher }.count
    let perSecondAtOneNanosecond = Int64(publishers) * 1_000_000_000
    let shortest = perSecondAtOneNanosecond / maximumRate
    guard interval.value < shortest else { return nil }
    let rate = Readable.count(Int(perSecondAtOneNanosecond / interval.value))
    let limit = Readable.count(Int(maximumRate))
    let advice = "at least \(Duration.nanoseconds(shortest).written), or 0 for unpaced publishing"
    return WorkloadProblem(
      settings: [interval],
      description: "\(intervalName)=\(interval.value) (nanoseconds) with "
        + "\(Readable.counted(publishers, "publisher")) means \(rate) messages per second; the "
        + "limit is \(limit). Use an interval of \(advice)")
  }

  /// The first problem of either kind.
  static func first(in plan: TestPlan) -> WorkloadProblem? {
    ofBounds(in: plan) ?? ofLoad(in: plan)
  }
}
