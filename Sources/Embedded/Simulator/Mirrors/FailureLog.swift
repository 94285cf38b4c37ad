import Environment
import Operations

/// What the simulator did to hosts and links, and what nodes knew about their peers.
struct FailureLog: Sendable {
  enum Kind: Hashable, Sendable {
    case booted
    case ended
    /// It was asked to shut down gracefully.
    case shutDown
    case lostPower
    /// The writes since this time may not have reached the disk.
    case lostWrites(since: Instant)
    case lostDisk
    case connected(to: NodeID)
    case lost(peer: NodeID)
    case cut(to: NodeID)
    case opened(to: NodeID)
    /// From now on the node mirrors with the peer, and its channels wait for the peer's confirms.
    case joined(peer: NodeID)
    case left(peer: NodeID)
    /// It was given another mirroring policy.
    case changedPolicy
  }

  private var entries: [(at: Instant, node: NodeID, kind: Kind)] = []

  mutating func record(_ kind: Kind, on node: NodeID, at now: Instant) {
    entries.append((now, node, kind))
  }

  func happened(_ kind: Kind, on node: NodeID, from start: Instant, until end: Instant) -> Bool {
    entries.contains { $0.at >= start && $0.at <= end && $0.node == node && $0.kind == kind }
  }

  /// Whether a crash or a power loss until `end` may have undone a write of `node`.
  func mayHaveLostWrite(on node: NodeID, madeAt time: Instant, until end: Instant) -> Bool {
    entries.contains { entry in
      guard entry.node == node, case .lostWrites(let since) = entry.kind else { return false }
      return since <= time && time <= entry.at && entry.at <= end
    }
  }

  /// Whether a running mirror may have missed a change of its master's view between these times.
  /// The end of one process is no reason: the other mirrors follow the one that is promoted.
  func mayHaveExcludedMirror(from start: Instant, until end: Instant) -> Bool {
    if wasDisrupted(from: start, until: end) { return true }
    var ends = 0
    for entry in entries where entry.at <= end {
      switch entry.kind {
      case .changedPolicy: return true
      case .joined where entry.at > start: return true
      case .ended where entry.at >= start: ends += 1
      default: break
      }
    }
    return ends > 1
  }

  /// Whether all of `nodes` mirrored with each other from `start` to `end`.
  func wereJoined(_ nodes: [NodeID], from start: Instant, until end: Instant) -> Bool {
    nodes.allSatisfy { node in
      nodes.allSatisfy { $0 == node || joinTime(of: $0, on: node, start: start, end: end) != nil }
    }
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

  /// Since when `observer` has mirrored with `peer`; nil unless it did from `start` to `end`.
  func joinTime(of peer: NodeID, on observer: NodeID, start: Instant, end: Instant) -> Instant? {
    let kinds: [Kind] = [.joined(peer: peer), .left(peer: peer), .ended]
    let last = entries.last { $0.at <= end && $0.node == observer && kinds.contains($0.kind) }
    guard let last, last.kind == .joined(peer: peer), last.at <= start else { return nil }
    return last.at
  }

  /// Whether another node was running with which `node` did not mirror, as just after a boot.
  func hadUnknownPeer(_ node: NodeID, at time: Instant) -> Bool {
    entries.contains { entry in
      guard entry.kind == .booted, entry.node != node, entry.at <= time else { return false }
      return !happened(.ended, on: entry.node, from: entry.at, until: time)
        && joinTime(of: entry.node, on: node, start: time, end: time) == nil
    }
  }

  /// Whether, at some time from `start` to `end`, a link was cut, two running nodes were
  /// partitioned, or a host lost its power. The end of a process alone is none of these.
  /// Only `nodes` and the links between them count, unless it is nil.
  func wasDisrupted(among nodes: [NodeID]? = nil, from start: Instant, until end: Instant) -> Bool {
    func counts(_ node: NodeID) -> Bool { nodes?.contains(node) ?? true }
    return entries.contains { entry in
      guard entry.at <= end, counts(entry.node) else { return false }
      switch entry.kind {
      case .lostPower: return entry.at >= start
      case .cut(let peer):
        return counts(peer)
          && !happened(.opened(to: peer), on: entry.node, from: entry.at, until: start)
      case .lost(let peer):
        return counts(peer) && isPartition(of: entry.node, from: peer, at: entry.at, until: start)
      default: return false
      }
    }
  }

  /// Whether `observer` lost a running `peer` at `time`, and neither has booted until `end`.
  private func isPartition(
    of observer: NodeID, from peer: NodeID, at time: Instant, until end: Instant
  ) -> Bool {
    let connection = entries.last { entry in
      entry.at < time && entry.node == observer && entry.kind == .connected(to: peer)
    }
    if happened(.ended, on: peer, from: connection?.at ?? Instant.zero, until: time) {
      return false
    }
    return ![observer, peer].contains { happened(.booted, on: $0, from: time, until: end) }
  }
}
