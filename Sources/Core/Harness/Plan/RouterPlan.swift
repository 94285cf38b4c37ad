package import Operations

/// A client of the routing workload, which owns one queue and changes its bindings.
package struct RouterPlan: Sendable {
  /// How its queue is declared. All but the last are transient.
  package enum Lifetime: Int64, Sendable {
    case exclusive, autoDelete, transient, durable
  }

  /// A durable queue has its type and policy. The others are classic queues.
  package var template: QueuePlan
  package let node: NodeID
  package let lifetime: Lifetime
  /// Nil if it does not publish to the exchanges.
  package let publishInterval: Duration?
  package let bindInterval: Duration
  package var seed: UInt64 = 0
  package var settlingTime: Duration?
  package var failoverNodes: [NodeID] = []

  package init(
    template: QueuePlan, node: NodeID, lifetime: Lifetime, publishInterval: Duration?,
    bindInterval: Duration
  ) {
    (self.template, self.node, self.lifetime) = (template, node, lifetime)
    (self.publishInterval, self.bindInterval) = (publishInterval, bindInterval)
  }
}

/// A workload that changes bindings beside its clients.
package protocol BindingWorkload: Workload {
  /// The routers that start on a node, for one queue of the plan.
  func routers(of queue: QueuePlan, on node: NodeID) -> [RouterPlan]
}

extension [ClientPlan] {
  /// Gives the routers to the first client. Returns why the plan cannot have them, or nil.
  mutating func addRouters(of workload: any BindingWorkload, in plan: TestPlan) -> String? {
    guard !isEmpty, !plan.queueAllowances.contains(where: { $0.canLose || $0.retention != nil })
    else {
      return
        "the workload \(plan.workload.name) needs clients, and queues that keep every message; "
        + "remove --auto-ack, --transient, and any TTL, length limit or retention"
    }
    for var queue in plan.queues {
      if queue.groupSize == 0 { queue.groupSize = plan.cluster.nodes }
      for (number, var router) in plan.nodes.flatMap({ workload.routers(of: queue, on: $0) })
        .enumerated()
      {
        router.seed = plan.seed &+ UInt64(number) << 32
        router.settlingTime = plan.routeSettlingTime
        // A replicated queue outlives its router's node, and must still be audited.
        let outlivesNode =
          plan.schedule.losesNode && router.lifetime == .durable && queue.kind.usesMajority
        if plan.traffic.failsOver || outlivesNode { router.failoverNodes = plan.nodes }
        self[0].routers.append(router)
      }
    }
    return nil
  }
}

extension TestPlan {
  /// How long after the start of the drain the routers publish on every route once more, to test
  /// the bindings that the faults have left. Nil without routers or faults.
  package var routeSettlingTime: Duration? {
    let isNeeded = !schedule.steps.isEmpty && queueDescriptions.contains(where: \.isRoutingTemplate)
    return isNeeded ? cluster.netTick + .seconds(2) : nil
  }
}
