import Environment
import Harness
import Locks
import NIOCore
import NIOPosix
import Operations
import SystemControl

/// The loopback ports of the programs. Each program has its own, which tell its connections apart.
final class ProxyServer: Sendable {
  /// A bare function in a lock would be wrapped in one more thunk at each access.
  private struct Sink {
    var take: @Sendable (TimedEvent) -> Void = { _ in }
  }

  let loop: any EventLoop
  let endpoint: @Sendable (NodeID) -> Endpoint
  /// The nodes that the monitor has last seen down; a balancing port tries them last.
  let downNodes = Lock<Set<NodeID>>([])
  /// Stops the processes of a program; set while protocol points fire.
  let freeze = Lock<(@Sendable (Int) -> Void)?>(nil)
  /// The nodes that faults will hit; a balancing port tries them first.
  private let preferred: [NodeID]
  private let clock: MonotonicClock
  private let recording: Lock<Recording>
  /// The events that have yet to reach `sink`.
  private let pending = Lock<[TimedEvent]>([])
  private let sink = Lock(Sink())
  private let channels = Lock<[ObjectIdentifier: any Channel]>([:])
  private let turns = Lock<[Int: Int]>([:])

  init(
    _ recording: Recording, loop: any EventLoop, clock: MonotonicClock, preferred: [NodeID] = [],
    endpoint: @escaping @Sendable (NodeID) -> Endpoint
  ) {
    self.recording = Lock(recording)
    self.preferred = preferred
    (self.loop, self.clock, self.endpoint) = (loop, clock, endpoint)
    self.recording.withLock { run in
      run.sink = { [unowned self] event in pending.withLock { $0.append(event) } }
    }
  }

  func sendEvents(to sink: @escaping @Sendable (TimedEvent) -> Void) {
    self.sink.withLock { $0.take = sink }
  }

  /// Changes the recording, and passes its events on.
  func record<Value: Sendable>(_ body: (inout Recording) -> Value) -> Value {
    defer { flush() }
    return recordWithoutFlush(body)
  }

  /// The clock is read under the lock, so that the history's times never decrease.
  func recordWithoutFlush<Value: Sendable>(_ body: (inout Recording) -> Value) -> Value {
    recording.withLock {
      $0.now = clock.now()
      return body(&$0)
    }
  }

  /// The lock of the sink keeps the events in order.
  func flush() {
    sink.withLock { sink in pending.withLock { exchange(&$0, with: []) }.forEach(sink.take) }
  }

  /// Opens a port whose connections go to these nodes in turn, or to the preferred ones among them.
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
    let first = nodes.contains(where: preferred.contains) ? nodes.filter(preferred.contains) : nodes
    let turn = turns.withLock { turns in
      defer { turns[program, default: 0] += 1 }
      return turns[program, default: 0] % first.count
    }
    let rotated = first[turn...] + first[..<turn] + nodes.filter { !first.contains($0) }
    let down = downNodes.withLock { $0 }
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
