import AMQP
import Environment
import Raft

/// Queues that have a replica, or their home, on this node.
extension BrokerNode {
  /// Makes the part of a queue that belongs here, from what the disk had of it.
  mutating func host(_ queue: Catalogue.Queue) {
    let isPlanted = queue.type == .classic && configuration.planted.contains(.homeEverywhere)
    // A removed member keeps its log and vote: it comes back under the same id if it is added.
    let wasMember = queue.type == .quorum && storage.recovered.contains { $0.group == queue.id }
    guard queue.nodes.contains(number) || wasMember || isPlanted else { return }
    let found = storage.takeRecovered(queue.id)
    switch queue.type {
    case .classic:
      guard hosted.homes.place(of: queue.id) == nil else { return }
      // The group of a mirrored queue has its messages, and decides where the master is.
      guard found != nil || mirrored.route(of: queue.id) == nil else { return }
      let settings = PlainSettings(queue)
      var stored = found ?? RecoveredGroup(group: queue.id)
      stored.convertExpiries(at: now)
      let plain = PlainQueue(settings: settings, limits: self.limits(of: queue), recovered: stored)
      if let due = plain.nextTimeout { wake(at: due) }
      hosted.homes.add(PlainHome(id: queue.id, queue: plain))
    case .quorum:
      guard hosted.replicas.place(of: queue.id) == nil else { return }
      // The rest of the log may delete the queue. Its replica was then erased, and must not come
      // back under the same id without its votes and entries.
      if found == nil, metadata.isReplaying { return metadata.deferredQueues.append(queue.id) }
      var settings = QuorumSettings()
      settings.hasSingleActiveConsumer = queue.hasSingleActiveConsumer
      let limits = QueueLimits(startOfQuorumLog: queue.declaration.arguments)
      add(queue, QuorumQueue(settings: settings, limits: limits), found)
    }
  }

  /// Starts the deferred replicas of the queues that still exist after the replay.
  mutating func hostDeferredQueues() {
    guard !metadata.isReplaying else { return }
    let ids = metadata.deferredQueues
    metadata.deferredQueues = []
    for id in ids {
      if let queue = metadata.catalogue.queue(id) { host(queue) }
    }
  }

  /// Who follows in a queue's group serves nobody, so it may learn a little later what is
  /// committed, mostly with the next entries.
  private static let commitDelay = Duration.milliseconds(20)

  private mutating func add(
    _ queue: Catalogue.Queue, _ machine: QuorumQueue, _ found: RecoveredGroup?
  ) {
    guard var state = raftState(from: found, of: "queue '\(queue.name)'") else { return }
    if found == nil, queue.founders.contains(own.replica) {
      let founding = RaftWrite<[UInt8]>.founding(queue.founders.map { MemberID($0) })
      state.apply(founding)
      _ = record(founding, of: queue.id, last: state.last.index)
    }
    var settings = raftSettings
    settings.commitDelay = Self.commitDelay
    let raft = ByteRaftNode(
      id: MemberID(own.replica), recovered: state, settings: settings,
      generator: SeededGenerator(seed: generator.next()), at: now)
    var replica = QueueReplica(id: queue.id, raft: raft, queue: machine)
    replica.applied = state.snapshot.last.index
    if found?.snapshot != nil {
      guard let restored = QuorumQueue(snapshot: state.snapshot.state) else {
        return halt(cannotDecode: "the snapshot of queue '\(queue.name)'")
      }
      replica.queue = restored
      transitions.record(.snapshotRecovered)
    }
    replica.queue.consumers.keepsFormerActive = configuration.planted.contains(.twoActive)
    replica.queue.planted = configuration.planted
    if queue.nodes.first == number { replica.startsAt = metadata.applied }
    wake(at: replica.nextTick)
    observeStart(of: replica, empty: machine, from: state)
    hosted.replicas.add(replica)
  }

  /// Lets new groups elect their first leaders, once all nodes know of them.
  mutating func startGroups() {
    for place in hosted.replicas.indices {
      guard let index = hosted.replicas[place].startsAt, isKnownEverywhere(index) else { continue }
      hosted.replicas[place].startsAt = nil
      stand(hosted.replicas[place].id)
    }
  }

  /// A queue is deleted: its part here goes, and sessions are told.
  mutating func remove(_ queue: Catalogue.Queue) {
    transitions.record(.queueDeletion)
    if hosted.remove(queue.id) {
      _ = storage.journal.append(JournalRecord(group: queue.id, .removal))
    }
    removeMirrorGroup(queue.id)
    leaders[queue.id] = nil
    metadata.declaredAt[queue.id] = nil
    endLinks(to: queue.id)
  }

