import Capabilities
import Environment
import Harness
import Operations
package import Planning
import Program
import RemoteHosts
import Scenarios
import Systems

extension ResolvedSystem {
  /// The spec, with tracing if the scenario needs it as evidence and the system has it.
  package func spec(tracing options: PlanOptions) -> SystemSpec {
    var traced = spec
    if traits.startsRabbitMQ, capabilities.supports(.option(.trace)),
      options.scenario.exercises.contains(where: { $0.queueType == .quorum })
        || options.scenario.steps.contains(where: { $0.fault.kind == .storm })
    {
      traced.tracesReplicas = true
    }
    return traced
  }

  /// Whether the traces of this system can hold what Stoat's own clients do to quorum queues.
  package func canTrace(_ options: PlanOptions) -> Bool {
    traits.startsRabbitMQ && capabilities.release != nil && capabilities.supports(.option(.trace))
      && options.applications.isEmpty
      && options.plan().tracedMessages.map { $0 <= TestPlan.maxTracedMessages } == true
  }

  /// The system with what its nodes' machines offer: their version of RabbitMQ, and FUSE. Hosts
  /// that do not answer are left to the runs, and a dry run contacts none.
  package func surveyed(isDryRun: Bool) async -> ResolvedSystem {
    guard traits.startsNodes, !traits.isVirtual else { return self }
    guard let inventory = spec.hosts else { return adopting(await offered()) }
    guard !isDryRun, let reached = try? await inventory.reachAvailable(isAlone: false).reached,
      !reached.hosts.isEmpty
    else { return self }
    let found = try? await spec.resolved(on: reached).offered()
    await reached.close()
    return adopting(found ?? capabilities)
  }

  private func adopting(_ found: SystemCapabilities) -> ResolvedSystem {
    ResolvedSystem(spec: spec, capabilities: found, hosts: nil, installations: installations)
  }

  private func offered() async -> SystemCapabilities {
    var offered = capabilities
    do {
      try await checkFUSE(onFirst: .max)
    } catch {
      let lack = Limitation(CommandFailure(error).message, effect: .unavailable)
      offered.removeFaults(where: \.needsFaultFileSystem, because: lack)
    }
    return offered
  }
}
