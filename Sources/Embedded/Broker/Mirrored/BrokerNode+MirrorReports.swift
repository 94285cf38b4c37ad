import Mirroring

/// Inspection of mirrored queues, their log lines, and the requests of operators.
extension BrokerNode {
  /// The masters and mirrors that run on this node.
  package var mirroredReplicas: [MirroredReplicaReport] {
    mirrored.compactMap { queue -> MirroredReplicaReport? in
      let status = queue.group.status
      guard status.role == .master || status.role == .mirror else { return nil }
      return MirroredReplicaReport(
        queue: name(of: queue.id), isMaster: status.role == .master,
        master: queue.route?.master.map { nodeName($0) },
        mirrors: status.view.mirrors.map { nodeName($0) },
        isSynchronised: queue.group.isSynchronised)
    }
  }

  /// The ready and unacknowledged messages of this node's replica, in order.
  package func mirroredPayloads(of queue: String) -> [[UInt8]] {
    guard let id = metadata.catalogue.queue(named: queue)?.id, let place = mirrored.place(of: id)
    else { return [] }
    return (homeMessages(of: id) + mirrored[place].group.messages).map(\.payload)
  }

  /// Removes and returns the events recorded under `NodeConfiguration.recordsMirrorEvents`.
  package mutating func takeMirrorEvents() -> [MirrorEvent] {
    defer { mirrored.events = [] }
    return mirrored.events
  }

  /// Adds the members and the mirror's contents to the report of a mirrored queue.
  func addMirroring(to report: inout QueueReport, of id: UInt32) {
    guard let place = mirrored.place(of: id) else { return }
    let status = mirrored[place].group.status
    let mirrors = mirrored[place].route?.mirrors ?? []
    if status.view.epoch > 0 {
      report.members = ([status.view.master] + mirrors).map { nodeName($0) }
    }
    if mirrored[place].group.policy != nil {
      report.mirroring = MirrorReport(
        mirrors: mirrors.map { nodeName($0) },
        synchronised: mirrors.filter { status.view.synchronised.contains($0) }.map { nodeName($0) })
    }
    guard status.role == .mirror else { return }
    report.replica = ReplicaReport(
      term: 0, applied: 0, ready: mirrored[place].group.depth, held: 0, digest: nil)
  }

  mutating func syncQueue(_ queue: Catalogue.Queue, cancel: Bool) -> ControlAnswer {
    requestOfMaster(cancel ? .cancelSync : .sync, queue)
  }

  /// Moves the master to a synchronised mirror.
  mutating func transferMaster(of queue: Catalogue.Queue, to heir: String) -> ControlAnswer {
    guard let node = metadata.catalogue.node(named: heir), let place = mirrored.place(of: queue.id)
    else { return .refused("queue '\(queue.name)' has no mirror on '\(heir)'") }
    if leader(of: queue.id) == node { return .done }
    guard mirrored[place].group.status.view.synchronised.contains(node) else {
      return .refused("queue '\(queue.name)' has no synchronised mirror on '\(heir)'")
    }
    return requestOfMaster(.transfer(to: node), queue)
  }

  private mutating func requestOfMaster(
    _ request: MirrorRequest, _ queue: Catalogue.Queue
  ) -> ControlAnswer {
    guard let master = mirrored.route(of: queue.id)?.master else {
      return .refused("queue '\(queue.name)' has no master")
    }
    post(.mirror(queue: queue.id, .request(request)), to: master)
    return .done
  }

  // MARK: - Events

  mutating func recordEvents(_ result: PlainOutput, of command: PlainCommand, _ id: UInt32) {
    var isAck = false
    if case .settle = command { isAck = true }
    for change in result.changes {
      switch change {
      case .enqueued(let message, _, _): recordEvent(.enqueued(message.payload), of: id)
      case .removed(let message):
        // The command that acknowledges one message may also drop another.
        let isDropped = DropReason.allCases.contains {
          result.effects.contains(.dropped(number: message.number, $0))
        }
        let payload = message.payload
        recordEvent(isAck && !isDropped ? .acknowledged(payload) : .dropped(payload), of: id)
      }
    }
  }

  mutating func reportReplicaEvent(_ event: ReplicaEvent, of id: UInt32) {
    let (node, queue) = (configuration.name, "queue '\(name(of: id))'")
    switch event {
    case .promoted(let missing, let candidates):
      let names = candidates.map { nodeName($0.node) }
      recordEvent(.promoted(wasSynchronised: missing == 0, candidates: names), of: id)
      let loss = missing == 0 ? "" : "; it was not synchronised, and \(missing) messages are lost"
      log(missing == 0 ? .info : .warning, "\(node) is promoted to master of \(queue)\(loss)")
    case .recovered: log(.info, "\(node) is the master of \(queue) with its stored messages")
    case .discarded(let reason, let messages):
      recordEvent(reason == .sync ? .purgedForSync : .discarded, of: id)
      guard !messages.isEmpty else { return }
      log(
        reason == .superseded ? .warning : .info,
        "\(node) discards \(messages.count) messages of \(queue): \(reason.explanation)")
    case .joined(let master, let depth, let missing):
      recordEvent(.joined(depth: depth), of: id)
      let state = missing == 0 ? "synchronised" : "without its \(missing) earlier messages"
      log(.info, "\(node) mirrors \(queue) from \(nodeName(master)), \(state)")
    case .mirrorLost(let mirror, let remaining):
      log(.warning, "\(queue) lost its mirror on \(nodeName(mirror)); mirrors left: \(remaining)")
    case .syncStarted(let mirrors, let messages):
      let names = mirrors.map { nodeName($0) }.joined(separator: ", ")
      log(.info, "synchronising \(messages) messages of \(queue) to \(names)")
    case .syncEnded(let isComplete):
      log(.info, "synchronisation of \(queue) is \(isComplete ? "complete" : "interrupted")")
    }
  }

  private mutating func recordEvent(_ kind: MirrorEvent.Kind, of id: UInt32) {
    guard configuration.recordsMirrorEvents else { return }
    let event = MirrorEvent(queue: name(of: id), kind: kind)
    mirrored.events.append(event)
  }

  private func nodeName(_ node: UInt32) -> String {
    node < peers.count ? peers[Int(node)].name : "?"
  }
}

extension DiscardReason {
  fileprivate var explanation: String {
    switch self {
    case .rejoin: "a restarted mirror rejoins empty"
    case .superseded: "another node has become the master"
    case .sync: "a synchronisation replaces them"
    case .dropped: "the master dropped this mirror"
    case .excluded: "the other replicas went on without this mirror"
    case .notPromoted: "ha-promote-on-failure forbids promoting an unsynchronised mirror"
    case .handedOver: "a synchronised mirror has taken over"
    case .unknownToMaster: "the promoted mirror lacks them"
    }
  }
}
