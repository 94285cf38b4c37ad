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

  /// Above this message size, the publishers' buffers need a limit in bytes too.
  private static let largeMessage: Int64 = 1 << 20
  /// The most bytes of large messages that may wait for confirms while the broker is stalled.
  private static let maximumUnconfirmedBytes: Int64 = 4 << 30

  private static let intervalName = "publish-interval-ns"

  /// The parameters that cause it.
  let settings: [WorkloadSettings.Entry]
  let description: String

  /// A minimum above its maximum. Pairs are found by name: `payload-min-bytes` belongs to
  /// `payload-max-bytes`.
  static func ofBounds(in plan: TestPlan) -> WorkloadProblem? {
    guard plan.groups.isEmpty else { return ofGroups(in: plan) { ofBounds(in: $0) } }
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

  /// Traffic that the workload does not support, more clients than the checkers accept, too many
  /// large messages, or a message rate above `maximumRate`.
  static func ofLoad(in plan: TestPlan) -> WorkloadProblem? {
    guard plan.groups.isEmpty else {
      if let problem = ofGroups(in: plan, { ofLoad(in: $0) }) { return problem }
      return ofClientCount(plan.clients?.count ?? 0, entries: [])
    }
    guard let type = WorkloadCatalogue.named(plan.workload.name) else { return nil }
    let layout = ClientLayout(of: plan, workload: type)
    if let problem = layout.problem { return WorkloadProblem(settings: [], description: problem) }
    let clients = layout.clients
    let entries = plan.workload.settings.entries
    if let problem = ofClientCount(clients.count, entries: entries) { return problem }
    let publishers = clients.filter { $0.description.role == .publisher }.count
    if let problem = ofLargeMessages(in: plan, publishers: publishers) { return problem }
    guard let interval = entries.first(where: { $0.name == intervalName }), interval.value > 0
    else { return nil }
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

  private static func ofClientCount(_ count: Int, entries: [WorkloadSettings.Entry])
    -> WorkloadProblem?
  {
    guard count > HistoryIndex.maximumIdentifiers else { return nil }
    return WorkloadProblem(
      settings: entries.filter { $0.name.hasSuffix("-per-node") },
      description: "the plan has \(Readable.count(count)) clients; the limit is "
        + "\(Readable.count(HistoryIndex.maximumIdentifiers)). Use fewer queues or fewer clients "
        + "per node")
  }

  /// A paced publisher keeps what it offers until the confirm deadline; an unpaced one its window.
  private static func ofLargeMessages(in plan: TestPlan, publishers: Int) -> WorkloadProblem? {
    let entries = plan.workload.settings.entries
    func value(_ name: String) -> Int64 { entries.first { $0.name == name }?.value ?? 0 }
    let largest = value("payload-max-bytes")
    guard largest > largeMessage else { return nil }
    let mean = (value("payload-min-bytes") + largest) / 2
    let interval = value(intervalName)
    let perPublisher =
      interval > 0 ? max(1, plan.deadlines.confirm.nanoseconds / interval) : value("window")
    let bytes = Double(mean) * Double(perPublisher) * Double(publishers)
    guard bytes > Double(maximumUnconfirmedBytes) else { return nil }
    let advice = interval > 0 ? "a lower --rate" : "a smaller --set window"
    return WorkloadProblem(
      settings: entries.filter { $0.name == "payload-max-bytes" || $0.name == intervalName },
      description: "messages of up to \(ByteSize.written(Int(largest))) could make the publishers "
        + "buffer more than \(ByteSize.written(Int(maximumUnconfirmedBytes))) during a fault. Use "
        + "\(advice), a smaller --size or fewer queues")
  }

  /// The first problem of either kind.
  static func first(in plan: TestPlan) -> WorkloadProblem? {
    ofBounds(in: plan) ?? ofBehaviours(in: plan) ?? ofLoad(in: plan)
  }
}
