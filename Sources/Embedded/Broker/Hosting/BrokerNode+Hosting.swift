import AMQP
import Environment
import Raft

/// Queues that have a replica, or their home, on this node.
extension BrokerNode {
  func place(ofReplica id: UInt32) -> Int? {
    let place = replicas.firstPlace { $0.id < id }
    return place < replicas.count && replicas[place].id == id ? place : nil
  }

  func place(ofHome id: UInt32) -> Int? {
    let place = homes.firstPlace { $0.id < id }
    return place < homes.count && homes[place].id == id ? place : nil
  }

  /// Makes the part of a queue that belongs here, from what the disk had of it.
  mutating func host(_ queue: Catalogue.Queue) {
    let isPlanted = !queue.isQuorum && configuration.planted.contains(.homeEverywhere)
    guard queue.nodes.contains(number) || isPlanted else { return }
    let found = recovered.firstIndex { $0.group == queue.id }.map { recovered.remove(at: $0) }
    let limits = QueueLimits(queue.declaration.arguments)
    let isSingle = queue.declaration.arguments["x-single-active-consumer"] == true
    guard queue.isQuorum else {
      guard place(ofHome: queue.id) == nil else { return }
      var settings = PlainSettings(group: queue.id)
      settings.isDurable = queue.declaration.durable
      settings.hasSingleActiveConsumer = isSingle
      settings.endsWithConsumers = queue.declaration.autoDelete
      var stored = found ?? RecoveredGroup(group: queue.id)
      stored.convertExpiries(at: now)
      let plain = PlainQueue(settings: settings, limits: limits, recovered: stored)
      if let due = plain.nextTimeout { wake(at: due) }
      return homes.insert(
        PlainHome(id: queue.id, queue: plain), at: homes.firstPlace { $0.id < queue.id })
    }
    guard place(ofReplica: queue.id) == nil else { return }
    var settings = QuorumSettings()
    settings.hasSingleActiveConsumer = isSingle
    add(queue, QuorumQueue(settings: settings, limits: limits), found)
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
      guard let snapshot = QuorumSnapshot(state.snapshot.state) else {
        return halt(cannotDecode: "the snapshot of queue '\(queue.name)'")
      }
      replica.queue = QuorumQueue(snapshot)
    }
    if queue.nodes.first == number { replica.startsAt = catalogueApplied }
    wake(at: replica.nextTick)
    replicas.insert(replica, at: replicas.firstPlace { $0.id < queue.id })
  }

  /// Lets new groups elect their first leaders, once all nodes know of them.
  mutating func startGroups() {
    for place in replicas.indices {
      guard let index = replicas[place].startsAt, isKnownEverywhere(index) else { continue }
      replicas[place].startsAt = nil
      stand(replicas[place].id)
    }
  }

  /// A queue is deleted: its part here goes, and sessions are told.
  mutating func remove(_ queue: Catalogue.Queue) {
    if let place = place(ofHome: queue.id) {
      homes.remove(at: place)
      _ = journal.append(JournalRecord(group: queue.id, .removal))
    }
    if let place = place(ofReplica: queue.id) {
      replicas.remove(at: place)
      _ = journal.append(JournalRecord(group: queue.id, .removal))
    }
    leaders[queue.id] = nil
    declaredAt[queue.id] = nil
    endLinks(to: queue.id)
  }

  /// Takes an order of a session, for a queue that lives or is led here.
  mutating func take(_ bytes: [UInt8], for queue: UInt32, from node: UInt32) {
    if place(ofHome: queue) != nil {
      if let order = try? QueueOrder(bytes) { take(order, home: queue) }
      return
    }
    guard let place = place(ofReplica: queue), replicas[place].office != nil else {
      let term = place(ofReplica: queue).map { replicas[$0].raft.term.number } ?? 0
      return post(.leads(queue: queue, term: UInt64(term), false), to: node)
    }
    if !propose(bytes, at: place) {
      post(.event(queue: queue, .resend(QueueOrder.session(of: bytes))), to: node)
    } else if configuration.planted.contains(.confirmBeforeCommit),
      let order = try? QueueOrder(bytes), case .enqueue(let session, _, _, _) = order.command
    {
      // M1: a publish counts as done when the leader has it.
      post(.event(queue: queue, .applied(session, order.correlation...order.correlation)), to: node)
    }
  }

  /// Puts an order into the queue's log; false if it is not taken.
  mutating func propose(_ bytes: [UInt8], at place: Int) -> Bool {
    var bytes = bytes
    QueueOrder.stamp(&bytes, replicas[place].time(at: now))
    guard (try? replicas[place].raft.propose(bytes)) != nil else { return false }
    if !replicas[place].isDirty {
      replicas[place].isDirty = true
      dirtyReplicas.append(replicas[place].id)
    }
    return true
  }

  /// Puts an order of the node itself into a queue's log.
  mutating func propose(_ command: QuorumCommand, to queue: UInt32) {
    guard let place = place(ofReplica: queue), replicas[place].office != nil else { return }
    if !propose(QueueOrder.bytes(command), at: place) { replicas[place].hasRejectedCommand = true }
  }

  /// Restarts the `x-expires` period of a queue that lives or is led here.
  mutating func renewLease(of id: UInt32) {
    if let place = place(ofHome: id) {
      if homes[place].queue.limits.expiry != nil { order(.touch, home: id) }
    } else if let place = place(ofReplica: id), replicas[place].queue.limits.expiry != nil {
      propose(.touch, to: id)
    }
  }

  /// Does what is due for a replica.
  mutating func tick(_ id: UInt32) {
    drive(id, .tick)
    guard let place = place(ofReplica: id), replicas[place].mayAskTimeout,
      let due = replicas[place].queue.nextTimeout, due <= replicas[place].time(at: now)
    else { return }
    replicas[place].isTimeoutAsked = true
    propose(.timeout, to: id)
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
