import NIOHTTP1
import Requests
import Store

/// The answer to one HTTP request. Its body is read piece by piece, with secrets masked.
struct SiteResponse: Sendable {
  private enum Body: Sendable {
    case bytes([UInt8])
    case file(OpenFile)
  }

  static let html = "text/html; charset=utf-8"
  static let json = "application/json"
  static let plainText = "text/plain; charset=utf-8"

  let status: HTTPResponseStatus
  /// Fixed when the response is made, although a log may still grow.
  let length: Int
  var location: String?
  /// Set for a report, which is a single file.
  var hasInlineScripts = false
  private let type: String
  private let body: Body

  init(_ status: HTTPResponseStatus = .ok, type: String, bytes: [UInt8]) {
    self.status = status
    self.type = type
    length = bytes.count
    body = .bytes(bytes)
  }

  init(_ status: HTTPResponseStatus, message: String) {
    self.init(status, type: Self.plainText, bytes: Array((message + "\n").utf8))
  }

  init(file: OpenFile, type: String) throws {
    status = .ok
    self.type = type
    length = try file.length
    body = .file(file)
  }

  var head: HTTPResponseHead {
    var headers = HTTPHeaders([
      ("Content-Type", type), ("Content-Length", String(length)), ("Connection", "close"),
      ("Cache-Control", "no-store"), ("X-Content-Type-Options", "nosniff"),
      ("Content-Security-Policy", policy), ("Cross-Origin-Resource-Policy", "same-origin"),
      ("Referrer-Policy", "no-referrer"),
    ])
    if let location { headers.add(name: "Location", value: location) }
    if status == .methodNotAllowed { headers.add(name: "Allow", value: "GET, HEAD") }
    return HTTPResponseHead(version: .http1_1, status: status, headers: headers)
  }

  /// Nothing is loaded from other origins.
  private var policy: String {
    let scripts = hasInlineScripts ? "'unsafe-inline'" : "'self'"
    return """
      default-src 'none'; script-src \(scripts); style-src 'self' 'unsafe-inline'; \
      img-src data:; connect-src 'self'; base-uri 'none'; form-action 'self'; \
      frame-ancestors 'none'
      """
  }

  /// Up to `count` bytes of the body; none at its end, or if the file has been truncated.
  func piece(at offset: Int, count: Int) throws -> [UInt8] {
    let end = min(length, offset + count)
    guard offset < end else { return [] }
    let start = max(0, offset - SecretMask.margin)
    let stop = end + SecretMask.margin
    var window: [UInt8] = []
    switch body {
    case .bytes(let bytes): window = Array(bytes[start..<min(stop, bytes.count)])
    case .file(let file): try file.read(at: start, count: stop - start, into: &window)
    }
    SecretMask.apply(to: &window)
    return Array(window.dropFirst(offset - start).prefix(end - offset))
  }
}
