import Broker
import Environment
import Glibc
import Sockets

/// The connections with the other nodes: one with each, begun by the one whose name comes first.
///
/// A node that is silent for longer than the net-tick is lost, as is one whose connection ends; the
/// connection is then begun anew after a pause, again and again.
final class PeerTable {
  /// How long to wait before the next try.
  private static let pause = Duration.milliseconds(200)
  /// How long a try may take until the other side's machine answers.
  private static let connectTimeout = Duration.seconds(2)
  /// The most that may wait to be sent to a node, in bytes; one that takes less is given up.
  private static let mostUnsent = 512 << 20
  /// By how much any process may be late.
  private static let usualLag = Duration.milliseconds(100)
  /// So many who have not said who they are may be there at a time.
  private static let mostStrangers = 64

  private let name: String
  private let places: [(name: String, endpoint: TCPEndpoint)]
  private let netTick: Duration
  private let listener: Int32?
  private let log: ServerLog
  private var connections: [UInt64: PeerConnection] = [:]
  /// The connection with each node that has one; those that are not up yet are this node's own.
  private var links: [String: PeerConnection] = [:]
  /// When the next try is due for nodes without a connection.
  private var triesAt: [String: Instant] = [:]
  private var lastNumber: UInt64 = 0
  private var talking: [PeerConnection] = []
  private var listening: [PeerConnection] = []
  /// When somebody has to be looked at although nothing happens.
  private(set) var nextDue = Instant.zero

  init(_ settings: ServerSettings, log: @escaping ServerLog) throws(SystemFailure) {
    name = settings.name
    places = settings.peers.map { ($0.name, $0.endpoint) }
    netTick = settings.netTick
    self.log = log
    listener = try settings.peerListen.map { (place) throws(SystemFailure) in
      try TCPSocket.listen(at: place).descriptor
    }
  }

  deinit {
    if let listener { Glibc.close(listener) }
  }

  func watch(with poller: borrowing Poller) throws(SystemFailure) {
    if let listener { try poller.add(listener, token: Token.peerPort) }
  }

  /// Whether something can be done without waiting.
  var isBusy: Bool { !talking.isEmpty || !listening.isEmpty }

  func accept(watching poller: borrowing Poller, at now: Instant) {
    guard let listener else { return }
    while true {
      switch TCPSocket.accept(from: listener) {
      case .connection(let descriptor, _):
        guard connections.count < places.count + Self.mostStrangers else {
          TCPSocket.reset(descriptor)
          continue
        }
        add(descriptor, calling: nil, watching: poller, at: now)
      case .aborted: continue
      // Who could not be accepted is, when the next one comes: nodes try again and again.
      case .exhausted, .nothing: return
      }
    }
  }

  func note(_ readiness: Readiness, of number: UInt64) {
    guard let connection = connections[number] else { return }
    connection.stream.note(readiness)
    hear(connection)
    if connection.stream.canFlush { serve(connection) }
  }

  /// Reads once of every node that has something to say.
  func read(through room: UnsafeMutableRawBufferPointer, for node: inout RunningNode) {
    let talking = talking
    self.talking.removeAll(keepingCapacity: true)
    for connection in talking {
      connection.isTalking = false
      guard connections[connection.number] != nil else { continue }
      let bytes = connection.stream.read(through: room)
      if !bytes.isEmpty { connection.heardAt = node.now }
      let isUnderstood = connection.reader.take(bytes) { message in
        take(message, from: connection, for: &node)
      }
      if !isUnderstood {
        end(connection, "does not speak the inter-node protocol", for: &node)
      } else if connection.stream.isOver {
        end(connection, "closed the connection", for: &node)
      } else {
        hear(connection)
      }
    }
  }

  private func take(
    _ message: [UInt8], from connection: PeerConnection, for node: inout RunningNode
  ) {
    guard connections[connection.number] != nil else { return }
    if !connection.isUp { return greet(connection, message, for: &node) }
    if !message.isEmpty, let name = connection.name { node.tell(.peerSent(name, message)) }
  }

  /// Hears who is at the other end, and answers if that node began.
  private func greet(
    _ connection: PeerConnection, _ message: [UInt8], for node: inout RunningNode
  ) {
    guard let greeting = PeerGreeting(message), greeting.to == name,
      connection.name ?? greeting.from == greeting.from,
      places.contains(where: { $0.name == greeting.from })
    else {
      let text = String(decoding: message.prefix(100), as: UTF8.self)
      return end(connection, "is not the expected node: '\(text)'", for: &node)
    }
    let other = greeting.from
    if !connection.isOwn {
      if let old = links[other] { end(old, "opened a new connection", for: &node) }
      connection.name = other
      links[other] = connection
      connection.send(PeerGreeting(from: name, to: other).bytes, at: node.now)
      serve(connection)
    }
    connection.isUp = true
    nextDue = node.now
    node.tell(.peerConnected(other))
  }
}

