import AMQPServer
import Mirroring

/// What a node has too little of.
package enum Shortage: UInt8, CaseIterable, Sendable {
  case memory = 1
  case disk = 2

  /// As RabbitMQ tells clients.
  var words: String {
    switch self {
    case .memory: "low on memory"
    case .disk: "low on disk"
    }
  }
}

/// Publishers wait while any node is short of something, since their messages may go to any.
extension BrokerNode {
  /// The bytes that count towards the memory limit.
  private var memoryUse: Int { hosted.footprint + mirrored.footprint + letterBytes }

  /// Whether this node has a reason of its own to hold publishers back, here or on other nodes.
  package var mayBlockPublishers: Bool {
    alarms.announced != nil || !acceptsClients || hasDroppedOrder
      || mirrored.contains { $0.group.isSyncing }
  }

  /// Frees Raft logs if they are large or memory is short, then raises or clears the memory alarm.
  /// Publishers go on when a fifth is free.
  mutating func weigh() {
    let limit = alarms.limit
    let compactable = hosted.replicas.reduce(0) { $0 + ($1.isWorthCompacting ? $1.footprint : 0) }
    if compactable > min(limit / 4, 256 << 20) || memoryUse > alarms.lowWatermark { compactLogs() }
    let held = memoryUse
    guard alarms.check(memoryUse: held) else { return }
    let isFull = alarms.isMemoryFull
    if isFull { transitions.record(.memoryAlarm) }
    log(
      isFull ? .warning : .info,
      isFull
        ? "memory alarm set: \(held) bytes in use, above the memory limit of \(limit); publishers "
          + "have to wait"
        : "memory alarm cleared")
    reviewAlarm()
  }

  /// Tells other nodes and clients if something has changed.
  mutating func reviewAlarm() {
    if alarms.updateAnnounced() { postToAll(.short(alarms.announced)) }
    let peerShortage = peers.first { $0.shortage != nil }?.shortage
    guard alarms.updateBlocking(peerShortage: peerShortage) else { return }
    tellClients(alarms.blocking.map { .blocked(reason: $0.words) } ?? .unblocked)
  }

  /// Another node is short of something, or no longer.
  mutating func hear(_ shortage: Shortage?, of node: UInt32) {
    if shortage == nil, configuration.planted.contains(.staysBlocked) { return }
    peers[Int(node)].shortage = shortage
    reviewAlarm()
  }
}
