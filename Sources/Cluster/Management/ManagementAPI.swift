import Encodings
package import Environment
package import Harness
import Hosts
import NIOCore
import NIOHTTP1
import NIOPosix
import Sockets
package import Systems

/// A client of RabbitMQ's HTTP API. It only reads, and follows no redirect.
package struct ManagementAPI: Sendable {
  private static let timeout = TimeAmount.seconds(120)

  private let address: AttachedAddress
  /// `management.path_prefix`, or empty.
  private let prefix: String
  private let tls: TLSSettings

  /// `url` is like `https://user:password@host:15671/prefix`. Without a user, `credentials` apply.
  /// Errors quote nothing of it.
  package init(url: String, credentials: Credentials?, tls: TLSSettings) throws(SystemFailure) {
    let scheme = url.cut(atFirst: ":")?.before ?? ""
    let isEncrypted = scheme.lowercased() == "https"
    let rest = url.removingBytePrefix(scheme + "://") ?? ""
    let (authority, path) = rest.cut(atFirst: "/") ?? (rest, "")
    guard isEncrypted || scheme.lowercased() == "http", !authority.isEmpty,
      path.utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7F && $0 != UInt8(ascii: "@") })
    else {
      throw SystemFailure(
        .failed,
        "expected an http or https URL such as that of the management UI; percent-encode / in a "
          + "password"
      )
    }
    var address = try AttachedAddress(parsing: (isEncrypted ? "amqps://" : "amqp://") + authority)
    let login = authority.cut(atLast: "@")
    if !(login?.after ?? authority).contains(byte: ":") { address.port = isEncrypted ? 443 : 80 }
    if login == nil, let credentials { address.credentials = credentials }
    self.address = address
    prefix = path.prefix { !"#?".contains($0) }.fields(separatedBy: "/").prefix { $0 != "api" }.map
    { "/" + $0 }.joined()
    self.tls = tls
  }

  package var name: String { "the management API at \(address.host):\(address.port)" }

  /// The body of a resource below `/api/`, of at most `limit` bytes.
  package func get(_ resource: String, limit: Int) async throws(SystemFailure) -> [UInt8] {
    let server = try await AttachedSystem.target(address, from: LocalHost())
    let gateway =
      address.isEncrypted ? try await TLSGateway(to: server, named: address.host, tls) : nil
    defer { gateway?.stop() }
    let login = Array("\(address.credentials.user):\(address.credentials.password)".utf8)
    let head = HTTPRequestHead(
      version: .http1_1, method: .GET, uri: "\(prefix)/api/\(resource)",
      headers: [
        "Host": "\(address.host):\(address.port)", "Connection": "close",
        "Authorization": "Basic " + String(decoding: Base64.encode(login[...]), as: UTF8.self),
      ])
    do {
      return try await exchange(head, with: gateway?.endpoint ?? server, limit: limit)
    } catch is HTTPParserError {
      throw failure("sent no complete HTTP response; check the scheme and the port, usually 15672")
    } catch {
      throw error as? SystemFailure
        ?? failure(
          "does not answer: "
            + "\((error as? IOError).map { systemMessage($0.errnoCode) } ?? "\(error)")"
        )
    }
  }

  private func exchange(_ head: HTTPRequestHead, with server: TCPEndpoint, limit: Int) async throws
    -> [UInt8]
  {
    let connection = try await ClientBootstrap(group: .singletonMultiThreadedEventLoopGroup)
      .connect(to: SocketAddress(ipAddress: server.host, port: Int(server.port))) { channel in
        channel.eventLoop.makeCompletedFuture {
          try channel.pipeline.syncOperations.addHTTPClientHandlers()
          return try NIOAsyncChannel<HTTPClientResponsePart, HTTPClientRequestPart>(
            wrappingChannelSynchronously: channel)
        }
      }
    let channel = connection.channel
    let timer = channel.eventLoop.scheduleTask(in: Self.timeout) { channel.close(promise: nil) }
    defer { timer.cancel() }
    return try await connection.executeThenClose { inbound, outbound in
      try await outbound.write(contentsOf: [.head(head), .end(nil)])
      var body: [UInt8] = []
      for try await part in inbound {
        switch part {
        case .head(let response) where response.status != .ok:
          let advice =
            [401, 403].contains(response.status.code)
            ? "; check the password, and that the user has the administrator tag" : ""
          throw failure("answered \(response.status.code) for \(head.uri)\(advice)")
        case .head: break
        case .body(let piece):
          piece.withUnsafeReadableBytes { body.append(contentsOf: $0) }
          if body.count > limit { throw failure("sent more than \(ByteSize.written(limit))") }
        case .end: return body
        }
      }
      throw failure("closed the connection or timed out")
    }
  }

  private func failure(_ problem: String) -> SystemFailure {
    SystemFailure(.unavailable, "\(name) \(problem)")
  }
}
