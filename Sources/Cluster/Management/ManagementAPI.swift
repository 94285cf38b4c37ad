import CanonicalJSON
import Encodings
package import Environment
import Harness
import Hosts
import Locks
import NIOCore
import NIOHTTP1
import NIOPosix
import Sockets
package import SystemControl
package import Systems

/// A client of RabbitMQ's HTTP API. It follows no redirect.
package final class ManagementAPI: Sendable {

  private let address: AttachedAddress
  /// `management.path_prefix`, or empty.
  private let prefix: String
  private let tls: TLSSettings
  /// Shared by all requests over HTTPS.
  private let gateway = Lock<TLSGateway?>(nil)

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
    do throws(SystemFailure) {
      return try await send(.GET, resource, limit: limit, timeout: .seconds(120))
    } catch {
      throw SystemFailure(.unavailable, error.description)
    }
  }

  /// Throws `timedOut` if the server stays silent. Deleting what does not exist succeeds.
  @discardableResult
  func send(
    _ method: HTTPMethod, _ resource: String, body: JSONValue? = nil, limit: Int = 1 << 28,
    timeout: Duration
  ) async throws(SystemFailure) -> [UInt8] {
    var server = try await AttachedSystem.target(address, from: LocalHost())
    if address.isEncrypted {
      if gateway.withLock({ $0 == nil }) {
        let opened = try await TLSGateway(to: server, named: address.host, tls)
        gateway.withLock { $0 = $0 ?? opened }
      }
      guard let entrance = gateway.withLock({ $0?.endpoint }) else {
        preconditionFailure("it is open")
      }
      server = entrance
    }
    let login = Array("\(address.credentials.user):\(address.credentials.password)".utf8)
    let content = body?.bytes() ?? []
    let head = HTTPRequestHead(
      version: .http1_1, method: method, uri: "\(prefix)/api/\(resource)",
      headers: [
        "Host": "\(address.host):\(address.port)", "Connection": "close",
        "Authorization": "Basic " + String(decoding: Base64.encode(login[...]), as: UTF8.self),
        "Content-Type": "application/json", "Content-Length": "\(content.count)",
      ])
    let deadline = NIODeadline.now() + TimeAmount(timeout)
    do {
      return try await exchange(head, content, with: server, limit: limit, until: deadline)
    } catch  where .now() >= deadline {
      throw SystemFailure(.timedOut, "\(name) did not answer within \(timeout.written)")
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

  private func exchange(
    _ head: HTTPRequestHead, _ content: [UInt8], with server: TCPEndpoint, limit: Int,
    until deadline: NIODeadline
  ) async throws
    -> [UInt8]
  {
    let connection = try await ClientBootstrap(group: .singletonMultiThreadedEventLoopGroup)
      .connectTimeout(deadline - .now())
      .connect(to: SocketAddress(ipAddress: server.host, port: Int(server.port))) { channel in
        channel.eventLoop.makeCompletedFuture {
          try channel.pipeline.syncOperations.addHTTPClientHandlers()
          return try NIOAsyncChannel<HTTPClientResponsePart, HTTPClientRequestPart>(
            wrappingChannelSynchronously: channel)
        }
      }
    let channel = connection.channel
    let timer = channel.eventLoop.scheduleTask(deadline: deadline) { channel.close(promise: nil) }
    defer { timer.cancel() }
    return try await connection.executeThenClose { inbound, outbound in
      try await outbound.write(contentsOf: [
        .head(head), .body(.byteBuffer(ByteBuffer(bytes: content))), .end(nil),
      ])
      var status: UInt = 0
      var body: [UInt8] = []
      for try await part in inbound {
        switch part {
        case .head(let response): status = response.status.code
        case .body(let piece):
          piece.withUnsafeReadableBytes { body.append(contentsOf: $0) }
          if body.count > limit { throw failure("sent more than \(ByteSize.written(limit))") }
        case .end:
          if status / 100 == 2 || (status == 404 && head.method == .DELETE) { return body }
          var advice = ""
          if [401, 403].contains(status) {
            advice = "; check the password, and that the user has the administrator tag"
          } else if let reason = (try? JSONValue(parsing: body))?["reason"]?.string {
            advice = ": " + reason.textLines.joined(separator: " ").prefix(300)
          }
          // Any other status may come from a proxy in front of a dead node.
          throw SystemFailure(
            [400, 401, 403, 500].contains(status) ? .failed : .unavailable,
            "\(name) answered \(status) for \(head.uri)\(advice)")
        }
      }
      throw failure("closed the connection")
    }
  }

  private func failure(_ problem: String) -> SystemFailure {
    SystemFailure(.unavailable, "\(name) \(problem)")
  }
}

// The API leaves out or nulls whatever it does not know.
extension JSONValue {
  var string: String? { if case .string(let text) = self { text } else { nil } }
  var number: Int? { if case .integer(let value) = self { Int(value) } else { nil } }
  var rows: [JSONValue] { if case .array(let elements) = self { elements } else { [] } }
}
