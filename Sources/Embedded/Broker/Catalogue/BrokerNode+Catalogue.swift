import AMQP
import AMQPServer
import Environment
import Raft

/// A change of the catalogue that somebody on this node waits for.
struct CatalogueChange: Sendable {
  /// What comes after it.
  enum Sequel: Sendable {
    case nothing
    case done(Question)
    case declared(Question)
    /// The queue was there before.
    case declaredAgain(Question)
    case deleted(Question, count: UInt32)
    /// A conditional delete, which a client of `node` waits for.
    case deletedFor(node: UInt32, request: UInt64, count: UInt32)
    /// It was asked for beside AMQP.
    case controlled(ControlNumber)
  }

  /// How long a client waits for a majority.
  static let timeout = Duration.seconds(15)
  /// How long it waits for those nodes that can be reached and do not know the change yet.
  static let patience = Duration.seconds(5)

  var id: UInt64
  var bytes: [UInt8]
  var sequel: Sequel
  var deadline: Instant
  /// Where it stands in the log, and what it came to, once it is applied here.
  var outcome: (index: UInt64, answer: CatalogueAnswer)?
}

extension BrokerNode {
  /// Asks the council for a change; it is asked again until it is done or too late.
  mutating func change(_ command: CatalogueCommand, then sequel: CatalogueChange.Sequel) {
    let id = newNumber()
    var entry = CatalogueEntry(id: id, oldestPending: nil, command: command)
    // The log stays in the first format until it needs deduplication.
    if metadata.catalogue.appliedChanges.isEnforced || !command.isRepeatable {
      entry.oldestPending = metadata.changes.first?.id ?? id
    }
    let change = CatalogueChange(
      id: id, bytes: entry.bytes, sequel: sequel, deadline: now + CatalogueChange.timeout)
    metadata.add(change)
    submit(change)
  }

  private mutating func submit(_ change: CatalogueChange) {
    guard let leader = metadata.council?.leader, let node = node(of: leader) else { return }
    if node == number { propose(change.bytes) } else { post(.change(change.bytes), to: node) }
  }

  /// Takes a change for the log. What is not taken will be asked for again.
  mutating func propose(_ change: [UInt8]) {
    if (try? metadata.council?.propose(change)) != nil { metadata.isDirty = true }
  }

  /// The council has another leader, or none.
  mutating func hear(_ standing: RaftStanding) {
    if standing.role == .leader {
      log(
        .info,
        "\(configuration.name) leads the metadata Raft group in term \(standing.term.number)")
      tendCouncil()
      for node in peers.indices where !isUp(UInt32(node)) { endNode(UInt32(node)) }
    }
    guard standing.leader != nil else { return }
    for change in metadata.changes where change.outcome == nil { submit(change) }
  }

  mutating func applyCatalogue(_ entries: [LogEntry<[UInt8]>], from first: LogIndex) {
    let old = metadata.catalogue.queues
    for (offset, entry) in entries.enumerated() {
      guard case .command(let bytes) = entry.content else { continue }
      guard let change = try? CatalogueEntry(bytes) else {
        return halt(cannotDecode: "log entry \((first + offset).number) of the cluster metadata")
      }
      let answer = metadata.catalogue.apply(change)
      guard let place = metadata.changes.firstIndex(where: { $0.id == change.id }) else { continue }
      if metadata.changes[place].outcome == nil {
        metadata.changes[place].outcome = (UInt64((first + offset).number), answer)
      }
    }
    metadata.applied = UInt64((first + (entries.count - 1)).number)
    own.isBlank = false
    react(to: old)
    keepCatalogueShort()
  }

  mutating func restoreCatalogue(_ snapshot: RaftSnapshot) {
    let old = metadata.catalogue.queues
    var reader = WireReader(snapshot.state)
    guard let restored = try? reader.catalogue() else {
      return halt(cannotDecode: "the snapshot of the cluster metadata")
    }
    metadata.catalogue = restored
    metadata.applied = UInt64(snapshot.last.index.number)
    own.isBlank = false
    react(to: old)
  }

  /// Takes a snapshot when the log has become much longer than the catalogue.
  private mutating func keepCatalogueShort() {
    let limit = configuration.logs.entriesBeforeCatalogueSnapshot
    guard let member = metadata.council, member.committed - member.lastInSnapshot.index > limit
    else { return }
    var writer = WireWriter()
    writer.catalogue(metadata.catalogue)
    transitions.record(.catalogueSnapshot)
    metadata.council?.snapshotTaken(
      at: LogIndex(Int(metadata.applied)), state: writer.take())
    metadata.isDirty = true
  }

  private func differs(_ queue: Catalogue.Queue, from old: [Catalogue.Queue]) -> Bool {
    let place = old.firstPlace { $0.id < queue.id }
    return place == old.count || old[place].id != queue.id
  }

