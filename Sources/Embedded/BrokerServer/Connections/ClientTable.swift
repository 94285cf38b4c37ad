import Broker
import Environment
import Glibc
import Sockets

/// The connections of clients, and where they arrive.
final class ClientTable {
  /// How long a client may take to hear the end of a connection that the node has closed.
  private static let farewell = Duration.seconds(5)

  private final class Client {
    let link: ClientLink
    let stream: ByteStream
    var isPaused = false
    /// Whether it is among those who talk, and among those who listen.
    var (isTalking, isListening) = (false, false)
    /// The node has closed it: the rest is sent, nothing is heard.
    var closesAt: Instant?

    init(_ link: ClientLink, _ stream: ByteStream) {
      self.link = link
      self.stream = stream
    }
  }

  private let listener: Int32
  /// Where clients connect.
  let endpoint: TCPEndpoint
  private var clients: [UInt64: Client] = [:]
  private var lastNumber: UInt64 = 0
  /// Those of whom something may be read.
  private var talking: [Client] = []
  /// Those to whom something may be sent.
  private var listening: [Client] = []
  /// Those that the node has closed, the first one first.
  private var closing: [Client] = []
  /// Whether somebody waits who could not be accepted for want of descriptors.
  private var isStarved = false

  init(at endpoint: TCPEndpoint) throws(SystemFailure) {
    (listener, self.endpoint) = try TCPSocket.listen(at: endpoint)
  }

  deinit {
    Glibc.close(listener)
  }

  func watch(with poller: borrowing Poller) throws(SystemFailure) {
    try poller.add(listener, token: Token.clientPort)
  }

  /// Whether something can be done without waiting.
  var isBusy: Bool { !talking.isEmpty || !listening.isEmpty }

  /// When something has to be done although nothing happens.
  var nextDue: Instant? { closing.first?.closesAt }

  /// Takes those who wait to be connected.
  func accept(watching poller: borrowing Poller, for node: inout RunningNode) {
    isStarved = false
    while true {
      switch TCPSocket.accept(from: listener) {
      case .connection(let descriptor, _):
        TCPSocket.sendAtOnce(descriptor)
        lastNumber += 1
        let client = Client(ClientLink(lastNumber), ByteStream(descriptor))
        guard (try? poller.add(descriptor, token: Token.client(lastNumber))) != nil else {
          continue
        }
        clients[lastNumber] = client
        node.tell(.clientConnected(client.link))
      case .aborted: continue
      case .exhausted:
        isStarved = true
        return
      case .nothing: return
      }
    }
  }

  func note(_ readiness: Readiness, of number: UInt64) {
    guard let client = clients[number] else { return }
    client.stream.note(readiness)
    hear(client)
    if client.stream.canFlush { serve(client) }
  }

  /// Something will be read of a client if it may have something to say.
  private func hear(_ client: Client) {
    guard client.stream.isReadable, !client.isPaused, !client.isTalking else { return }
    client.isTalking = true
    talking.append(client)
  }

  private func serve(_ client: Client) {
    guard !client.isListening else { return }
    client.isListening = true
    listening.append(client)
  }

  /// Reads once of everybody who has something to say.
  func read(through room: UnsafeMutableRawBufferPointer, for node: inout RunningNode) {
    let talking = talking
    self.talking.removeAll(keepingCapacity: true)
    for client in talking {
      client.isTalking = false
      guard !client.isPaused, clients[client.link.number] != nil else { continue }
      let bytes = client.stream.read(through: room)
      if !bytes.isEmpty, client.closesAt == nil {
        node.tell(.clientSent(client.link, Array(bytes)))
      }
      if client.stream.isOver { end(client, for: &node) } else { hear(client) }
    }
  }

  /// Gives up who did not hear the end in time, and accepts those who had to wait.
  func advance(watching poller: borrowing Poller, for node: inout RunningNode) {
    while let first = closing.first, let due = first.closesAt, due <= node.now {
      closing.removeFirst()
      clients[first.link.number] = nil
    }
    if isStarved { accept(watching: poller, for: &node) }
  }

  private func end(_ client: Client, for node: inout RunningNode) {
    clients[client.link.number] = nil
    if client.closesAt == nil {
      node.tell(.clientLost(client.link))
    } else {
      closing.removeAll { $0 === client }
    }
  }
}

extension ClientTable {
  func send(_ bytes: ArraySlice<UInt8>, to link: ClientLink) {
    guard let client = clients[link.number], client.closesAt == nil else { return }
    client.stream.send(bytes)
    serve(client)
  }

  func pause(_ link: ClientLink) { clients[link.number]?.isPaused = true }

  func resume(_ link: ClientLink) {
    guard let client = clients[link.number], client.isPaused else { return }
    client.isPaused = false
    hear(client)
  }

  /// Closes a connection once the client has taken what was sent. What it still says is read and
  /// forgotten: unread bytes would turn the end into a reset, which takes the rest with it.
  func close(_ link: ClientLink, at now: Instant) {
    guard let client = clients[link.number], client.closesAt == nil else { return }
    resume(link)
    client.closesAt = now + Self.farewell
    closing.append(client)
    serve(client)
  }

  /// Sends what waits, as much as clients take, and tells the node.
  func flush(for node: inout RunningNode) {
    let listening = listening
    self.listening.removeAll(keepingCapacity: true)
    for client in listening {
      client.isListening = false
      guard clients[client.link.number] != nil else { continue }
      let count = client.stream.flush()
      if client.closesAt == nil {
        if count > 0 { node.tell(.clientTook(client.link, bytes: count)) }
        if client.stream.isOver { end(client, for: &node) }
      } else if client.stream.unsent == 0 {
        client.stream.finish()
      }
    }
  }
}
