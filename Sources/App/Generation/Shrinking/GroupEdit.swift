import Harness
package import Operations
package import Scenarios
import Workloads

/// A change that makes a queue group smaller, or brings it closer to its defaults.
package enum GroupEdit: Hashable, Sendable {
  case removeKind(QueueKind)
  case queues(Int)
  case producers(Int)
  case consumers(Int)
  /// A workload parameter; nil for its default.
  case parameter(String, Int64?)
  case removeArgument(String)
  case removePolicyKey(String)
  case removeOperatorPolicyKey(String)
  case defaultMirroring, defaultGroupSize, defaultLeader
  case noResend, noAutoAck, noTransient, noBursts, noFailover, noStayConnected

  func apply(to group: inout QueueGroup) {
    switch self {
    case .removeKind(let kind): group.kinds.removeAll { $0 == kind }
    case .queues(let count): group.queues = min(count, group.queues)
    case .producers(let count):
      group.traffic.producers = min(count, group.traffic.producers ?? count)
    case .consumers(let count):
      group.traffic.consumers = min(count, group.traffic.consumers ?? count)
    case .parameter(let name, let value):
      guard let index = group.parameters.firstIndex(where: { $0.name == name }) else { return }
      if let value {
        group.parameters[index].value = value
      } else {
        group.parameters.remove(at: index)
      }
    case .removeArgument(let key): group.arguments[key] = nil
    case .removePolicyKey(let key): group.policy[key] = nil
    case .removeOperatorPolicyKey(let key): group.operatorPolicy[key] = nil
    case .defaultMirroring: group.mirroring = nil
    case .defaultGroupSize: group.groupSize = 0
    case .defaultLeader: group.leader = NodeID(1)
    case .noResend: group.traffic.resendsUnconfirmed = false
    case .noAutoAck: group.traffic.acknowledgesAutomatically = false
    case .noTransient: group.traffic.isTransient = false
    case .noBursts: group.traffic.bursts = nil
    case .noFailover: group.traffic.failsOver = false
    case .noStayConnected: group.traffic.staysCancelled = false
    }
  }

  /// `failing` is the queue type of the finding, and `parameters` are those of the workload.
  static func simplifications(
    of group: QueueGroup, failing: QueueKind?, parameters: [WorkloadParameter]
  ) -> [Simplification<GroupEdit>] {
    var found: [Simplification<GroupEdit>] = []
    func add(_ edit: GroupEdit, gain: Double = 1, risk: Double = 0.3) {
      found.append(Simplification(edit, gain: gain, risk: risk))
    }
    func lower(_ count: Int?, _ edit: (Int) -> GroupEdit) {
      if (count ?? 2) > 1 { add(edit(1), gain: 2, risk: 0.45) }
      if let count, count > 3 { add(edit(count / 2), risk: 0.4) }
    }
    for kind in group.kinds where group.kinds.count > 1 && kind != failing {
      add(.removeKind(kind), gain: 10, risk: failing == nil ? 0.4 : 0.03)
    }
    lower(group.queues) { .queues($0) }
    lower(group.traffic.producers) { .producers($0) }
    lower(group.traffic.consumers) { .consumers($0) }
    let behaviours = group.behaviours
    for entry in group.parameters {
      // A behaviour counts as much as a fault. Half of its value would not be simpler.
      if behaviours.contains(entry.name) {
        add(.parameter(entry.name, nil), gain: 40, risk: min(0.5, 1.5 / Double(behaviours.count)))
        continue
      }
      add(.parameter(entry.name, nil))
      guard let parameter = parameters.first(where: { $0.name == entry.name }),
        let value = halfway(from: entry.value, to: parameter)
      else { continue }
      add(.parameter(entry.name, value), gain: 0.3, risk: 0.5)
    }
    for entry in group.arguments.entries { add(.removeArgument(entry.key), gain: 2) }
    for entry in group.policy.entries { add(.removePolicyKey(entry.key), gain: 2) }
    for entry in group.operatorPolicy.entries { add(.removeOperatorPolicyKey(entry.key), gain: 2) }
    if group.mirroring != nil { add(.defaultMirroring) }
    if group.groupSize != 0 { add(.defaultGroupSize) }
    if group.leader != NodeID(1) { add(.defaultLeader, risk: 0.5) }
    if group.traffic.resendsUnconfirmed { add(.noResend) }
    if group.traffic.acknowledgesAutomatically { add(.noAutoAck) }
    if group.traffic.isTransient { add(.noTransient) }
    if group.traffic.failsOver { add(.noFailover) }
    if group.traffic.staysCancelled { add(.noStayConnected) }
    if group.traffic.bursts != nil { add(.noBursts, risk: 0.6) }
    return found
  }

  /// Half of a value that is far above its default; durations stay whole milliseconds.
  private static func halfway(from value: Int64, to parameter: WorkloadParameter) -> Int64? {
    let unit: Int64 = parameter.name.hasSuffix("-ns") ? 1_000_000 : 1
    let half = value / 2 / unit * unit
    return half > max(0, parameter.defaultValue) ? half : nil
  }
}

extension QueueGroup {
  /// The parameters that turn its behaviours on.
  package var behaviours: [String] {
    guard workload == CombinedWorkload.name else { return [] }
    let all = Behaviour.all.map(\.parameter.name)
    return parameters.filter { $0.value != 0 && all.contains($0.name) }.map(\.name)
  }
}
