import AMQPServer

/// What a node has too little of.
enum Shortage: UInt8, Sendable {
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
  /// What this node itself is short of.
  private var shortage: Shortage? { isDiskFull ? .disk : isMemoryFull ? .memory : nil }

  /// The bytes that count towards the memory limit.
  private var memoryUse: Int {
    let ofReplicas = replicas.reduce(0) { $0 + $1.footprint }
    let ofHomes = homes.reduce(0) { $0 + $1.queue.bytes }
    return ofReplicas + ofHomes + letterBytes
  }

  /// Whether so much has arrived that the memory check must not wait for its timer.
  var isWeighingDue: Bool { unweighedBytes > min(configuration.memoryLimit / 16, 16 << 20) }

  /// Frees Raft logs if they are large or memory is short, then raises or clears the memory alarm.
  /// Publishers go on when a fifth is free.
  mutating func weigh() {
    unweighedBytes = 0
    let limit = configuration.memoryLimit
    let compactable = replicas.reduce(0) { $0 + ($1.isWorthCompacting ? $1.footprint : 0) }
    if compactable > min(limit / 4, 256 << 20) || memoryUse > limit - limit / 5 { compactLogs() }
    let held = memoryUse
    let isFull = held > (isMemoryFull ? limit - limit / 5 : limit)
    guard isFull != isMemoryFull else { return }
    isMemoryFull = isFull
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
    if shortage != toldShortage {
      toldShortage = shortage
      postToAll(.short(shortage))
    }
    let alarm = shortage ?? peers.lazy.compactMap(\.shortage).first
    guard alarm != self.alarm else { return }
    self.alarm = alarm
    tellClients(alarm.map { .blocked(reason: $0.words) } ?? .unblocked)
  }

  /// Another node is short of something, or no longer.
  mutating func hear(_ shortage: Shortage?, of node: UInt32) {
    peers[Int(node)].shortage = shortage
    reviewAlarm()
  }
}
