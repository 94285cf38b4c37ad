import AMQP

/// Applies policies to the queues that are hosted on this node.
///
/// Until the node is ready, the metadata may be replaying a policy that was cleared long ago. Its
/// limits could drop messages, so those that can are applied only from then on.
extension BrokerNode {
  mutating func handleSetPolicy(_ policy: Policy, _ request: ControlNumber) {
    do throws(PolicyError) {
      try policy.validate()
    } catch {
      return output.append(.answer(request, .refused("invalid policy: \(error.description)")))
    }
    // A policy that was listed as inactive becomes active when it is set again.
    var active = policy
    active.isActive = true
    for warning in active.warnings { log(.warning, warning) }
    change(.setPolicy(active), then: .controlled(request))
  }

  /// The limits that a classic queue enforces now.
  func limits(of queue: Catalogue.Queue) -> QueueLimits {
    let effective = QueueLimits(queue.effectiveArguments)
    if metadata.isReady { return effective }
    let declared = QueueLimits(queue.declaration.arguments)
    var provisional = queue.policy == nil ? declared : effective.provisional(declared: declared)
    // Stored messages may expire now, and a policy may yet name a dead-letter exchange for them.
    provisional.deadLettering = .atMostOnce
    return provisional
  }

  /// Called when the node becomes ready.
  mutating func applyAllPolicies() {
    for policy in metadata.catalogue.policies.all {
      for warning in policy.warnings { log(.warning, warning) }
    }
    for queue in metadata.catalogue.queues { applyPolicy(to: queue) }
  }

  /// Reconfigures the queues whose policy differs from the one in `old`.
  mutating func applyChangedPolicies(since old: [Catalogue.Queue]) {
    for previous in old {
      guard let queue = metadata.catalogue.queue(previous.id), queue.policy != previous.policy
      else { continue }
      applyPolicy(to: queue, hasChanged: true)
    }
  }

  private mutating func applyPolicy(to queue: Catalogue.Queue, hasChanged: Bool = false) {
    if queue.type == .quorum { return proposeLimits(of: queue.id, evenIfEqual: hasChanged) }
    guard let place = hosted.homes.place(of: queue.id) else { return }
    let current = hosted.homes[place].queue.limits
    let required = limits(of: queue)
    guard required != current else { return }
    // A new expiry period starts now.
    if required.expiry != current.expiry { order(.touch, home: queue.id) }
    order(.configure(required), home: queue.id)
  }

  /// Changes the limits of a quorum queue that is led here. They go through the queue's log, so
  /// that all replicas change them at the same index.
  ///
  /// After a policy change, equal limits prove nothing: others may be proposed but not yet applied.
  mutating func proposeLimits(of id: UInt32, evenIfEqual: Bool = false) {
    guard metadata.isReady, let queue = metadata.catalogue.queue(id),
      let place = hosted.replicas.place(of: id), hosted.replicas[place].office != nil
    else { return }
    let current = hosted.replicas[place].queue.limits
    let required = hosted.replicas[place].queue.requiredLimits(for: queue)
    guard evenIfEqual || required != current else { return }
    if required.expiry != current.expiry { propose(QuorumCommand.touch, to: id) }
    propose(QuorumCommand.configure(required), to: id)
  }
}
