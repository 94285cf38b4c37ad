import Broker
import Environment
import Harness
import Operations

extension SimulatedCluster {
  /// Whether no host, link, disk, alarm or synchronisation gives a publisher a reason to wait.
  var isCalm: Bool {
    guard network.isUnimpaired, isFullyConnected else { return false }
    if mayHoldLinks, settings.mutesElected || settings.environment.stalled > 0 { return false }
    return ids.allSatisfy { node in
      let host = host(node)
      guard host.serves, host.diskHealth.isHealthy, host.diskFreeAt <= executor.now + .seconds(1)
      else { return false }
      return host.process?.ask { broker in
        !broker.mayBlockPublishers && ids.indices.allSatisfy { broker.isMirrorPeer(UInt32($0)) }
      } ?? false
    }
  }
}

extension SimulatedSystem {
  /// Describes a publisher that was blocked without a reason; nil if none was.
  ///
  /// It lets the nodes run on, so call it after everything else has been read from them. A run that
  /// could not drain a queue is not examined, because it is not valid anyway.
  func blockedPublisher(in history: History, of plan: TestPlan) -> String? {
    let drained = history.events.count { timed in
      if case .broker(let event) = timed.event { event.kind == .drained } else { false }
    }
    guard drained == plan.queues.count else { return nil }
    var stalls = PublisherStalls(
      calm: cluster.calm, acceptsNacks: plan.queues.contains { $0.dropPolicy.rejectsPublishes })
    if let stall = stalls.first(in: history) { return stall }
    guard cluster.network.isUnimpaired else { return nil }
    return try? executor.run { await self.probe(plan) }
  }

  private func probe(_ plan: TestPlan) async -> String? {
    let probes = nodes.filter { cluster.host($0).serves }.map {
      PublishProbe(of: $0, in: self, plan: plan)
    }
    let limit = LivenessPlan(plan).progressDeadline
    let deadline = executor.now + limit
    while let probe = probes.first(where: { !$0.waiting.isEmpty }), !Task.isCancelled {
      if executor.now >= deadline {
        return "after the drain, \(probe.waiting[0].name) confirmed no publish through "
          + "\(probe.node) for \(limit.components.seconds) s"
      }
      await pause(.milliseconds(100))
    }
    return nil
  }
}
