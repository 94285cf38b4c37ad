public import Harness
public import Operations

/// Publishers with confirms and consumers that poll with basic.get, on every node and queue.
///
/// A get has an invocation and a response, which a pushed delivery lacks, so the history can be
/// checked for linearizability.
public struct LinearizableWorkload: Workload {
  /// The name on the command line.
  public static let name = "linearizable"
  /// One sentence for help.
  public static let summary = "publish with confirms, poll with basic.get, check linearizability"
  /// The parameters and their defaults.
  public static let parameters = Publishing.parameters + Polling.parameters

  /// The default requirements, and the linearizability that the queue type claims.
  public static func requirements(of queue: QueuePlan, isFaulted: Bool) -> Requirements {
    var requirements = Requirements.usual(of: queue.kind, isFaulted: isFaulted)
    requirements.claimed += Requirements.linearizability(of: queue.kind, isFaulted: isFaulted)
    return requirements
  }

  private let publishing: Publishing

  /// The workload with these parameters.
  public init(seed: UInt64, parameters: WorkloadSettings) {
    publishing = Publishing(seed: seed, settings: parameters)
  }

  /// Publishers and polling consumers on every node and queue.
  public func clients(nodes: [NodeID], queues: [QueueDescription]) -> [ClientPlan] {
    let settings = publishing.settings
    return Combination(
      seed: publishing.seed, settings: settings, [(.pollers, settings["getters-per-node"])]
    )
    .clients(nodes: nodes, queues: queues)
  }
}
