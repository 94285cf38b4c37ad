import Environment
import DequeModule

/// Matches the two copies of each publish: the channel's and the master's.
///
/// Every channel copy gets one answer. It is confirmed if this replica stored the master's copy,
/// and declined if the master passed it over.
struct ChannelBuffers: Sendable {
  private struct Channel: Sendable {
    /// The last publish that a master has handled.
    var handled: PublishID
    /// Channel copies after `handled`.
    var buffered: Deque<ChannelCopy> = []
    /// Stored publishes whose channel copy has not arrived.
    var stored: Deque<(number: UInt64, isPersistent: Bool)> = []
  }

  /// Above any channel's window. It bounds `stored` for a channel that cannot reach this replica.
  private static let maximumStored = 4_096

  /// By node and channel.
  private var channels: [Channel] = []
  /// The size of the buffered copies.
  private(set) var bytes = 0

  init(handled: [PublishID] = []) {
    for id in handled {
      let index = self.index(of: id)
      channels[index].handled = id
    }
  }

  var handled: [PublishID] { channels.map(\.handled) }

  private mutating func index(of id: PublishID) -> Int {
    let key = (id.node, id.channel)
    let index = channels.firstPlace { ($0.handled.node, $0.handled.channel) < key }
    if index == channels.count || channels[index].handled.channel != id.channel
      || channels[index].handled.node != id.node
    {
      let start = PublishID(channel: id.channel, node: id.node, number: 0)
      channels.insert(Channel(handled: start), at: index)
    }
    return index
  }

  /// Answers a channel copy that a master has already handled; false if none has.
  mutating func answer(_ id: PublishID, into actions: inout [MirrorAction]) -> Bool {
    let index = self.index(of: id)
    guard id.number <= channels[index].handled.number else { return false }
    while let first = channels[index].stored.first, first.number <= id.number {
      channels[index].stored.removeFirst()
      guard first.number == id.number else { continue }
      actions.append(.confirm(id, isPersistent: first.isPersistent))
      return true
    }
    actions.append(.decline(id))
    return true
  }

  /// Keeps a channel copy until the master's arrives. A channel resends after a reconnection.
  mutating func buffer(_ copy: ChannelCopy) {
    let index = self.index(of: copy.id)
    guard copy.id.number > channels[index].buffered.last?.id.number ?? 0 else { return }
    channels[index].buffered.append(copy)
    bytes += copy.payload.count
  }

  mutating func isHandled(_ id: PublishID) -> Bool {
    let index = self.index(of: id)
    return id.number <= channels[index].handled.number
  }

  /// Notes that this node handles a publish as the master.
  mutating func markHandled(_ id: PublishID) {
    let index = self.index(of: id)
    channels[index].handled.number = max(channels[index].handled.number, id.number)
  }

  /// Takes the master's copy; `message` is nil if the master rejected the publish.
  mutating func match(
    _ id: PublishID, _ message: MirroredMessage?, into actions: inout [MirrorAction]
  ) {
    let index = self.index(of: id)
    channels[index].handled.number = max(channels[index].handled.number, id.number)
    while let copy = channels[index].buffered.first, copy.id.number <= id.number {
      channels[index].buffered.removeFirst()
      bytes -= copy.payload.count
      if copy.id.number == id.number, let message {
        return actions.append(.confirm(id, isPersistent: message.isPersistent))
      }
      actions.append(.decline(copy.id))
    }
    guard let message else { return }
    channels[index].stored.append((id.number, message.isPersistent))
    if channels[index].stored.count > Self.maximumStored { channels[index].stored.removeFirst() }
  }

  /// Removes the buffered copies, each channel's in order.
  mutating func takeBuffered() -> [ChannelCopy] {
    var copies: [ChannelCopy] = []
    for index in channels.indices {
      copies += channels[index].buffered
      channels[index].buffered = []
    }
    bytes = 0
    return copies
  }

  /// Forgets a channel that the master has closed, unless copies from it are still on their way.
  /// Such a copy would look new, and a promotion would enqueue it again.
  mutating func close(_ channel: UInt64, on node: UInt32) {
    let index = self.index(of: PublishID(channel: channel, node: node, number: 0))
    if channels[index].stored.isEmpty { forget(on: node) { $0 == channel } }
  }

  /// Forgets the closed channels of a node.
  mutating func forget(on node: UInt32, where isClosed: (UInt64) -> Bool) {
    var freed = 0
    channels.removeAll { channel in
      guard channel.handled.node == node, isClosed(channel.handled.channel) else { return false }
      freed += channel.buffered.reduce(0) { $0 + $1.payload.count }
      return true
    }
    bytes -= freed
  }
}
