import Glibc
import Locks

/// What others want of a session's thread, and how they wake it.
final class Mailbox: Sendable {
  /// One wish.
  enum Order: Sendable {
    /// Begin something on a channel of its own.
    case open(ChannelOrder)
    /// End the channel of this order, whatever it does.
    case close(ChannelOrder)
    /// End the session.
    case disconnect
  }

  private struct State {
    var orders: [Order] = []
    /// The thread has ended, so that nobody will read what comes.
    var isOver = false
  }

  /// What the thread polls for input.
  let outlet: Int32
  private let inlet: Int32
  private let state = Lock(State())

  /// Nil if the process has no descriptors left; `errno` says why.
  init?() {
    guard let pair = SocketPair() else { return nil }
    (outlet, inlet) = (pair.near, pair.far)
  }

  deinit {
    Glibc.close(outlet)
    Glibc.close(inlet)
  }

  /// Leaves an order; false if the thread has ended.
  @discardableResult
  func post(_ order: Order) -> Bool {
    let (isTaken, isFirst) = state.withLock { state in
      guard !state.isOver else { return (false, false) }
      state.orders.append(order)
      return (true, state.orders.count == 1)
    }
    if isFirst { wake() }
    return isTaken
  }

  /// Makes the thread look up, even if nothing is left for it.
  func wake() {
    withUnsafeBytes(of: UInt8(1)) { _ = Socket.send(inlet, $0) }
  }

  /// Takes all orders, in the order in which they came.
  func take() -> [Order] {
    withUnsafeTemporaryAllocation(byteCount: 64, alignment: 1) { bytes in
      while Socket.receive(outlet, bytes) == bytes.count {}
    }
    return state.withLock { state in
      defer { state.orders = [] }
      return state.orders
    }
  }

  /// Takes no more orders; those that nobody has read are returned.
  func close() -> [Order] {
    state.withLock { state in
      state.isOver = true
      defer { state.orders = [] }
      return state.orders
    }
  }

  /// Whether the session is to end, for steps that wait before anything is read.
  var isDisconnecting: Bool {
    state.withLock { state in
      state.orders.contains { if case .disconnect = $0 { true } else { false } }
    }
  }
}
