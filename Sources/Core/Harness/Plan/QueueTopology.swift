import Operations

/// The exchange of the fan-out workload.
package enum FanOutExchange {
  /// Every virtual host has it, so nothing but bindings is declared, and they go with their queues.
  /// The queues of one group are bound with the name of the first as their routing key.
  package static let name = "amq.direct"
}

extension [ClientPlan] {
  /// Adds a copy of each publisher for every further queue that its publishes are routed to.
  mutating func addFanOutCopies(for queues: [QueuePlan]) {
    let publishers = filter { $0.description.role == .publisher }.map(\.description)
    for queue in queues {
      guard let first = queue.options.fanOut, first != queue.id else { continue }
      for original in publishers where original.queue == first {
        let id = ClientID(UInt32(count))
        let idle = Limited(Publishes(seed: 0, client: id.rawValue, bytes: 0...0), count: 0)
        var copy = ClientPlan(
          ClientDescription(id: id, role: .publisher, node: original.node, queue: queue.id),
          .publish(idle))
        copy.original = original.id
        append(copy)
      }
    }
  }

  /// Gives the churning clients of each queue to the first client of that queue.
  mutating func addChurners(of workload: any ChurningWorkload, in plan: TestPlan) {
    for queue in plan.queues {
      guard let index = firstIndex(where: { $0.description.queue == queue.id }) else { continue }
      var template = queue
      // A system's own default may be another number of members.
      if queue.groupSize == 0 { template.groupSize = plan.cluster.nodes }
      for var churner in workload.churners(of: template, nodes: plan.nodes) {
        churner.acknowledgesAutomatically = plan.traffic.acknowledgesAutomatically
        churner.readsFullQueues = !plan.repeatsRelease
        // A replicated queue outlives its client's node, and must still be audited.
        if queue.kind.isReplicated, churner.durability == .durable, plan.schedule.losesNode {
          churner.failoverNodes = plan.nodes
        }
        self[index].churners.append(churner)
      }
    }
  }
}
