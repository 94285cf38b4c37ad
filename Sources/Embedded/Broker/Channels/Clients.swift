import AMQPServer
import DequeModule
import Environment

/// A node's client connections, sorted by link.
struct Clients: RandomAccessCollection, Sendable {
  private var all: [Client] = []
  /// The clients that have replies or deliveries to be sent in this turn.
  private var dirty: Deque<ClientLink> = []
  /// The logins that arrived before the node was ready.
  private var deferred: [(client: ClientLink, request: BrokerRequest)] = []

  var startIndex: Int { 0 }
  var endIndex: Int { all.count }

  #if DEBUG
    /// Swift 6.3 miscompiles `_read` unless it is inlined, which a debug build does not do.
    subscript(place: Int) -> Client {
      get { all[place] }
      _modify { yield &all[place] }
    }
  #else
    /// Yields the client in place: a getter and setter would copy its buffers on every change.
    subscript(place: Int) -> Client {
      @_transparent _read { yield all[place] }
      _modify { yield &all[place] }
    }
  #endif

  func place(of link: ClientLink) -> Int? {
    let place = all.firstPlace { $0.link.number < link.number }
    return place < all.count && all[place].link == link ? place : nil
  }

  mutating func add(_ client: Client) {
    precondition(place(of: client.link) == nil, "a client link is used once")
    let position = all.firstPlace { $0.link.number < client.link.number }
    all.insert(client, at: position)
  }

  mutating func remove(at place: Int) {
    precondition(all[place].connection.isClosed, "an open connection is removed")
    all.remove(at: place)
  }

  mutating func markDirty(_ place: Int) {
    guard !all[place].isInLine else { return }
    all[place].isInLine = true
    dirty.append(all[place].link)
  }

  mutating func popDirty() -> ClientLink? { dirty.popFirst() }

  mutating func deferRequest(_ request: BrokerRequest, of link: ClientLink) {
    deferred.append((link, request))
  }

  mutating func takeDeferred() -> [(client: ClientLink, request: BrokerRequest)] {
    defer { deferred = [] }
    return deferred
  }
}
