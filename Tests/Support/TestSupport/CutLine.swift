import Glibc
import Locks

/// Carries the bytes of connections, and cuts each after so many of them.
package final class CutLine: Sendable {
  /// Where a connection is cut.
  package struct Cut: Sendable {
    /// A direction.
    package enum Way: Sendable {
      /// From who connects.
      case up
      /// To who connects.
      case down
    }
    /// After what.
    package enum Place: Sendable {
      /// After so many bytes.
      case bytes(Int)
      /// After so many pieces, each of which was written at once: where something is said whole.
      case pieces(Int)
    }

    /// The direction that is counted.
    package var way: Way
    /// After what it is cut.
    package var place: Place
    /// Nothing is cut then, but no more bytes come through.
    package var isSilent: Bool
    /// How long it takes until both ends are told, in microseconds.
    package var delay: UInt32

    /// A cut.
    package init(way: Way, place: Place, isSilent: Bool = false, delay: UInt32 = 0) {
      self.way = way
      self.place = place
      self.isSilent = isSilent
      self.delay = delay
    }
  }

  /// What has gone one way.
  package struct Count: Sendable {
    /// How many bytes.
    package var bytes = 0
    /// In how many pieces.
    package var pieces = 0

    /// How many of `size` bytes, a piece, may still pass.
    fileprivate func room(_ size: Int, until place: Cut.Place?) -> Int {
      switch place {
      case .bytes(let most): min(size, max(0, most - bytes))
      case .pieces(let most): pieces < most ? size : 0
      case nil: size
      }
    }

    fileprivate func isBefore(_ place: Cut.Place?) -> Bool {
      switch place {
      case .bytes(let most): bytes < most
      case .pieces(let most): pieces < most
      case nil: true
      }
    }
  }

  private struct State {
    var cuts: [Cut]
    var counts = (up: Count(), down: Count())
    var connections = 0
  }

  private let state: Lock<State>

  /// The nth connection is cut at the nth of `cuts`; those after the last one are whole.
  package init(_ cuts: [Cut]) { state = Lock(State(cuts: cuts)) }

  /// What has gone over the last connection.
  package var counts: (up: Count, down: Count) { state.withLock { $0.counts } }

  /// How many connections there were.
  package var connections: Int { state.withLock { $0.connections } }

  /// Carries bytes between two descriptors until one is closed, or the connection is cut; then ends
  /// both by `close`.
  package func connect(_ client: Int32, _ server: Int32, close: () -> Void) {
    let cut = state.withLock { state in
      state.connections += 1
      return state.cuts.isEmpty ? nil : state.cuts.removeFirst()
    }
    carry(client, server, cut)
    usleep(cut?.delay ?? 0)
    close()
  }

  private func carry(_ client: Int32, _ agent: Int32, _ cut: Cut?) {
    var counts = (up: Count(), down: Count())
    let places = (
      up: cut?.way == .up ? cut?.place : nil, down: cut?.way == .down ? cut?.place : nil
    )
    let isSilent = cut?.isSilent ?? false
    while isSilent || counts.up.isBefore(places.up) && counts.down.isBefore(places.down) {
      var polled = [
        pollfd(fd: client, events: Int16(POLLIN), revents: 0),
        pollfd(fd: agent, events: Int16(POLLIN), revents: 0),
      ]
      poll(&polled, 2, -1)
      if polled[0].revents != 0, !pass(client, agent, &counts.up, places.up) { return }
      if polled[1].revents != 0, !pass(agent, client, &counts.down, places.down) { return }
      state.withLock { $0.counts = counts }
    }
  }

  /// Passes on what is there; false if the connection is over.
  private func pass(
    _ source: Int32, _ target: Int32, _ count: inout Count, _ place: Cut.Place?
  ) -> Bool {
    var bytes = [UInt8](repeating: 0, count: 65_536)
    let size = recv(source, &bytes, bytes.count, 0)
    guard size > 0 else { return size < 0 && (errno == EAGAIN || errno == EINTR) }
    let wanted = count.room(size, until: place)
    var done = 0
    while done < wanted {
      let sent = bytes[done..<wanted].withUnsafeBytes {
        send(target, $0.baseAddress, $0.count, Int32(MSG_NOSIGNAL))
      }
      if sent > 0 {
        done += sent
      } else {
        guard errno == EAGAIN else { return false }
        usleep(200)
      }
    }
    count.bytes += wanted
    count.pieces += 1
    return true
  }
}