  /// Takes an order of a session, for a queue that lives or is led here.
  mutating func take(_ bytes: [UInt8], for queue: UInt32, from node: UInt32) {
    if let place = mirrored.place(of: queue) {
      if let order = try? QueueOrder(bytes) { handleMirroredOrder(order, at: place) }
      return
    }
    switch hosted.location(of: queue) {
    case .home?:
      if let order = try? QueueOrder(bytes) { take(order, home: queue) }
    case .replica(let place)?: take(bytes, replica: place, from: node)
    case nil: post(.leads(queue: queue, term: 0, false), to: node)
    }
  }

  private mutating func take(_ bytes: [UInt8], replica place: Int, from node: UInt32) {
    let queue = hosted.replicas[place].id
    guard hosted.replicas[place].office != nil else {
      let term = UInt64(hosted.replicas[place].raft.term.number)
      return post(.leads(queue: queue, term: term, false), to: node)
    }
    if !enablePriorities(for: bytes, at: place) || !propose(bytes, at: place) {
      post(.event(queue: queue, .resend(QueueOrder.session(of: bytes))), to: node)
    } else if configuration.planted.contains(.confirmBeforeCommit),
      let order = try? QueueOrder(bytes), case .enqueue(let session, _, _, _) = order.command
    {
      // M1: a publish counts as done when the leader has it.
      post(.event(queue: queue, .applied(session, order.correlation...order.correlation)), to: node)
    }
  }

  /// Proposes `activateByPriority` ahead of the first consumer that needs it; false if that fails.
  private mutating func enablePriorities(for bytes: [UInt8], at place: Int) -> Bool {
    guard hosted.replicas[place].queue.settings.hasSingleActiveConsumer,
      !hosted.replicas[place].queue.consumers.activatesByPriority,
      let order = try? QueueOrder(bytes),
      case .consume(_, _, let priority) = order.command, priority != 0
    else { return true }
    return propose(QueueOrder.bytes(.activateByPriority), at: place)
  }

  /// Puts an order into the queue's log; false if it is not taken.
  mutating func propose(_ bytes: [UInt8], at place: Int) -> Bool {
    var bytes = bytes
    QueueOrder.stamp(&bytes, hosted.replicas[place].time(at: now))
    do throws(RaftRejection) {
      _ = try hosted.replicas[place].raft.propose(bytes)
    } catch {
      if error == .isOverloaded { transitions.record(.proposalOverload) }
      return false
    }
    hosted.markDirty(place)
    return true
  }

  /// Puts an order of the node itself into a queue's log.
  mutating func propose(_ command: QuorumCommand, to queue: UInt32) {
    guard let place = hosted.replicas.place(of: queue), hosted.replicas[place].office != nil else {
      return
    }
    if !propose(QueueOrder.bytes(command), at: place) {
      hosted.replicas[place].hasRejectedCommand = true
    }
  }

  /// Restarts the `x-expires` period of a queue that lives or is led here.
  mutating func renewLease(of id: UInt32) {
    switch hosted.location(of: id) {
    case .home(let place)?:
      if hosted.homes[place].queue.limits.expiry != nil { order(.touch, home: id) }
    case .replica(let place)?:
      if hosted.replicas[place].queue.limits.expiry != nil { propose(.touch, to: id) }
    case nil: break
    }
  }

  /// Runs the timers of a hosted queue.
  mutating func tick(_ id: UInt32) {
    switch hosted.location(of: id) {
    case .home?: order(.timeout, home: id)
    case .replica?: tick(replica: id)
    case nil: break
    }
  }

  private mutating func tick(replica id: UInt32) {
    drive(id, .tick)
    guard let place = hosted.replicas.place(of: id), hosted.replicas[place].mayAskTimeout,
      let due = hosted.replicas[place].queue.nextTimeout,
      due <= hosted.replicas[place].time(at: now)
    else { return }
    hosted.replicas[place].isTimeoutAsked = true
    propose(.timeout, to: id)
  }
}

extension Catalogue.Queue {
  fileprivate var hasSingleActiveConsumer: Bool {
    declaration.arguments["x-single-active-consumer"] == true
  }
}

extension PlainSettings {
  init(_ queue: Catalogue.Queue) {
    self.init(group: queue.id)
    isDurable = queue.declaration.durable
    hasSingleActiveConsumer = queue.hasSingleActiveConsumer
    endsWithConsumers = queue.declaration.autoDelete
  }
}

extension RecoveredGroup {
  /// Converts the expiry times of plain messages that count from the start of an earlier process.
  /// That start is unknown, so they count from `now`: late, and never early.
  fileprivate mutating func convertExpiries(at now: Instant) {
    guard now.isUnixTime else { return }
    for place in records.indices {
      let expiry = Instant(nanoseconds: Int64(bitPattern: records[place].tag))
      guard !expiry.isUnixTime else { continue }
      let converted = now + Duration.nanoseconds(expiry.nanoseconds)
      records[place].tag = UInt64(bitPattern: converted.nanoseconds)
    }
  }
}
