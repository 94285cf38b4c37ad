import Workloads
import Environment
import Features
package import Harness
import Operations

extension SystemCapabilities {
  /// The required guarantees for which this system records no evidence.
  func refusals(ofRequirementsIn plan: TestPlan) -> [PlanRefusal] {
    plan.queues.flatMap(\.required).uniqued().compactMap { guarantee in
      (lack(ofEvidenceFor: guarantee) ?? Self.lack(ofConsumersFor: guarantee, in: plan)).map {
        PlanRefusal($0, subject: "the run requires \(guarantee.rawValue), but ")
      }
    }
  }

  /// Each message is at least one entry of the trace of every replica.
  func refusals(ofTracing plan: TestPlan) -> [PlanRefusal] {
    guard options.contains(.trace), plan.application == nil else { return [] }
    guard let messages = plan.tracedMessages, messages > TestPlan.maxTracedMessages else {
      return []
    }
    return [
      PlanRefusal(
        "a trace holds about a million entries, but the run publishes \(messages) messages to "
          + "quorum queues", remedy: "lower the rate or the duration, or remove --trace")
    ]
  }

  private static func lack(ofConsumersFor guarantee: Guarantee, in plan: TestPlan) -> Limitation? {
    guard guarantee == .prefetch || guarantee == .emptyWhileReady, plan.application == nil,
      let clients = plan.clients
    else { return nil }
    let isTested = clients.contains { client in
      guard case .consume(let consumption) = client.behaviour else { return false }
      guard case .push(let prefetch) = consumption.supply else {
        return guarantee == .emptyWhileReady
      }
      return guarantee == .prefetch && prefetch > 0
    }
    if isTested { return nil }
    return guarantee == .prefetch
      ? Limitation("no consumer has a prefetch limit", remedy: "remove the requirement")
      : Limitation("no client polls with basic.get", remedy: "use --workload linearizable")
  }

  private func lack(ofEvidenceFor guarantee: Guarantee) -> Limitation? {
    switch guarantee {
    case .stateMachineSafety where !traits.startsRabbitMQ,
      .diskReclaimed where !traits.startsRabbitMQ:
      return Limitation(
        "Stoat cannot look into the replicas of \(traits.name)",
        remedy: "remove the requirement, or let Stoat start RabbitMQ nodes")
    case .stateMachineSafety where !options.contains(.trace):
      let versions = RabbitMQFeature.traceableReplicas.releases
      return Limitation("it records no traces", remedy: "add --trace, with a version \(versions)")
    case .diskReclaimed: return limitation(of: .replicaFiles)
    case .progress, .clusterRecovers, .replicasAgree, .oldestPromoted:
      return limitation(of: .inspection)
    default: return nil
    }
  }
}

extension TestPlan {
  package static let maxTracedMessages = 1_000_000

  /// How many messages paced publishers send to quorum queues; nil without such queues.
  package var tracedMessages: Int? {
    guard queues.contains(where: { $0.kind == .quorum }) else { return nil }
    return (clients ?? []).map(\.description).reduce(0) { sum, client in
      guard client.role == .publisher, queues[Int(client.queue.rawValue)].kind == .quorum else {
        return sum
      }
      let settings = group(of: client.queue).workload.settings.entries
      let interval = settings.first { $0.name == "publish-interval-ns" }?.value ?? 0
      return sum + (interval > 0 ? Int(load.nanoseconds / interval) : 0)
    }
  }
}
