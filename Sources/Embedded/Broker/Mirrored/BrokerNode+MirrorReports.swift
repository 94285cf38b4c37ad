import AMQPServer
import Mirroring

/// Inspection of mirrored queues, their log lines, and the requests of operators.
extension BrokerNode {
  /// The queues that are or have been mirrored.
  package var mirrorReports: [MirrorReport] {
    mirrored.indices.compactMap { mirrorReport(of: mirrored[$0].id) }
  }

  /// The bodies of the ready and unacknowledged messages of this node's replica, in order.
  package func mirroredBodies(of queue: String) -> [[UInt8]] {
    guard let id = metadata.catalogue.queue(named: queue)?.id, let place = mirrored.place(of: id)
    else { return [] }
    let messages = homeMessages(of: id) + mirrored[place].group.messages
    return messages.map { Self.body(of: $0.payload) }
  }

  /// Makes the node collect notices, which the caller must take regularly.
  package mutating func recordMirrorNotices() { mirrored.recordsNotices = true }

  /// Whether the queues, roles or replicas in `mirrorReports` may have changed since the last call.
  package mutating func takeMirrorChanges() -> Bool {
    let (declared, existing) = (Int(metadata.catalogue.lastQueue), metadata.catalogue.queues.count)
    return mirrored.takeChanges(declared: declared, existing: existing)
  }

  /// Removes and returns the collected notices.
  package mutating func takeMirrorNotices() -> [MirrorNotice] {
    var notices: [MirrorNotice] = []
    // A mirror can start before its node has applied the queue's declaration.
    var unnamed: [(queue: UInt32, kind: MirrorNotice.Kind)] = []
    for notice in mirrored.notices {
      if let queue = metadata.catalogue.queue(notice.queue) {
        notices.append(MirrorNotice(queue: queue.name, kind: notice.kind))
      } else if notice.queue > metadata.catalogue.lastQueue {
        unnamed.append(notice)
      }
    }
    mirrored.notices = unnamed
    return notices
  }

  /// Nil for a queue that has never had a master.
  func mirrorReport(of id: UInt32) -> MirrorReport? {
    guard let place = mirrored.place(of: id), let route = mirrored[place].route else { return nil }
    let status = mirrored[place].group.status
    let mirrors = status.role == .mirror ? status.view.mirrors : route.mirrors
    let synchronised = mirrors.filter { status.view.synchronised.contains($0) }
    return MirrorReport(
      queue: name(of: id), role: status.role,
      master: route.master.map { nodeName($0) }, mirrors: mirrors.map { nodeName($0) },
      synchronised: synchronised.map { nodeName($0) }, messageCount: mirrored[place].group.depth,
      members: status.view.members.map { nodeName($0) }, isSyncing: mirrored[place].group.isSyncing)
  }

  /// Passes a request to the master. Returns the reason if that is not possible.
  mutating func requestMirroring(_ request: MirrorRequest, of id: UInt32) -> String? {
    guard let place = mirrored.place(of: id), let master = mirrored[place].route?.master else {
      return "queue '\(name(of: id))' has no master"
    }
    if case .transfer(let heir) = request, heir != master,
      !mirrored[place].group.status.view.synchronised.contains(heir)
    {
      return "queue '\(name(of: id))' has no synchronised mirror on '\(nodeName(heir))'"
    }
    post(.mirror(queue: id, .request(request)), to: master)
    return nil
  }

  // MARK: - Events

  mutating func reportMirrorEvent(_ event: MirrorEvent, of id: UInt32) {
    let node = configuration.name
    let queue = "queue '\(name(of: id))'"
    switch event {
    case .promoted(let missing, let candidates):
      recordNotice(.promoted(missing: missing, candidates: candidates), of: id)
      let loss = missing == 0 ? "" : "; it was not synchronised, and lacks \(missing) messages"
      log(missing == 0 ? .info : .warning, "\(node) is promoted to master of \(queue)\(loss)")
    case .recovered:
      recordNotice(.recovered, of: id)
      log(.info, "\(node) is the master of \(queue) with its stored messages")
    case .discarded(let reason, let messages):
      recordNotice(.discarded(reason, bodies: messages.map { Self.body(of: $0.payload) }), of: id)
      guard !messages.isEmpty else { return }
      log(
        reason == .superseded ? .warning : .info,
        "\(node) discards \(messages.count) messages of \(queue): \(reason.explanation)")
    case .joined(let master, let depth, let missing):
      recordNotice(.joined(holding: depth), of: id)
      let state = missing == 0 ? "synchronised" : "without its \(missing) earlier messages"
      log(.info, "\(node) mirrors \(queue) from \(nodeName(master)), \(state)")
    case .mirrorLost(let mirror, let remaining):
      recordNotice(.mirrorLost(node: mirror, remaining: remaining), of: id)
      log(.warning, "\(queue) lost its mirror on \(nodeName(mirror)); mirrors left: \(remaining)")
    case .syncStarted(let mirrors, let messages):
      let names = mirrors.map { nodeName($0) }.joined(separator: ", ")
      log(.info, "synchronising \(messages) messages of \(queue) to \(names)")
    case .syncEnded(let isComplete):
      let outcome = isComplete ? "complete" : "interrupted"
      log(.info, "synchronisation of \(queue) is \(outcome)")
    }
  }

  mutating func recordNotice(_ kind: @autoclosure () -> MirrorNotice.Kind, of id: UInt32) {
    if mirrored.recordsNotices { mirrored.notices.append((queue: id, kind: kind())) }
  }

  static func body(of payload: [UInt8]) -> [UInt8] {
    BrokerMessage(payload: payload)?.body ?? []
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
