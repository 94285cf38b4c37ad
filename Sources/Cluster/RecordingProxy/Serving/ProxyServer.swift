import Environment
import Harness
import Locks
import NIOCore
import NIOPosix
import Operations
import SystemControl

/// The loopback ports of the programs. Each program has its own, which tell its connections apart.
final class ProxyServer: Sendable {
  let loop: any EventLoop
  let endpoint: @Sendable (NodeID) -> Endpoint
  /// The nodes that the monitor has last seen down; a balancing port tries them last.
  let downNodes = Lock<Set<NodeID>>([])
  private let clock: MonotonicClock
  private let recording: Lock<Recording>
  private let channels = Lock<[ObjectIdentifier: any Channel]>([:])
  private let turns = Lock<[Int: Int]>([:])

  init(
    _ recording: Recording, loop: any EventLoop, clock: MonotonicClock,
    endpoint: @escaping @Sendable (NodeID) -> Endpoint
  ) {
    self.recording = Lock(recording)
    (self.loop, self.clock, self.endpoint) = (loop, clock, endpoint)
  }

  /// The clock is read under the lock, so that the history's times never decrease.
  func record<Value: Sendable>(_ body: (inout Recording) -> Value) -> Value {
    recording.withLock {
      $0.now = clock.now()
      return body(&$0)
    }
  }

  /// Opens a port whose connections go to these nodes in turn.
  func listen(for program: Int, nodes: [NodeID]) async throws -> Int {
    let listener = try await ServerBootstrap(group: loop).childChannelOption(
      .tcpOption(.tcp_nodelay), value: 1
    )
    .childChannelInitializer { channel in
      self.track(channel)
      return channel.eventLoop.makeCompletedFuture {
        try channel.pipeline.syncOperations.addHandler(
          ProxyConnection(channel, of: program, to: self.order(nodes, for: program), in: self))
      }
    }.bind(host: "127.0.0.1", port: 0).get()
    track(listener)
    return listener.localAddress?.port ?? 0
  }

  private func order(_ nodes: [NodeID], for program: Int) -> [NodeID] {
    if nodes.count == 1 { return nodes }
    let turn = turns.withLock { turns in
      defer { turns[program, default: 0] += 1 }
      return turns[program, default: 0] % nodes.count
    }
    let (rotated, down) = (nodes[turn...] + nodes[..<turn], downNodes.withLock { $0 })
    return rotated.filter { !down.contains($0) } + rotated.filter(down.contains)
  }

  func track(_ channel: any Channel) {
    let id = ObjectIdentifier(channel)
    channels.withLock { $0[id] = channel }
    channel.closeFuture.whenComplete { _ in self.channels.withLock { $0[id] = nil } }
  }

  /// Closes all ports and connections.
  func close() async {
    while let channel = channels.withLock({ $0.popFirst()?.value }) { try? await channel.close() }
  }
}
