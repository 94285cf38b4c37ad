public import Harness
public import Operations

/// The workloads `queue` and `linearizable` side by side, each on queues of its own.
///
/// Prefetch and delivery order need pushed messages, and a single pushed message rules out the
/// linearizability check. Separate queues let one run check both under the same faults.
public struct PushPollWorkload: Workload {
  /// The name on the command line.
  public static let name = "push-poll"
  /// One sentence for help.
  public static let summary = "two queues per type: one with basic.consume, one with basic.get"
  /// The parameters and their defaults.
  public static let parameters = Publishing.parameters + pushParameters + Polling.parameters

  private static let pushParameters = [
    WorkloadParameter(
      "consumers-per-node", 1, in: 1...32, "basic.consume consumers per node and queue"),
    .prefetch(1),
  ]

  /// Those of `linearizable`. Its claims are not tested on a pushed queue, and so do not count.
  public static func requirements(of queue: QueuePlan, isFaulted: Bool) -> Requirements {
    LinearizableWorkload.requirements(of: queue, isFaulted: isFaulted)
  }

  private let publishing: Publishing

  /// The workload with these parameters.
  public init(seed: UInt64, parameters: WorkloadSettings) {
    publishing = Publishing(seed: seed, settings: parameters)
  }

  /// The pushed queues, followed by a polled queue for each of them.
  public static func queues(
    _ queues: [QueuePlan], parameters: WorkloadSettings
  ) -> [QueuePlan] {
    var all = queues
    for var polled in queues {
      polled.id = QueueID(UInt32(all.count))
      polled.name += ".polled"
      all.append(polled)
    }
    return all
  }

  /// Publishers on every node and queue; the second half of the queues is polled.
  public func clients(nodes: [NodeID], queues: [QueueDescription]) -> [ClientPlan] {
    let settings = publishing.settings
    return publishing.clients(nodes: nodes, queues: queues) { index in
      [index < queues.count / 2 ? settings.subscribers() : settings.getters]
    }
  }
}
