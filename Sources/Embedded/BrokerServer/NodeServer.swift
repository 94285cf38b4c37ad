import Broker
package import Environment
import Glibc
import Hosts
package import Sockets

/// Runs one node of the broker on this machine: one loop on one thread, and a thread for the disk.
///
/// The loop decides nothing. In each turn it takes all input that is there, tells the node the time
/// if that is due, and does what the node wants: so whatever has arrived together can be written,
/// and synced, together.
package final class NodeServer {
  /// The most that is read of a connection in one turn, in bytes.
  private static let readSize = 1 << 18
  /// How often a full disk is tried again.
  private static let retryPause = Duration.seconds(1)
  /// How long the node may take to end in order.
  private static let shutdownTimeout = Duration.seconds(30)
  /// The longest wait: those who could not be accepted for want of descriptors are looked for.
  private static let longestWait = Duration.seconds(1)
  /// The number of the request to end that comes from a signal.
  private static let ownRequest = ControlNumber(0)

  private let clock = MonotonicClock()
  private let log: ServerLog
  private let stopDescriptor: Int32?
  private let poller: Poller
  private let clients: ClientTable
  private let peers: PeerTable
  private let controllers: ControllerTable?
  private let directory: DataDirectory
  private let disk: JournalDisk
  private let news: WakePipe
  private let room = UnsafeMutableRawBufferPointer.allocate(
    byteCount: NodeServer.readSize, alignment: 64)
  private var node: RunningNode
  /// When a full disk is tried again; nil while it has room.
  private var retryAt: Instant?
  /// When the node has to have ended; nil as long as it need not.
  private var endsAt: Instant?
  private var hasEnded = false

  /// A node that has read its journal and listens, but does nothing before `run`. A descriptor that
  /// becomes readable ends it in order; it is not closed.
  package init(
    _ settings: ServerSettings, stopDescriptor: Int32?, log: @escaping ServerLog
  ) throws(SystemFailure) {
    guard let news = WakePipe() else {
      throw SystemFailure(.failed, "cannot create a pipe: \(systemMessage())")
    }
    self.news = news
    self.log = log
    self.stopDescriptor = stopDescriptor
    poller = try Poller()
    directory = try DataDirectory(settings.directory)
    let recovered = try directory.recover()
    clients = try ClientTable(at: settings.listen)
    peers = try PeerTable(settings, log: log)
    controllers = try ControllerTable.open(settings, log: log)
    disk = try JournalDisk(in: directory, planted: settings.planted, news: news)
    node = RunningNode(
      settings.configuration, recovered: recovered, seed: .random(in: 0 ... .max), at: clock.now())
    try poller.add(news.outlet, token: Token.wake)
    if let stopDescriptor { try poller.add(stopDescriptor, token: Token.stop) }
    try clients.watch(with: poller)
    try peers.watch(with: poller)
    try controllers?.watch(with: poller)
    log(.info, "\(settings.name) is listening on \(clients.endpoint), data in \(directory.path)")
  }

  deinit {
    room.deallocate()
  }

  /// Where clients connect, with the port that the kernel chose if it had to.
  package var endpoint: TCPEndpoint { clients.endpoint }

  /// Serves until the node has ended in order. Throws if the disk cannot be relied on any more, or
  /// if the end took too long: then the node is as if it had been killed.
  package func run() throws(SystemFailure) {
    defer { disk.end() }
    try carryOut()
    while !hasEnded {
      let wait = waitingTime
      let due = clock.now() + .milliseconds(wait)
      let count = poller.wait(milliseconds: wait)
      node.now = clock.now()
      peers.excuse(node.now - due)
      for index in 0..<count { note(poller.event(index)) }
      clients.read(through: room, for: &node)
      peers.read(through: room, for: &node)
      try hearDisk()
      advance()
      try carryOut()
    }
    log(.info, "shut down gracefully")
  }

  private var waitingTime: Int32 {
    if clients.isBusy || peers.isBusy { return 0 }
    let now = clock.now()
    var due = min(now + Self.longestWait, peers.nextDue)
    for instant in [node.nextTick, clients.nextDue, retryAt, endsAt] {
      if let instant { due = min(due, instant) }
    }
    // A whole millisecond at least: what was due before this turn has been told.
    return Int32(clamping: max(1, ((due - now).nanoseconds + 999_999) / 1_000_000))
  }

  private func note(_ event: (token: UInt64, readiness: Readiness)) {
    switch Token.owner(of: event.token) {
    case .client(let number): clients.note(event.readiness, of: number)
    case .peer(let number): peers.note(event.readiness, of: number)
    case .controller(let number): controllers?.serve(number, watching: poller, for: &node)
    case .one(Token.clientPort): clients.accept(watching: poller, for: &node)
    case .one(Token.peerPort): peers.accept(watching: poller, at: node.now)
    case .one(Token.controlPort): controllers?.accept(watching: poller)
    case .one(Token.stop): beginEnd()
    case .one: news.drain()
    }
  }

  private func beginEnd() {
    guard endsAt == nil else { return }
    log(.info, "shutdown requested")
    endsAt = node.now + Self.shutdownTimeout
    node.tell(.control(Self.ownRequest, .shutDown))
  }

  private func hearDisk() throws(SystemFailure) {
    for event in try disk.takeEvents() {
      if case .noSpace = event {
        if retryAt == nil { log(.error, "no space left for \(directory.path)") }
        retryAt = node.now + Self.retryPause
      } else if case .synced = event, retryAt != nil {
        log(.info, "disk space is available again for \(directory.path)")
        retryAt = nil
      }
      node.tell(.disk(event))
    }
  }

  /// Does what is due, now that all input of this turn has been taken.
  private func advance() {
    if let due = retryAt, due <= node.now {
      retryAt = node.now + Self.retryPause
      node.tell(.disk(.retry))
    }
    clients.advance(watching: poller, for: &node)
    peers.advance(watching: poller, for: &node)
    if let due = node.nextTick, due <= node.now { node.tell(.tick) }
  }
}

extension NodeServer {
  /// Does what the node wants, and what it wants when it hears of that.
  private func carryOut() throws(SystemFailure) {
    repeat {
      var writes: [JournalAction] = []
      for action in node.takeActions() { carryOut(action, &writes) }
      if !writes.isEmpty { disk.perform(writes) }
      clients.flush(for: &node)
      peers.flush(for: &node)
    } while node.isWaiting
    if let endsAt, endsAt <= node.now, !hasEnded {
      throw SystemFailure(
        .timedOut, "the node did not shut down gracefully within \(Self.shutdownTimeout.seconds) s")
    }
  }

  private func carryOut(_ action: NodeAction, _ writes: inout [JournalAction]) {
    switch action {
    case .sendToClient(let link, let bytes): clients.send(bytes, to: link)
    case .pauseClient(let link): clients.pause(link)
    case .resumeClient(let link): clients.resume(link)
    case .closeClient(let link): clients.close(link, at: node.now)
    case .sendToPeer(let name, let message): peers.send(message, to: name, for: &node)
    case .closePeer(let name): peers.close(name, for: &node)
    case .disk(let action): writes.append(action)
    case .answer(let number, let answer):
      if answer == .done, node.isAskedToEnd(by: number) { hasEnded = true }
      controllers?.answer(number, answer)
    case .log(let level, let text): log(level, text)
    }
  }
}