  /// Makes and removes what the catalogue says is there or gone.
  private mutating func react(to old: [Catalogue.Queue]) {
    for queue in metadata.catalogue.queues where differs(queue, from: old) {
      metadata.declaredAt[queue.id] = metadata.applied
      host(queue)
    }
    let new = metadata.catalogue.queues
    for queue in old where differs(queue, from: new) { remove(queue) }
    for previous in old where previous.type == .quorum {
      guard let queue = metadata.catalogue.queue(previous.id) else { continue }
      if queue.nodes != previous.nodes { host(queue) }
    }
    hostDeferredQueues()
    applyChangedPolicies(since: old)
    reviewMirroring()
    if metadata.isReady { eraseDeletedQueues() }
    postToAll(.catalogueApplied(metadata.applied))
    startGroups()
    finishChanges()
    if metadata.council?.role == .leader { tendCouncil() }
  }

  /// Whether all nodes that can be reached have applied the catalogue's log up to `index`.
  func isKnownEverywhere(_ index: UInt64) -> Bool {
    peers.allSatisfy { !$0.isUp || $0.catalogueApplied >= index }
  }

  /// Answers whoever waits for changes that all nodes know by now.
  mutating func finishChanges() {
    var finished: Set<UInt64> = []
    for change in metadata.changes where finish(change) { finished.insert(change.id) }
    metadata.changes.removeAll { finished.contains($0.id) }
  }

  private mutating func finish(_ change: CatalogueChange) -> Bool {
    guard let outcome = change.outcome else { return false }
    if case .refused(let refusal) = outcome.answer {
      if let question = change.sequel.question { refuse(question, refusal) }
      return true
    }
    let isLate = change.deadline - now < CatalogueChange.timeout - CatalogueChange.patience
    guard isKnownEverywhere(outcome.index) || isLate else { return false }
    switch change.sequel {
    case .nothing: break
    case .controlled(let number): output.append(.answer(number, .done))
    case .done(let question): answer(question, .done)
    case .deleted(let question, let count): answer(question, .count(count))
    case .deletedFor(let node, let request, let count):
      post(.deleteResult(request: request, .deleted, messages: count), to: node)
    case .declared(let question):
      guard case .queue(let id) = outcome.answer, let queue = metadata.catalogue.queue(id) else {
        answer(question, .done)
        return true
      }
      guard queue.type == .classic || leader(of: id) != nil else { return false }
      guard isLate || hasStartedMirrors(queue) else { return false }
      answer(question, .queue(name: queue.name, messages: 0, consumers: 0))
    case .declaredAgain(let question):
      guard case .queue(let id) = outcome.answer, let queue = metadata.catalogue.queue(id) else {
        answer(question, .done)
        return true
      }
      count(queue, .declare, question)
    }
    return true
  }

  /// Gives up what took too long, and asks again for the rest.
  mutating func tendChanges() {
    finishChanges()
    var expired: Set<UInt64> = []
    var withdrawn: [UInt64] = []
    for change in metadata.changes {
      if change.deadline <= now, case .controlled(let number) = change.sequel {
        expired.insert(change.id)
        output.append(
          .answer(number, .refused("no majority of nodes answered; it may yet be done")))
      } else if change.deadline <= now, let question = change.sequel.question {
        expired.insert(change.id)
        refuse(question, .noMajority)
        // The declaration may be in some log, and be done when nobody expects it any more.
        if case .declared = change.sequel { withdrawn.append(change.id) }
      } else if change.outcome == nil {
        submit(change)
      }
    }
    metadata.changes.removeAll { expired.contains($0.id) }
    for id in withdrawn { change(.withdrawQueue(change: id), then: .nothing) }
  }

  /// Removes the transient queues of a node that cannot be reached.
  mutating func endNode(_ node: UInt32) {
    guard metadata.council?.role == .leader else { return }
    let queues = metadata.catalogue.queues.filter { $0.isTransient && $0.nodes == [node] }
    let ids = queues.map(\.id).filter { mirrored.route(of: $0) == nil }
    if !ids.isEmpty { change(.removeQueues(ids), then: .nothing) }
  }

  /// The council's leader lets nodes with new disks in, as new members.
  func unknownNode() -> Catalogue.Node? {
    for (place, peer) in peers.enumerated() {
      let replica = place == Int(number) ? own.replica : peer.isUp ? peer.hello?.replica : nil
      guard let replica, !metadata.catalogue.nodes.isEmpty else { continue }
      let node = Catalogue.Node(name: peer.name, replica: replica)
      if !metadata.catalogue.nodes.contains(node) { return node }
    }
    return nil
  }

  mutating func tendCouncil() {
    guard let member = metadata.council, member.role == .leader, !metadata.catalogue.nodes.isEmpty
    else { return }
    if let node = unknownNode(), metadata.changes.isEmpty {
      change(.admit(name: node.name, replica: node.replica), then: .nothing)
    }
    guard let step = step(of: member, towards: metadata.catalogue.councilMembers) else { return }
    if (try? metadata.council?.change(step, at: now)) != nil { metadata.isDirty = true }
  }
}

extension Refusal {
  /// A change of the catalogue timed out (541).
  static let noMajority = internalError("no majority of nodes answered (cluster_not_formed)")
}

extension CatalogueChange.Sequel {
  /// The question that waits for it.
  var question: Question? {
    switch self {
    case .nothing, .controlled, .deletedFor: nil
    case .done(let question), .declared(let question), .declaredAgain(let question),
      .deleted(let question, _):
      question
    }
  }
}
