import Glibc
import Hosts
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
  var outlet: Int32 { pipe.outlet }
  private let pipe: WakePipe
  private let state = Lock(State())

  /// Nil if the process has no descriptors left; `errno` says why.
  init?() {
    guard let pipe = WakePipe() else { return nil }
    self.pipe = pipe
  }

  /// Leaves an order; false if the thread has ended.
  @discardableResult
  func post(_ order: Order) -> Bool {
    let (isTaken, isFirst) = state.withLock { state in
      guard !state.isOver else { return (false, false) }
      state.orders.append(order)
      return (true, state.orders.count == 1)
    }
    if isFirst { pipe.wake() }
    return isTaken
  }

  /// Waits for `events` on a descriptor, for an order, or for the timeout; true if the descriptor
  /// is ready.
  @discardableResult
  func wait(orFor events: Int16, on descriptor: Int32, milliseconds: Int32) -> Bool {
    var entries = [
      pollfd(fd: descriptor, events: events, revents: 0),
      pollfd(fd: outlet, events: Int16(POLLIN), revents: 0),
    ]
    return poll(&entries, 2, milliseconds) > 0 && entries[0].revents != 0
  }

  /// Takes all orders, in the order in which they came.
  func take() -> [Order] {
    pipe.drain()
    return state.withLock { exchange(&$0.orders, with: []) }
  }

  /// Takes no more orders; those that nobody has read are returned.
  func close() -> [Order] {
    state.withLock { state in
      state.isOver = true
      return exchange(&state.orders, with: [])
    }
  }

  /// Whether the session is to end, for steps that wait before anything is read.
  var isDisconnecting: Bool {
    state.withLock { state in
      state.orders.contains { if case .disconnect = $0 { true } else { false } }
    }
  }
}
