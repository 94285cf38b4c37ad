import AMQP
import Locks

/// The liar among its connections: what it says to each goes through a stream, in order, whoever
/// made it say so.
final class LyingDesk: Sendable {
  /// One connection.
  struct Connection: Sendable {
    var number: Int
    var toClient: AsyncStream<[UInt8]>
    var toBroker: AsyncStream<[UInt8]>
  }
  private struct Writers {
    var toClient: AsyncStream<[UInt8]>.Continuation
    var toBroker: AsyncStream<[UInt8]>.Continuation
  }
  private struct State {
    var broker: LyingBroker
    var writers: [Int: Writers] = [:]

    /// Says what there is to say.
    mutating func speak() {
      for (connection, toClient, toBroker) in broker.take() {
        if !toClient.isEmpty { writers[connection]?.toClient.yield(toClient) }
        if !toBroker.isEmpty { writers[connection]?.toBroker.yield(toBroker) }
      }
    }
  }
  private let state: Lock<State>

  init(_ broker: LyingBroker) { state = Lock(State(broker: broker)) }

  var lies: Int { state.withLock { $0.broker.lies } }

  var falselyConfirmed: [String] { state.withLock { $0.broker.falselyConfirmed } }

  func tell(_ lie: Lie?) { state.withLock { $0.broker.lie = lie } }

  func open() -> Connection {
    let (toClient, clientsWriter) = AsyncStream.makeStream(of: [UInt8].self)
    let (toBroker, brokersWriter) = AsyncStream.makeStream(of: [UInt8].self)
    let number = state.withLock { state in
      let number = state.broker.open()
      state.writers[number] = Writers(toClient: clientsWriter, toBroker: brokersWriter)
      return number
    }
    return Connection(number: number, toClient: toClient, toBroker: toBroker)
  }

  func close(_ connection: Int) {
    state.withLock { state in
      state.broker.close(connection)
      let writers = state.writers.removeValue(forKey: connection)
      writers?.toClient.finish()
      writers?.toBroker.finish()
    }
  }

  func receive(fromClient bytes: [UInt8], on connection: Int) throws(WireError) {
    try change { broker throws(WireError) in
      try broker.receive(fromClient: bytes, on: connection)
    }
  }

  func receive(fromBroker bytes: [UInt8], on connection: Int) throws(WireError) {
    try change { broker throws(WireError) in
      try broker.receive(fromBroker: bytes, on: connection)
    }
  }

  private func change(
    _ body: (inout LyingBroker) throws(WireError) -> Void
  ) throws(WireError) {
    try state.withLock { state throws(WireError) in
      defer { state.speak() }
      try body(&state.broker)
    }
  }
}
