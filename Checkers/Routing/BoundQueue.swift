import Environment
import Harness
import Operations

/// A publish to an exchange of the routing workload.
struct RoutedMessage: Sendable {
  let id: MessageID
  let route: Int
  let node: NodeID
  let start: Instant
  /// When it was confirmed or returned; nil if it was not.
  var end: Instant?
  var isReturned = false

  func witness(_ problem: String, to end: Instant) -> Witness {
    let origin = "a message to \(RoutingTable.routes[route]), published on \(node) at \(start.text)"
    return Witness(from: start, to: end, text: WitnessText("\(origin), \(problem)"))
  }
}

/// The history of one queue of the routing workload: its bindings, and what it delivered.
struct BoundQueue: Sendable {
  enum Route {
    case bound(RoutingTable.Binding, since: Instant), unbound, uncertain
  }

  private struct Change: Sendable {
    let isBound: Bool
    let node: NodeID
    let start: Instant
    /// Nil unless it succeeded.
    var end: Instant?
    /// The states that earlier indeterminate changes can still set, at any time.
    var pending: Set<Bool>
  }

  /// A transient queue is known to last only as long as one subscription.
  private struct Subscription: Sendable {
    let start: Instant
    let node: NodeID
    var isOpen = true
    /// When each fence was published, and when it was received or returned.
    var audits: [(sent: Instant, done: Instant)] = []
  }

  let number: Int
  let home: NodeID
  private(set) var isDurable = false
  private(set) var received: [MessageID: Instant] = [:]
  private var changes = RoutingTable.bindings.map { _ in [Change]() }
  private var subscriptions: [Subscription] = []
  private var fences: [MessageID: Instant] = [:]
  /// Each fence that the broker confirmed, from its publish to the confirm.
  private(set) var confirmedFences: [(id: MessageID, span: ClosedRange<Instant>)] = []

  init(number: Int, home: NodeID) { (self.number, self.home) = (number, home) }

  func name(_ template: QueueDescription) -> String {
    "the \(isDurable ? "durable" : "transient") queue "
      + template.churnedName(node: home, number: number)
  }

  /// A transient queue is declared again on the node to which its client has failed over.
  func location(at time: Instant) -> NodeID {
    isDurable ? home : subscriptions.last { $0.start <= time }?.node ?? home
  }

  /// Returns whether `message` is one of its fences.
  mutating func observe(
    _ operation: RoutingOperation, _ stage: ChurnOperation.Stage, _ message: MessageID,
    on node: NodeID, at now: Instant
  ) -> Bool {
    let (binding, last) = (operation.subject ?? 0, subscriptions.count - 1)
    switch (operation.function, stage) {
    case (.declare, _): isDurable = true
    case (.subscribe, .ok): subscriptions.append(Subscription(start: now, node: node))
    case (.close, _): if last >= 0 { subscriptions[last].isOpen = false }
    case (.bind, .invoke), (.unbind, .invoke):
      let pending = changes[binding].last.map {
        $0.pending.union($0.end == nil ? [$0.isBound] : [])
      }
      changes[binding].append(
        Change(isBound: operation.function == .bind, node: node, start: now, pending: pending ?? [])
      )
    case (.bind, .ok), (.unbind, .ok):
      if let index = changes[binding].indices.last { changes[binding][index].end = now }
    case (.bind, .fail), (.unbind, .fail): _ = changes[binding].popLast()
    case (.fence, .invoke): fences[message] = now
    case (.fence, .ok):
      if let sent = fences[message] { confirmedFences.append((message, sent...max(sent, now))) }
    case (.fence, .returned), (.receive, _):
      received[message] = received[message] ?? now
      guard let sent = fences[message], last >= 0, subscriptions[last].isOpen else { break }
      subscriptions[last].audits.append((sent, now))
    default: break
    }
    return fences[message] != nil
  }

  /// Whether a classic queue's last audit should have covered a message published at this time.
  func owesAudit(since start: Instant, _ stability: ClusterStability) -> Bool {
    if stability.gone.contains(location(at: start)) { return false }
    return isDurable
      || (subscriptions.last?.start ?? start < start && stability.hasRecovered(by: start))
  }

  /// When a fence last came back.
  var lastAudit: Instant? { subscriptions.compactMap { $0.audits.last?.done }.last }

  /// When the queue had certainly delivered a message that was published during `span`.
  func audit(after span: ClosedRange<Instant>) -> Instant? {
    // What an interrupted subscription held can be requeued after the fence of the next.
    let subscription =
      isDurable ? subscriptions.first : subscriptions.last { $0.start < span.lowerBound }
    return subscription?.audits.first { $0.sent > span.upperBound }?.done
  }

  func route(
    of message: RoutedMessage, during span: ClosedRange<Instant>, isReplicated: Bool,
    _ stability: ClusterStability
  ) -> Route {
    func state(_ binding: Int) -> Bool? {
      guard let change = lastChange(of: binding, until: span.upperBound) else { return false }
      guard let end = change.end, end < span.lowerBound, !change.pending.contains(!change.isBound),
        change.node == message.node || stability.hasSpread(end, by: span.lowerBound),
        stability.keepsBindings
          || !stability.mayUndo(change.start...max(change.start, end), by: span.upperBound)
      else { return nil }
      if !change.isBound || isReplicated { return change.isBound }
      return survives(from: change.start, to: span.upperBound, stability) ? true : nil
    }
    var route = Route.unbound
    for (index, binding) in RoutingTable.bindings.enumerated()
    where binding.matches.contains(message.route) {
      let path = [state(index), binding.isToRelay ? state(RoutingTable.relay) : true]
      if path == [true, true], let since = lastChange(of: index, until: span.upperBound)?.end {
        return .bound(binding, since: since)
      }
      if !path.contains(false) { route = .uncertain }
    }
    return route
  }

  /// Nil if the queue had an ordinary route for a message that it missed.
  func trait(of message: RoutedMessage, _ stability: ClusterStability) -> RouteTrait? {
    let end = message.end ?? message.start
    if !isDurable, let since = subscriptions.last(where: { $0.start <= end })?.start,
      stability.disturbances(in: since...end).contains(where: \.maySplit)
    {
      return .transientAfterPartition
    }
    let table = RoutingTable.bindings
    let bound = table.indices.filter {
      table[$0].matches.contains(message.route)
        && lastChange(of: $0, until: message.start)?.isBound == true
    }
    /// Binding again changes nothing.
    func since(_ binding: Int) -> Instant {
      changes[binding].filter { $0.start <= message.start }.reversed().prefix(while: \.isBound)
        .last?.start ?? .never
    }
    let isUnbound = bound.contains { own in
      table.indices.contains { other in
        other != own && table[other].isToRelay == table[own].isToRelay
          && table[other].pattern.exchange == table[own].pattern.exchange
          && table[other].pattern.key == table[own].pattern.key
          && lastChange(of: other, until: end).map { !$0.isBound && $0.start >= since(own) } == true
      }
    }
    return isUnbound ? .siblingUnbound : nil
  }

  /// Whether a classic queue certainly kept its bindings, which go when it is deleted.
  private func survives(from start: Instant, to end: Instant, _ stability: ClusterStability) -> Bool
  {
    if isDurable { return !stability.disturbances(in: start...end).contains(where: \.destroysData) }
    guard let since = subscriptions.last(where: { $0.start <= end })?.start, since <= start else {
      return false
    }
    return !stability.mayUndo(since...end, by: end)
  }

  private func lastChange(of binding: Int, until end: Instant) -> Change? {
    let count = changes[binding].firstPlace { $0.start <= end }
    return changes[binding].prefix(count).last
  }
}
