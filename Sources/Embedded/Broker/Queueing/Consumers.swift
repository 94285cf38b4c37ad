import DequeModule
import Environment

/// Who takes messages from a queue: consumers and getters, what they hold, and whose turn it is.
struct Consumers: Sendable {
  /// Whether only one consumer at a time gets messages, the others being its reserve.
  let hasSingleActive: Bool
  /// Ordered by identity.
  var members: [Subscriber] = []
  /// The highest priority first. In line is exactly who can take a message.
  var lines: [ServiceLine] = []
  var nextRank: UInt64 = 1
  /// The single active consumer.
  var active: ConsumerID?
  /// Whether a consumer of higher priority replaces the single active one.
  var activatesByPriority = false
  /// The planted bug `two-active`, and the consumer that it has left active.
  var keepsFormerActive = false
  var formerActive: ConsumerID?

  /// How many messages they hold.
  var heldCount: Int { members.reduce(0) { $0 + $1.held.count } }
  /// How many bytes the payloads of these messages have.
  var heldBytes: Int { members.reduce(0) { $0 + $1.held.bytes } }
  /// How many consumers there are, those of lost nodes included.
  var count: Int { members.count { $0.status != .cancelled } }

  /// The place of a consumer or getter.
  func place(of id: ConsumerID) -> Int? {
    let index = insertionPlace(of: id)
    return index < members.count && members[index].id == id ? index : nil
  }

  private func insertionPlace(of id: ConsumerID) -> Int {
    members.firstPlace { $0.id < id }
  }

  /// A new consumer, behind all others as the single active one.
  mutating func add(_ id: ConsumerID, prefetch: UInt32, priority: Int32) {
    let consumer = Subscriber(id: id, priority: priority, prefetch: prefetch, rank: nextRank)
    nextRank += 1
    members.insert(consumer, at: insertionPlace(of: id))
  }

  mutating func setPrefetch(_ prefetch: UInt32, of id: ConsumerID) {
    guard let index = place(of: id), members[index].status != .cancelled else { return }
    members[index].prefetch = prefetch
    updateLine(of: id)
  }

  /// Gives one message to a getter, who is there until it is settled.
  mutating func hand(_ message: QueuedMessage, toGetter id: ConsumerID) -> Delivery {
    var getter = Subscriber(id: id, priority: 0, prefetch: 1, status: .cancelled, rank: 0)
    let delivery = getter.held.append(message)
    members.insert(getter, at: insertionPlace(of: id))
    return delivery
  }

  /// Gives the first message to whose turn it is; nil if there is none, or nobody can take it.
  mutating func handNext(of ready: inout ReadyMessages) -> (id: ConsumerID, delivery: Delivery)? {
    guard !ready.isEmpty, let line = lines.firstIndex(where: { !$0.consumers.isEmpty }),
      let id = lines[line].consumers.popFirst(), let index = place(of: id),
      let message = ready.popFirst()
    else { return nil }
    let delivery = members[index].held.append(message)
    if members[index].held.count < members[index].prefetch {
      lines[line].consumers.append(id)
    } else {
      members[index].isInLine = false
    }
    return (id, delivery)
  }

  func canTake(_ subscriber: Subscriber) -> Bool {
    subscriber.status == .up && subscriber.held.count < subscriber.prefetch
      && (!hasSingleActive || isActive(subscriber))
  }

  private func isActive(_ subscriber: Subscriber) -> Bool {
    active == subscriber.id ? !isOutranked(subscriber) : formerActive == subscriber.id
  }

  private func isOutranked(_ subscriber: Subscriber) -> Bool {
    activatesByPriority
      && members.contains { $0.status == .up && $0.priority > subscriber.priority }
  }

  /// Puts a consumer in line, or takes it out, as it can take a message or not.
  mutating func updateLine(of id: ConsumerID) {
    guard let index = place(of: id) else { return }
    let canTake = canTake(members[index])
    guard canTake != members[index].isInLine else { return }
    members[index].isInLine = canTake
    let priority = members[index].priority
    let line = lines.firstIndex { $0.priority <= priority } ?? lines.count
    if canTake {
      if line == lines.count || lines[line].priority != priority {
        lines.insert(ServiceLine(priority: priority), at: line)
      }
      lines[line].consumers.append(id)
    } else {
      lines[line].consumers.removeAll { $0 == id }
    }
  }

  /// After a subscriber has let go of messages.
  mutating func released(by id: ConsumerID, at index: Int) {
    if members[index].status == .cancelled {
      removeIfDone(id)
    } else if !members[index].isInLine {
      updateLine(of: id)
    }
  }

  /// No more messages for a consumer; it stays for what it holds.
  mutating func cancel(_ id: ConsumerID) {
    guard let index = place(of: id) else { return }
    members[index].status = .cancelled
    updateLine(of: id)
    removeIfDone(id)
  }

  /// Removes a subscriber that gets nothing more and holds nothing.
  mutating func removeIfDone(_ id: ConsumerID) {
    guard let index = place(of: id), members[index].status == .cancelled,
      members[index].held.count == 0
    else { return }
    members.remove(at: index)
    lines.removeAll { $0.consumers.isEmpty }
  }

  /// Makes the next consumer the single active one if there is none that gets messages, and says
  /// who it is.
  ///
  /// A cancelled one may still work on what it holds: this is no lock. An outranked one gets no
  /// more messages, and is replaced once it holds none.
  mutating func chooseActive() -> ConsumerID? {
    guard hasSingleActive else { return nil }
    if let current = active, let index = place(of: current), members[index].status == .up {
      guard activatesByPriority else { return nil }
      updateLine(of: current)
      guard isOutranked(members[index]), members[index].held.count == 0 else { return nil }
    }
    let candidates = members.filter { $0.status == .up && !isOutranked($0) }
    active = candidates.min { $0.rank < $1.rank }?.id
    if let active { updateLine(of: active) }
    return active
  }
}
