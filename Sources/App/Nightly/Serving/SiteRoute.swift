import Environment
import NIOHTTP1

/// What a request asks for. It is decided without the file system.
enum SiteRoute: Equatable, Sendable {
  case index
  case progress
  case asset(String)
  /// A path relative to the served directory, which its layout allows.
  case file([String])
  case redirect(String)
  /// Browsers ask for an icon, and log an error if they get one.
  case noContent
  case refused(HTTPResponseStatus)

  init(_ request: HTTPRequestHead, layout: SiteLayout) {
    let hosts: [String] = request.headers["Host"]
    let path = request.uri.cut(atFirst: "?")?.before ?? request.uri
    if hosts.count != 1 || !Self.isLoopback(hosts[0]) {
      self = .refused(.misdirectedRequest)
    } else if request.method != .GET, request.method != .HEAD {
      self = .refused(.methodNotAllowed)
    } else if let names = Self.names(in: path) {
      self = Self.route(names, isDirectory: path.hasSuffix("/"), layout: layout)
    } else {
      self = .refused(.badRequest)
    }
  }

  private static func route(_ names: [String], isDirectory: Bool, layout: SiteLayout) -> SiteRoute {
    if names.isEmpty { return .index }
    let page = names + ["index.html"]
    if layout.allows(page) {
      // The page's relative links need the slash. The names of nights need no escaping.
      return isDirectory ? .file(page) : .redirect("/" + names.joined(separator: "/") + "/")
    }
    if isDirectory { return .refused(.notFound) }
    if names == ["index.html"] { return .index }
    if names == ["progress.json"] { return .progress }
    if names == ["favicon.ico"] { return .noContent }
    if SiteLayout.isAsset(names) { return .asset(names[1]) }
    return layout.allows(names) ? .file(names) : .refused(.notFound)
  }

  /// Any other name could be a site that has pointed its DNS record at 127.0.0.1. The port is not
  /// compared, because an SSH tunnel changes it.
  private static func isLoopback(_ host: String) -> Bool {
    var name = host.lowercased()
    if let parts = name.cut(atLast: ":"), UInt16(parts.after) != nil { name = parts.before }
    return ["localhost", "127.0.0.1", "[::1]"].contains(name)
  }

  /// The decoded segments of an absolute path; nil if one of them is not an ordinary file name.
  private static func names(in path: String) -> [String]? {
    guard path.hasBytePrefix("/") else { return nil }
    var names: [String] = []
    for segment in path.fields(separatedBy: "/") {
      guard let name = decoded(segment), name != ".", name != "..",
        !name.utf8.contains(where: { $0 < 0x20 || $0 == UInt8(ascii: "/") })
      else { return nil }
      names.append(name)
    }
    return names
  }

  private static func decoded(_ segment: String) -> String? {
    var bytes: [UInt8] = []
    var rest = Array(segment.utf8)[...]
    while let byte = rest.popFirst() {
      guard byte == UInt8(ascii: "%") else {
        bytes.append(byte)
        continue
      }
      let digits = String(decoding: rest.prefix(2), as: UTF8.self)
      guard digits.utf8.count == 2, digits.allSatisfy(\.isHexDigit),
        let value = UInt8(digits, radix: 16)
      else { return nil }
      bytes.append(value)
      rest = rest.dropFirst(2)
    }
    return String(validating: bytes, as: UTF8.self)
  }
}
