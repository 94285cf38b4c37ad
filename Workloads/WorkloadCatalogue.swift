package import Environment
public import Harness

/// All workloads, by name.
public enum WorkloadCatalogue {
  /// The built-in workloads, then those that this program adds.
  public static var all: [any Workload.Type] {
    let added = Extensions.installed.workloads
    return builtIn + later.filter { own in !added.contains { $0.name == own.name } } + added
  }

  /// The workloads whose behaviours are fixed, among which a search draws by default.
  package static var fixed: [any Workload.Type] {
    all.filter { $0 != GeneratedWorkload.self && $0 != CombinedWorkload.self }
  }

  /// Those added since StoatKit was released. A program's own workload may have the same name.
  private static let later: [any Workload.Type] = [
    RoutingWorkload.self, GeneratedWorkload.self, CombinedWorkload.self,
  ]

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
