import Broker
import BrokerAdapter
import BrokerServer
import CanonicalJSON
import Configurations
package import Environment
package import Harness
package import Operations
package import SystemControl
import Systems

extension EmbeddedSystem: QueueAdministration {
  private static let commandTimeout = Duration.seconds(30)

  /// Sets the policy of each of these queues, and leaves those of others.
  package func setMirroring(
    _ mirroring: Harness.Mirroring, of queues: [QueuePlan]
  ) async throws(SystemFailure) {
    for queue in queues {
      guard let policy = Policy(of: queue, mirroring: mirroring) else { continue }
      _ = try await askAnyNode(.setPolicy(policy))
    }
  }

  /// The mirroring that the queues have, according to the first node that answers.
  package func mirroring(of queues: [QueuePlan]) async throws(SystemFailure) -> [String] {
    guard case .queues(let reports) = try await askAnyNode(.queues(queues.map(\.name))) else {
      throw SystemFailure(.failed, "no node reported its queue status")
    }
    let inForce = try await policies()
    return MirroringWords.words(of: queues, reports: reports, policies: inForce)
  }

  package func words(for mirroring: Harness.Mirroring) -> String {
    MirroringWords.words(for: mirroring)
  }

  /// Asks the master to synchronise its mirrors.
  package func synchronise(_ queue: QueuePlan) async throws(SystemFailure) {
    for node in nodes {
      guard let master = try? await queueStates([queue.name], on: node).first?.leader else {
        continue
      }
      _ = try await control(of: master).ask(.syncQueue(queue.name), timeout: Self.commandTimeout)
      return
    }
    throw SystemFailure(.failed, "cannot synchronise \(queue.name): it has no running master")
  }

  /// Asks the node that leads the queue to hand it over.
  package func transferLeader(
    of queue: QueuePlan, to node: NodeID
  ) async throws(SystemFailure) {
    let leader = try await queueStates([queue.name], on: node).first?.leader
    _ = try await control(of: leader ?? node).ask(
      .transferLeader(queue: queue.name, to: node.description), timeout: Self.commandTimeout)
  }

  /// Sets the policies of the queues, and removes those of an earlier call.
  func replacePolicies(for queues: [QueuePlan]) async throws(SystemFailure) {
    let wanted = queues.compactMap { Policy(of: $0) }
    let existing = try await policies()
    for old in existing where old.isPlanned {
      if wanted.contains(where: { $0.name == old.name }) { continue }
      _ = try await askAnyNode(.clearPolicy(old.name))
    }
    for policy in wanted { _ = try await askAnyNode(.setPolicy(policy)) }
  }

  private func policies() async throws(SystemFailure) -> [Policy] {
    guard case .policies(let found) = try await askAnyNode(.policies) else {
      throw SystemFailure(.failed, "no node reported its policies")
    }
    return found
  }

  /// The answer of the first node that accepts the request.
  private func askAnyNode(_ request: ControlRequest) async throws(SystemFailure) -> ControlAnswer {
    var last = SystemFailure(.failed, "no node is running")
    for node in nodes where await isSuspended(node) == false {
      do throws(SystemFailure) {
        return try await control(of: node).ask(request, timeout: Self.commandTimeout)
      } catch {
        last = error
      }
    }
    throw last
  }
}

extension EmbeddedSystem: DefinitionsImport {
  package var hasVirtualHosts: Bool { false }

  package func create(_ definitions: ApplicationDefinitions, template: QueuePlan)
    async throws(SystemFailure)
  {
    let ranked = definitions.virtualHosts[0].policies(with: template, \.description)
    for (priority, policy) in ranked.reversed().enumerated() {
      _ = try await askAnyNode(
        .setPolicy(
          Policy(
            name: policy.name, pattern: policy.pattern, priority: .init(priority),
            definition: policy.definition.json.text(),
            applyTo: Policy.Target(rawValue: policy.applyTo) ?? .all)))
    }
  }
}

extension EmbeddedSystem: EffectiveSettings {
  /// The policy of each queue with settings of the user's; throws if another one applies.
  package func effectiveSettings(of queues: [QueuePlan]) async throws(SystemFailure) -> [Setting] {
    var settings: [Setting] = []
    for queue in queues where queue.hasUserSettings {
      guard let planned = Policy(of: queue) else { continue }
      guard case .queues(let reports) = try await askAnyNode(.queues([queue.name])),
        reports.first?.policy == planned.name
      else {
        throw SystemFailure(
          .rejected,
          "the embedded broker does not apply the policy \(planned.definition) to \(queue.name)")
      }
      settings.append(Setting("effective queue \(queue.name)", "policy \(planned.definition)"))
    }
    return settings
  }
}