extension PeerTable {
  func send(_ message: [UInt8], to name: String, for node: inout RunningNode) {
    guard let link = links[name], link.isUp else { return }
    link.send(message, at: node.now)
    serve(link)
    if link.stream.unsent > Self.mostUnsent {
      end(link, "is reading too slowly", for: &node)
    }
  }

  /// Gives the connection with a node up.
  func close(_ name: String, for node: inout RunningNode) {
    if let link = links[name] { end(link, "sent an invalid message", for: &node) }
  }

  /// Sends what waits, as much as the others take.
  func flush(for node: inout RunningNode) {
    let listening = listening
    self.listening.removeAll(keepingCapacity: true)
    for connection in listening {
      connection.isListening = false
      guard connections[connection.number] != nil else { continue }
      _ = connection.stream.flush()
      if connection.stream.isOver { end(connection, "cannot be reached", for: &node) }
    }
  }

  /// Begins connections, says that this node lives, and gives up those who are silent. What has
  /// arrived must have been read before.
  func advance(watching poller: borrowing Poller, for node: inout RunningNode) {
    let now = node.now
    guard nextDue <= now else { return }
    for (other, endpoint) in places where name < other && links[other] == nil {
      if triesAt[other] ?? now <= now { call(other, at: endpoint, watching: poller, at: now) }
    }
    for connection in Array(connections.values) {
      let silence = now - connection.heardAt
      if silence >= (connection.isUp || !connection.isOwn ? netTick : greetingTimeout) {
        end(connection, "was silent for \(silence.seconds) s", for: &node)
      } else if connection.isUp, now - connection.toldAt >= netTick / 4 {
        connection.send([], at: now)
        serve(connection)
      }
    }
    nextDue = dueTimes.min() ?? Instant(nanoseconds: .max)
  }

  /// This node stood still for so long, as on a machine that has no time for it: then the others'
  /// silence tells nothing, since all of them may have.
  func excuse(_ lag: Duration) {
    guard lag > Self.usualLag else { return }
    for connection in connections.values { connection.heardAt = connection.heardAt + lag }
  }

  /// A cut link says nothing, so that a try over it must not last.
  private var greetingTimeout: Duration { max(Self.connectTimeout, netTick / 2) }

  private var dueTimes: [Instant] {
    connections.values.map { connection in
      connection.isUp
        ? min(connection.toldAt + netTick / 4, connection.heardAt + netTick)
        : connection.heardAt + min(netTick, greetingTimeout)
    } + places.compactMap { links[$0.name] == nil && name < $0.name ? triesAt[$0.name] : nil }
  }

  private func call(
    _ other: String, at endpoint: TCPEndpoint, watching poller: borrowing Poller, at now: Instant
  ) {
    triesAt[other] = now + Self.pause
    let descriptor = TCPSocket.make()
    guard descriptor >= 0 else { return }
    guard TCPSocket.connect(descriptor, to: endpoint) else {
      Glibc.close(descriptor)
      return
    }
    guard let connection = add(descriptor, calling: other, watching: poller, at: now) else {
      return
    }
    links[other] = connection
    connection.send(PeerGreeting(from: name, to: other).bytes, at: now)
  }

  @discardableResult
  private func add(
    _ descriptor: Int32, calling name: String?, watching poller: borrowing Poller, at now: Instant
  ) -> PeerConnection? {
    TCPSocket.sendAtOnce(descriptor)
    lastNumber += 1
    let connection = PeerConnection(
      lastNumber, ByteStream(descriptor), calling: name, at: now)
    guard (try? poller.add(descriptor, token: Token.peer(lastNumber))) != nil else { return nil }
    connections[lastNumber] = connection
    nextDue = now
    return connection
  }

  private func end(
    _ connection: PeerConnection, _ reason: String, for node: inout RunningNode
  ) {
    guard connections.removeValue(forKey: connection.number) != nil else { return }
    nextDue = node.now
    guard let other = connection.name, links[other] === connection else { return }
    links[other] = nil
    triesAt[other] = node.now + Self.pause
    // That nobody answers is said once, when the connection was lost.
    guard connection.isUp else { return }
    log(.warning, "lost the connection to \(other): it \(reason)")
    node.tell(.peerLost(other))
  }

  private func hear(_ connection: PeerConnection) {
    guard connection.stream.isReadable, !connection.isTalking else { return }
    connection.isTalking = true
    talking.append(connection)
  }

  private func serve(_ connection: PeerConnection) {
    guard !connection.isListening else { return }
    connection.isListening = true
    listening.append(connection)
  }
}
