import Environment
import Mirroring

/// Runs masters and mirrors: their orders, their multicast and the actions of their groups.
extension BrokerNode {
  /// Takes an order of a session for a mirrored queue, whatever this node's role.
  mutating func handleMirroredOrder(_ order: QueueOrder, at place: Int) {
    let id = mirrored[place].id
    if mirrored[place].group.isSyncing || !mirrored[place].deferred.isEmpty {
      return mirrored[place].deferred.append(order)
    }
    guard mirrored[place].route != nil else { return take(order, home: id) }
    if case .enqueue(let session, _, let payload, _) = order.command {
      let copy = ChannelCopy(id: PublishID(session, number: order.correlation), payload: payload)
      if mirrored[place].group.receive(copy) { enqueue(order, as: copy.id, at: place) }
    } else if mirrored[place].group.status.role == .master {
      // Other nodes ignore the order: its link repeats it for the next master.
      take(order, home: id)
      if case .close(let session) = order.command {
        mirrored[place].group.record(.closeChannel(session.number, node: session.node))
      }
    }
    performMirrorActions(at: place)
  }

  private mutating func enqueue(_ order: QueueOrder, as publish: PublishID, at place: Int) {
    take(order, home: mirrored[place].id)
    mirrored[place].group.finishPublish(publish)
  }

  /// Records for the mirrors what a command did to the master's queue.
  mutating func multicast(_ changes: [MasterChange], of id: UInt32) {
    guard let place = mirrored.place(of: id) else { return }
    for change in changes {
      switch change {
      case .enqueued(let message, let session, let sequence):
        let publish = PublishID(session, number: sequence)
        mirrored[place].group.record(.publish(publish, MirroredMessage(message)))
        recordNotice(.enqueued(body: Self.body(of: message.payload)), of: id)
      case .removed(let message):
        mirrored[place].group.record(.remove(message.number...message.number))
        recordNotice(.removed(body: Self.body(of: message.payload)), of: id)
      }
    }
    mirrored.markDirty(place)
  }

  /// Multicasts what a master has done in this turn, and lets it apply its policy.
  mutating func flushMirrorGroup(_ id: UInt32) {
    guard let place = mirrored.place(of: id) else { return }
    if !mirrored[place].group.isSyncing {
      let orders = mirrored[place].deferred
      mirrored[place].deferred = []
      for order in orders { handleMirroredOrder(order, at: place) }
    }
    let wasMaster = mirrored[place].group.status.role == .master
    flushGroup(at: place)
    if wasMaster, mirrored[place].group.status.role != .master { _ = hosted.remove(id) }
    performMirrorActions(at: place)
    mirrored[place].isDirty = false
    reroute(at: place)
  }

  /// A function of its own, so that the copy of the queue is released before the queue changes.
  private mutating func flushGroup(at place: Int) {
    let queue = hosted.homes.place(of: mirrored[place].id).map { hosted.homes[$0].queue }
    mirrored[place].group.flush { queue?.mirroredMessages ?? [] }
  }

  /// Carries out a change of membership.
  mutating func updateMirrorGroup(at place: Int) {
    performMirrorActions(at: place)
    reroute(at: place)
  }

  mutating func performMirrorActions(at place: Int) {
    let id = mirrored[place].id
    mirrored.markDirty(place)
    for action in mirrored[place].group.takeActions() {
      switch action {
      case .send(let message, let node):
        if isMirrorPeer(node) { post(.mirror(queue: id, message), to: node) }
      case .sendWhenDurable(let message, let node):
        holdUntilDurable(.mirror(queue: id, message, node: node))
      case .writeStatus(let status):
        let record = JournalRecord(
          group: id, .state, tag: MirrorStatus.journalTag, payload: status.stored)
        _ = storage.journal.append(record)
      case .write(let message):
        let record = JournalRecord(
          group: id, .message(number: message.number), tag: UInt64(bitPattern: message.expiry),
          payload: message.payload)
        _ = storage.journal.append(record)
      case .erase(let numbers):
        _ = storage.journal.append(JournalRecord(group: id, .dropped(numbers)))
      case .confirm(let publish, let isPersistent):
        if isPersistent, !configuration.planted.contains(.earlyMirrorConfirm) {
          holdUntilDurable(.effect(queue: id, .confirm(publish.session, sequence: publish.number)))
        } else {
          hosted.noteApplied(publish.number, of: publish.session, id)
        }
      case .decline(let publish): post(.mirror(queue: id, .declined(publish)), to: publish.node)
      case .serve(let messages, let buffered): serve(messages, buffered: buffered, at: place)
      case .event(let event):
        if configuration.recordsSteps { observedSteps.append(.mirrorEvent(group: id, event)) }
        reportMirrorEvent(event, of: id)
      }
    }
  }

  private mutating func holdUntilDurable(_ promise: NodeStorage.Promise) {
    let mark = storage.journal.last
    if storage.journal.durable == mark {
      storage.release(promise)
    } else {
      hold(promise, until: mark)
    }
  }

  /// Starts the queue of a promoted or recovered master.
  private mutating func serve(_ messages: [MirroredMessage], buffered: [ChannelCopy], at place: Int)
  {
    let id = mirrored[place].id
    guard let queue = metadata.catalogue.queue(id) else { return }
    _ = hosted.remove(id)
    var messages = messages
    if configuration.planted.contains(.expiryLost) {
      for index in messages.indices { messages[index].expiry = Instant.never.nanoseconds }
    }
    var plain = PlainQueue(
      settings: PlainSettings(queue), limits: limits(of: queue), promoted: messages)
    plain.marksRedelivered = true
    hosted.homes.add(PlainHome(id: id, queue: plain))
    for copy in buffered {
      if let order = try? QueueOrder(copy.payload) { enqueue(order, as: copy.id, at: place) }
    }
    if let home = hosted.homes.place(of: id) { hosted.homes[home].queue.marksRedelivered = false }
    self.order(.touch, home: id)
  }
}
