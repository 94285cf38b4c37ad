import Harness
import NIOCore
import NIOPosix
package import SystemControl

/// A `LyingBroker` at an address of its own, in front of a real broker.
package struct LyingProxy: Sendable {
  private typealias Stream = NIOAsyncChannel<ByteBuffer, ByteBuffer>

  /// Where it listens, on 127.0.0.1.
  package let port: Int
  private let desk: LyingDesk

  /// How often it has lied so far.
  package var lies: Int { desk.lies }

  /// The message IDs of the publishes that it has confirmed without handing them on.
  package var falselyConfirmed: [String] { desk.falselyConfirmed }

  /// Changes the lie for all connections; nil makes the proxy honest.
  package func tell(_ lie: Lie?) { desk.tell(lie) }

  /// Lets clients speak to `broker` in front of the real one at this address for as long as `body`
  /// runs. Throws what `body` throws, and if there is no port to be had.
  package static func run<Result: Sendable>(
    _ broker: LyingBroker, before host: String, port: Int,
    _ body: @Sendable (LyingProxy) async throws -> Result
  ) async throws -> Result {
    let server = try await ServerBootstrap(group: .singletonMultiThreadedEventLoopGroup)
      .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
      .bind(host: "127.0.0.1", port: 0) { channel in
        channel.eventLoop.makeCompletedFuture {
          try Stream(wrappingChannelSynchronously: channel)
        }
      }
    let proxy = LyingProxy(
      port: server.channel.localAddress?.port ?? 0, desk: LyingDesk(broker))
    return try await withThrowingTaskGroup(of: Void.self) { group in
      group.addTask { try await proxy.serve(server, host, port) }
      defer { group.cancelAll() }
      return try await body(proxy)
    }
  }

  /// Does the same in front of several real ones, each with a liar of its own that lies at every
  /// `period`-th opportunity.
  package static func run<Result: Sendable>(
    _ lie: Lie?, period: Int, before places: [Endpoint],
    _ body: @escaping @Sendable ([LyingProxy]) async throws -> Result
  ) async throws -> Result {
    guard let first = places.first else { return try await body([]) }
    let others = Array(places.dropFirst())
    return try await run(
      LyingBroker(lie, period: period), before: first.host, port: first.port
    ) { proxy in
      try await run(lie, period: period, before: others) { try await body([proxy] + $0) }
    }
  }

  private func serve(
    _ server: NIOAsyncChannel<Stream, Never>, _ host: String, _ port: Int
  ) async throws {
    try await server.executeThenClose { clients in
      await withDiscardingTaskGroup { group in
        do {
          for try await client in clients {
            group.addTask { try? await self.serve(client, host, port) }
          }
        } catch {}
        group.cancelAll()
      }
    }
  }

  private func serve(_ client: Stream, _ host: String, _ port: Int) async throws {
    let connection = desk.open()
    defer { desk.close(connection.number) }
    try await client.executeThenClose { fromClient, toClient in
      // A node that is down lets its clients in and closes.
      let upstream = try await ClientBootstrap(group: .singletonMultiThreadedEventLoopGroup)
        .connect(host: host, port: port) { channel in
          channel.eventLoop.makeCompletedFuture {
            try Stream(wrappingChannelSynchronously: channel)
          }
        }
      try await upstream.executeThenClose { fromBroker, toBroker in
        try await withThrowingTaskGroup(of: Void.self) { group in
          group.addTask {
            for try await bytes in fromClient {
              try desk.receive(fromClient: [UInt8](bytes.readableBytesView), on: connection.number)
            }
          }
          group.addTask {
            for try await bytes in fromBroker {
              try desk.receive(fromBroker: [UInt8](bytes.readableBytesView), on: connection.number)
            }
          }
          group.addTask {
            for await bytes in connection.toClient {
              try await toClient.write(ByteBuffer(bytes: bytes))
            }
          }
          group.addTask {
            for await bytes in connection.toBroker {
              try await toBroker.write(ByteBuffer(bytes: bytes))
            }
          }
          // Whoever ends first ends the connection.
          defer { group.cancelAll() }
          try await group.next()
        }
      }
    }
  }
}
