import Capabilities
import Generation
import Harness
import Operations

extension GenerationTarget {
  /// A system of this cost profile; for `real`, a RabbitMQ of unknown version without an upgrade.
  init(profile: SystemTraits.CostProfile, kinds: [QueueKind], workloads: [any Workload.Type]) {
    var system: SystemCapabilities =
      switch profile {
      case .simulator: .simulated(queueArguments: [])
      case .embedded: .embedded(policyKeys: [], queueArguments: [])
      case .real: .rabbitMQ(nil)
      }
    system.remove(.fault(.upgrade), because: Limitation("there is no other version"))
    self.init(system, kinds: kinds, workloads: workloads)
  }
}
