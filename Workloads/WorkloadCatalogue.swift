package import Environment
public import Harness

/// All workloads, by name.
public enum WorkloadCatalogue {
  /// The built-in workloads, then those that this program adds.
  public static var all: [any Workload.Type] { builtIn + Extensions.installed.workloads }

  /// In the order in which help lists them.
  package static let builtIn: [any Workload.Type] = [
    QueueWorkload.self, RequeueWorkload.self, DeadLetterWorkload.self,
    SingleActiveConsumerWorkload.self, LockWorkload.self, TasksWorkload.self,
    LinearizableWorkload.self, PushPollWorkload.self,
    FanOutWorkload.self, QueueChurnWorkload.self, ConsumerChurnWorkload.self,
  ]

  /// The workload with this name.
  public static func named(_ name: String) -> (any Workload.Type)? {
    all.first { $0.name == name }
  }
}

extension TestPlan {
  /// The clients of its workload and traffic; nil if there is no workload of that name.
  public var clients: [ClientPlan]? {
    clients(findingWorkload: WorkloadCatalogue.named)
  }

  /// The same; throws if there is no workload of that name.
  package func requireClients() throws(SystemFailure) -> [ClientPlan] {
    guard let clients else {
      throw SystemFailure(.failed, "the plan's workload \(workload.name) does not exist")
    }
    return clients
  }
}
