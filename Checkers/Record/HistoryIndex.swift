package import Harness
package import Operations

/// The queues and clients of a history's header by number, so that events find theirs at once.
package struct HistoryIndex: Sendable {
  /// The most queues, and the most clients, that a checker accepts; more means a broken header.
  package static let maximumIdentifiers = 65_535

  /// Session numbers are below this: checkers find sessions by number, in memory that grows with
  /// the highest.
  package static let maximumSession = 1 << 20

  /// The header itself.
  package let header: HistoryHeader
  private var queuePlaces: [UInt16?] = []
  private var clientPlaces: [UInt16?] = []
  private var problem: CheckerFailure?
  /// The queues to which the dead letters of another one go.
  private let letterQueues: Set<QueueID>

  /// An index; what is wrong with the header is thrown by the first look-up.
  package init(header: HistoryHeader) {
    self.header = header
    letterQueues = Set(
      header.queues.compactMap { queue in queue.deadLetters.flatMap { $0 == queue.id ? nil : $0 } })
    do throws(CheckerFailure) {
      queuePlaces = try Self.places(of: header.queues.map(\.id.rawValue), kind: "queue")
      clientPlaces = try Self.places(of: header.clients.map(\.id.rawValue), kind: "client")
    } catch {
      problem = error
    }
  }

  /// How many queues there are.
  package var queueCount: Int { header.queues.count }

  /// One more than the highest client number.
  package var clientBound: Int { clientPlaces.count }

  /// Whether dead letters of another queue come into this one.
  package func receivesDeadLetters(_ queue: QueueID) -> Bool { letterQueues.contains(queue) }

  /// Why nobody can tell when messages came into a queue or left it; nil if that can be told.
  package func lettersReason(_ queue: QueueDescription) -> String? {
    if queue.deadLetters != nil {
      return "its messages may expire or be dead-lettered, which clients cannot observe"
    }
    guard receivesDeadLetters(queue.id) else { return nil }
    return "it receives dead letters from another queue, at times that clients cannot observe"
  }

  /// The place of a queue in the header.
  package func place(of queue: QueueID) throws(CheckerFailure) -> Int {
    if let problem { throw problem }
    guard queue.rawValue < queuePlaces.count, let place = queuePlaces[Int(queue.rawValue)] else {
      throw CheckerFailure("an event names queue \(queue), which the header does not list")
    }
    return Int(place)
  }

  /// Whether the header lists a client.
  @inline(__always)
  package func lists(_ id: ClientID) -> Bool {
    id.rawValue < clientPlaces.count && clientPlaces[Int(id.rawValue)] != nil
  }

  /// A client of the header, or nil.
  package func client(_ id: ClientID) -> ClientDescription? {
    guard id.rawValue < clientPlaces.count, let place = clientPlaces[Int(id.rawValue)] else {
      return nil
    }
    return header.clients[Int(place)]
  }

  /// Throws what is wrong with the header, if anything is.
  package func validate() throws(CheckerFailure) {
    if let problem { throw problem }
  }

  /// The failure for a session number that is not below `maximumSession`.
  static func sessionLimitFailure(_ number: Int) -> CheckerFailure {
    CheckerFailure("session number \(number) is too high; the limit is \(maximumSession) sessions")
  }

  private static func places(
    of ids: [UInt32], kind: String
  ) throws(CheckerFailure) -> [UInt16?] {
    var places: [UInt16?] = []
    for (place, id) in ids.enumerated() {
      guard id < maximumIdentifiers, place < maximumIdentifiers else {
        throw CheckerFailure(
          "the header's \(kind) number \(id) is too high; the limit is \(maximumIdentifiers) "
            + "\(kind)s")
      }
      places.extend(through: Int(id), with: nil)
      guard places[Int(id)] == nil else {
        throw CheckerFailure("the header lists \(kind) \(id) twice")
      }
      places[Int(id)] = UInt16(place)
    }
    return places
  }
}
