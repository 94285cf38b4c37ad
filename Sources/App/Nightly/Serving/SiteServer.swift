import Program
import Glibc
import Hosts
import NIOCore
import NIOHTTP1
import NIOPosix

/// Serves a store or a runs directory over HTTP on 127.0.0.1, one request per connection.
///
/// It answers only GET and HEAD with a loopback `Host` header, and never writes. It serves only
/// regular files that are inside the directory after links are resolved: pages, summaries, reports,
/// results, plans and logs. Node configuration, data, crash dumps, histories and manifests give
/// 404.
package struct SiteServer: Sendable {
  private typealias Connection = NIOAsyncChannel<HTTPServerRequestPart, HTTPServerResponsePart>

  private static let address = "127.0.0.1"
  private static let pieceBytes = 1 << 18
  private static let headerBytes = 1 << 15
  /// Further clients wait until a connection has closed.
  private static let connectionLimit = 64
  /// The time for a request's head to arrive, and for each piece of the response to be taken.
  private static let timeout = TimeAmount.seconds(30)

  private let site: ServedSite
  private let listener: NIOAsyncChannel<Connection, Never>

  /// Listens on `port`, or on any free port if it is 0. `run` must be called next.
  package init(directory: String, port: Int) async throws {
    site = try ServedSite(directory: directory)
    listener = try await Self.listen(on: port)
  }

  package var port: Int { listener.channel.localAddress?.port ?? 0 }
  package var url: String { "http://\(Self.address):\(port)/" }

  /// Answers requests until the task is cancelled.
  package func run() async throws {
    try await listener.executeThenClose { connections in
      try await withThrowingTaskGroup(of: Void.self) { group in
        var count = 0
        for try await connection in connections {
          // An error ends only its own connection.
          group.addTask { try? await self.answer(connection) }
          count += 1
          if count >= Self.connectionLimit { _ = try await group.next() }
        }
      }
    }
  }

  private static func listen(on port: Int) async throws -> NIOAsyncChannel<Connection, Never> {
    do {
      return try await ServerBootstrap(group: .singletonMultiThreadedEventLoopGroup)
        .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
        .childChannelOption(.allowRemoteHalfClosure, value: true)
        .bind(host: address, port: port) { channel in
          channel.eventLoop.makeCompletedFuture { try Self.connection(over: channel) }
        }
    } catch let error as IOError where [EADDRINUSE, EACCES].contains(error.errnoCode) {
      throw CommandFailure.usage(
        "cannot listen on \(address):\(port): \(systemMessage(error.errnoCode)); choose another "
          + "--port, or --port 0 for any free port")
    }
  }

  private static func connection(over channel: any Channel) throws -> Connection {
    var limits = NIOHTTPDecoderLimitConfiguration()
    limits.maxHeaderFieldSize = headerBytes
    limits.maxHeaderListSize = headerBytes
    let pipeline = channel.pipeline.syncOperations
    try pipeline.addHandler(HTTPResponseEncoder())
    try pipeline.addHandler(ByteToMessageHandler(HTTPRequestDecoder(limitConfiguration: limits)))
    return try Connection(wrappingChannelSynchronously: channel)
  }

  private func answer(_ connection: Connection) async throws {
    let channel = connection.channel
    try await connection.executeThenClose { inbound, _ in
      let received: HTTPRequestHead?
      do {
        received = try await Self.request(from: inbound, on: channel)
      } catch is HTTPParserError {
        let response = SiteResponse(.badRequest, message: "Malformed or oversized request.")
        try await Self.send(response, withBody: true, on: channel)
        return
      }
      guard let request = received else { return }
      let response = await onOwnThread { site.response(to: request) }
      try await Self.send(response, withBody: request.method != .HEAD, on: channel)
    }
  }

  private static func request(
    from inbound: NIOAsyncChannelInboundStream<HTTPServerRequestPart>, on channel: any Channel
  ) async throws -> HTTPRequestHead? {
    let timer = closeAfterTimeout(channel)
    defer { timer.cancel() }
    for try await part in inbound {
      if case .head(let head) = part { return head }
    }
    return nil
  }

  private static func send(
    _ response: SiteResponse, withBody: Bool, on channel: any Channel
  ) async throws {
    try await write(.head(response.head), on: channel)
    var sent = 0
    while withBody, sent < response.length {
      let offset = sent
      let piece = try await onOwnThread { () throws -> [UInt8] in
        try response.piece(at: offset, count: pieceBytes)
      }
      // The client sees from Content-Length that the body is incomplete.
      if piece.isEmpty { return }
      try await write(.body(.byteBuffer(ByteBuffer(bytes: piece))), on: channel)
      sent += piece.count
    }
    try await write(.end(nil), on: channel)
  }

  /// Returns when the kernel has taken the part, so only one piece is in memory at a time.
  private static func write(_ part: HTTPServerResponsePart, on channel: any Channel) async throws {
    let timer = closeAfterTimeout(channel)
    defer { timer.cancel() }
    let written: EventLoopFuture<Void> = channel.writeAndFlush(part)
    try await written.get()
  }

  private static func closeAfterTimeout(_ channel: any Channel) -> Scheduled<Void> {
    channel.eventLoop.scheduleTask(in: timeout) { channel.close(promise: nil) }
  }
}
