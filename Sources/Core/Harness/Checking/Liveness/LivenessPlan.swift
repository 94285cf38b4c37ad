package import Operations

/// What the liveness checkers need to know of a plan: the cluster, the queues and the deadlines.
package struct LivenessPlan: Hashable, Sendable {
  /// The time by which a run observes for longer than a deadline, since checkers sample.
  package static let margin = Duration.seconds(3)

  package let cluster: ClusterPlan
  package let queues: [QueuePlan]
  /// For each `heal` that names a step, that step.
  package let healedSteps: [FaultID: FaultID]
  /// By `slow-links` step.
  package let linkImpairments: [FaultID: LinkImpairment]
  /// What the simulator does during the load, outside the schedule.
  package private(set) var unrecordedEffects: [FaultEffect] = []
  /// The longest time that a consumer takes to process a message.
  package private(set) var processingTime = Duration.zero

  package init(cluster: ClusterPlan, queues: [QueuePlan], steps: [FaultStep] = []) {
    self.cluster = cluster
    self.queues = queues
    var healed: [FaultID: FaultID] = [:]
    var impairments: [FaultID: LinkImpairment] = [:]
    for step in steps {
      if case .slowLinks(_, let link) = step.fault {
        impairments[step.id] = LinkImpairment(link, netTick: cluster.netTick)
      }
      if case .heal(let earlier?) = step.fault { healed[step.id] = earlier }
    }
    healedSteps = healed
    linkImpairments = impairments
  }

  /// What to assume of a history without a plan: RabbitMQ's defaults.
  package init(assumingNodes nodes: Int) {
    let cluster = ClusterPlan(
      nodes: nodes, partitionHandling: .ignore, netTick: .seconds(60), bootDeadline: .zero)
    self.init(cluster: cluster, queues: [])
  }

  package init(_ plan: TestPlan) {
    self.init(cluster: plan.cluster, queues: plan.queues, steps: plan.schedule.steps)
    let holds = plan.allGroups.flatMap(\.workload.settings.entries).filter { $0.name == "hold-ns" }
    processingTime = .nanoseconds(holds.map(\.value).max() ?? 0)
    let simulator = plan.resolvedSimulator
    let settings: [(FaultEffect, [SimulatorSetting])] = [
      (.unrecordedCut, [.muteLeaders, .stalledMessages]), (.delayed, [.delayedMessages]),
      (.publishersBlocked, [.memoryLimit]),
    ]
    unrecordedEffects = settings.filter { $0.1.contains { simulator[$0] != 0 } }.map(\.0)
  }

  /// How long a client of a healthy node may go without progress. It covers failure detection, an
  /// election and a reconnect, each of which can take more than a net tick.
  package var progressDeadline: Duration { cluster.netTick * 4 + .seconds(15) }

  /// The deadline where storms are the only faults. They shorten Ra's timers, and no node has to
  /// notice that another has failed.
  package static let stormDeadline = Duration.seconds(10)

  /// How long the load may go on for clients that have not recovered. A client's deadline starts
  /// again when the cluster changes.
  package var longestStuckClientWait: Duration { (progressDeadline + Self.margin) * 2 }

  /// How long after the last change of the cluster a run waits for overdue confirms. A channel may
  /// answer only once it has detected a failure and a new leader is elected.
  package var lateConfirmDeadline: Duration { cluster.netTick * 4 }

  /// A drain that makes progress may last this many times its deadline.
  package static let drainExtension = 5

  /// How long a drain of this length may pause, besides processing time, and still make progress.
  package static func drainPause(after length: Duration) -> Duration {
    min(.seconds(10), length / 4)
  }

  /// How long a quorum queue may keep a dead letter that a full queue rejected; zero if none can be
  /// rejected. Every three net ticks, it repeats those that it last sent three net ticks before.
  package var deadLetterRetryDeadline: Duration {
    let full = queues.filter(\.dropPolicy.rejectsPublishes).map(\.id)
    let retries = queues.contains { queue in
      queue.options.deadLettersSurely && full.contains { $0 == queue.options.deadLetters }
    }
    return retries ? cluster.netTick * 6 + Self.margin : .zero
  }

  /// How long running nodes may stay partitioned after the last fault.
  package var partitionDeadline: Duration { cluster.netTick * 4 + .seconds(20) }

  /// How long a broker may take to requeue the messages of a consumer that it lost. RabbitMQ 4.3
  /// waits 60 s for a consumer on an unreachable node, after it has detected the failure.
  package var requeueDeadline: Duration { cluster.netTick * 4 + .seconds(60) }

  /// How long a node may stay down after the last fault; partition handling can restart it.
  package var rejoinDeadline: Duration { partitionDeadline + cluster.bootDeadline }
}

extension Guarantee {
  /// The guarantees whose violation a summary names even if they are not required.
  package static let alwaysReported: [Guarantee] = [.clusterRecovers, .progress, .singleActive]
}

extension QueuePlan {
  /// Whether the workload or the user's arguments declare it with a single active consumer.
  package var deliversToOneConsumer: Bool {
    options.singleActiveConsumer || options.arguments["x-single-active-consumer"] != nil
  }
}

extension TestPlan {
  /// Whether a violation of `progress` counts for some queue.
  package var checksProgress: Bool { queues.contains { $0.requirements.concern(.progress) } }

  /// Lets the load go on until it has tested `progress` after the last step, if that is checked.
  package mutating func extendLoadForProgress() {
    guard checksProgress else { return }
    let observation = LivenessPlan(self).progressDeadline + LivenessPlan.margin
    loadExtension = max(loadExtension, cluster.bootDeadline + observation * 2)
  }

  /// Makes violations of the liveness guarantees and of `single-active` count where they apply. A
  /// run that cannot test them keeps its verdict.
  package mutating func claimLiveness(except excluded: [RequirementChange] = []) {
    for place in queues.indices {
      let queue = queues[place]
      queues[place].claimed += Guarantee.alwaysReported.filter { guarantee in
        let isExcluded = excluded.contains {
          $0.guarantee == guarantee && !$0.isRequired && ($0.kind ?? queue.kind) == queue.kind
        }
        let applies = guarantee != .singleActive || queue.options.singleActiveConsumer
        return applies && !isExcluded && !queue.requirements.concern(guarantee)
      }
    }
  }

  /// Keeps the liveness guarantees as claims only, for a run that is too short to test them.
  package mutating func relaxLiveness() {
    for place in queues.indices {
      let moved = queues[place].required.filter { $0 == .clusterRecovers || $0 == .progress }
      queues[place].required.removeAll { moved.contains($0) }
      queues[place].claimed += moved
    }
  }
}
