import Planning
import Program
import BrokerServer
package import Broker
import Harness
import Operations
import Simulator

extension RunSpec {
  /// The spec as the simulator runs and stores it: without a control run, and with the claims and
  /// limits that its `simulator` section asks for. Applying it twice changes nothing.
  var adaptedToSimulator: RunSpec {
    var spec = self
    spec.control = nil
    let options = plan.resolvedSimulator
    for index in plan.queues.indices { spec.plan.queues[index].claim([.cleanLogs]) }
    if options[.strict] == 1 { spec.plan.claimEmbeddedGuarantees(options) }
    if options[.sparse] == 1 {
      // A search rests on thousands of small runs with optional steps; a single run on itself.
      let most = plan.schedule.hasOptionalSteps || !plan.groups.isEmpty ? 1 : 10
      spec.plan.criteria.minimumConfirmed = min(plan.criteria.minimumConfirmed, most)
      for index in plan.groups.indices {
        spec.plan.groups[index].minimumConfirmed = min(plan.groups[index].minimumConfirmed, 1)
      }
      // Faults can exempt every churned mirrored queue from the audit.
      for (index, queue) in spec.plan.queues.enumerated()
      where queue.kind == .mirrored && queue.requirements.required.contains(.queueLifecycle) {
        spec.plan.queues[index].requirements.set(.queueLifecycle, isRequired: false)
        spec.plan.queues[index].claim([.queueLifecycle])
      }
      // A queue that drains slowly over long links is not stuck; a stuck one ends the drain early.
      spec.plan.deadlines.drain = max(plan.deadlines.drain, .seconds(600))
    }
    return spec
  }

  /// Throws if a planted bug is unknown.
  func simulationSettings() throws -> SimulationSettings {
    var settings = SimulationSettings(plan)
    settings.planted = try PlantedBugs(names: system.plantedBugs)
    if let node = system.diskLoser { settings.diskLoser = node }
    for name in system.plantedBugs {
      guard case .invariant(let invariant)? = Complaint.Finder(ofPlanted: name) else { continue }
      if invariant.isStepCheck { settings.checksSteps = true }
    }
    return settings
  }
}

extension TestPlan {
  /// Claims what the embedded broker promises under faults, beyond what RabbitMQ does.
  ///
  /// A classic queue has one copy and marks recovered messages as redelivered, replicas of a quorum
  /// queue apply one log, one node decides for each queue, and Raft groups need only a majority.
  /// exclusive-hold and prefetch are not promised during failures: a queue requeues the
  /// messages of an unreachable node while its consumers still hold them, and gives those consumers
  /// full credit when the node returns.
  fileprivate mutating func claimEmbeddedGuarantees(_ options: SimulatorOptions) {
    let deadLetterQueues = queues.compactMap(\.options.deadLetters)
    let hasMirrors = queues.contains { $0.kind == .mirrored }
    // These stop a majority or the publishers without a fault that the checker could see.
    let blocking: [SimulatorSetting] = [.muteLeaders, .memoryLimit, .diskLoser, .diskRollback]
    let mayBlock = blocking.contains { options[$0] != 0 }
    for (index, queue) in queues.enumerated() {
      if mayBlock {
        queues[index].requirements.set(.progress, isRequired: false)
        queues[index].requirements.set(.boundedUnavailability, isRequired: false)
      }
      if queue.kind == .mirrored { continue }
      var claims: [Guarantee] = [.deliveryProtocol, .noOrphans]
      if queue.kind == .quorum { claims.append(.replicasAgree) }
      if queue.options.singleActiveConsumer { claims.append(.singleActive) }
      if !hasMirrors { claims.append(.clusterRecovers) }
      if !deadLetterQueues.contains(queue.id) {
        claims += [.flaggedRedelivery, .noResurrection, .channelOrder]
        if !hasMirrors, !mayBlock { claims.append(.progress) }
      }
      queues[index].claim(claims)
    }
  }
}

extension QueuePlan {
  fileprivate mutating func claim(_ guarantees: [Guarantee]) {
    let current = requirements
    claimed += guarantees.filter { !current.concern($0) }
  }
}

extension PlantedBugs {
  /// Throws if a name is unknown.
  package init(names: [String]) throws {
    self = []
    for name in names {
      insert(try known("planted bug", name, among: Self.allNames) { PlantedBugs(named: $0) })
    }
  }
}
