import Environment
import Operations

/// What the simulator did to hosts, and what it told nodes about their connections.
struct FailureLog: Sendable {
  enum Kind: Hashable, Sendable {
    case booted
    case lostPower
    case lostDisk
    case connected(to: NodeID)
    case lost(peer: NodeID)
  }

  private var entries: [(at: Instant, node: NodeID, kind: Kind)] = []

  mutating func record(_ kind: Kind, on node: NodeID, at now: Instant) {
    entries.append((now, node, kind))
  }

  /// When this last happened to the node, at or before `end`.
  func last(_ kind: Kind, on node: NodeID, until end: Instant) -> Instant? {
    entries.last { $0.at <= end && $0.node == node && $0.kind == kind }?.at
  }

  func happened(_ kind: Kind, on node: NodeID, from start: Instant, until end: Instant) -> Bool {
    guard let at = last(kind, on: node, until: end) else { return false }
    return at >= start
  }

  /// Whether `observer` had reason not to wait for `peer` at some time from `start` to `end`: it
  /// had not connected yet, or had lost the peer's incarnation. A partition outlasts the reconnect.
  func isCutOff(_ peer: NodeID, from observer: NodeID, start: Instant, end: Instant) -> Bool {
    guard peer != observer else { return false }
    let boots = [peer, observer].map { last(.booted, on: $0, until: start) ?? .zero }
    let since = max(boots[0], boots[1])
    return !happened(.connected(to: peer), on: observer, from: since, until: start)
      || happened(.lost(peer: peer), on: observer, from: since, until: end)
  }
}
