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

  func happened(_ kind: Kind, on node: NodeID, from start: Instant, until end: Instant) -> Bool {
    entries.contains { $0.at >= start && $0.at <= end && $0.node == node && $0.kind == kind }
  }

  /// Whether `observer` had reason not to wait for `peer` at some time from `start` to `end`: it
  /// had not connected yet, or had lost the peer's incarnation. A partition outlasts the reconnect.
  /// Losses before `rejoinedAt` do not count.
  func isCutOff(
    _ peer: NodeID, from observer: NodeID, start: Instant, end: Instant,
    rejoinedAt: Instant = Instant.zero
  ) -> Bool {
    guard peer != observer else { return false }
    var (isConnected, isLost) = (false, false)
    for entry in entries where entry.at <= end {
      switch entry.kind {
      case .booted where entry.at <= start && (entry.node == peer || entry.node == observer):
        (isConnected, isLost) = (false, false)
      case .connected(let other) where entry.at <= start && entry.node == observer && other == peer:
        isConnected = true
      case .lost(let other) where isConnected && entry.node == observer && other == peer:
        isLost = entry.at >= rejoinedAt
      default: break
      }
    }
    return !isConnected || isLost
  }
}
