import Environment
import Glibc
import Hosts
import Sockets
import Testing

@testable import Relays

/// A folder of its own for one test, removed with what is directly in it.
final class ScratchFolder: Sendable {
  let path: String

  init() throws {
    var template = Array("/tmp/stoat-network-XXXXXX".utf8CString)
    guard mkdtemp(&template) != nil else {
      throw TestFailure(description: "mkdtemp: \(systemMessage())")
    }
    path = String(decoding: template.dropLast().map { UInt8(bitPattern: $0) }, as: UTF8.self)
  }

  deinit {
    if let folder = opendir(path) {
      while let entry = readdir(folder) {
        let name = withUnsafePointer(to: &entry.pointee.d_name) { pointer in
          pointer.withMemoryRebound(to: CChar.self, capacity: 256) { String(cString: $0) }
        }
        if name != "." && name != ".." { unlink("\(path)/\(name)") }
      }
      closedir(folder)
    }
    rmdir(path)
  }
}

/// A relay on a thread of this process.
final class RelayFixture: Sendable {
  let folder: ScratchFolder
  let control: RelayControl
  private let stopWrite: Int32
  private let stopRead: Int32
  private let thread: pthread_t

  init(maxLifetime: Duration = .seconds(600)) throws {
    folder = try ScratchFolder()
    let path = "\(folder.path)/relay.sock"
    var ends: [Int32] = [0, 0]
    guard pipe(&ends) == 0 else { throw TestFailure(description: "pipe: \(systemMessage())") }
    for end in ends { _ = fcntl(end, F_SETFD, FD_CLOEXEC) }
    (stopRead, stopWrite) = (ends[0], ends[1])
    let engine = try RelayEngine(
      .init(controlPath: path, maxLifetime: maxLifetime, stopDescriptor: ends[0]))
    thread = try Self.start(engine)
    control = RelayControl(on: LocalHost(), path: path, timeout: .seconds(20))
  }

  deinit {
    close(stopWrite)
    pthread_join(thread, nil)
    close(stopRead)
  }

  private static func start(_ engine: RelayEngine) throws -> pthread_t {
    var thread = pthread_t()
    let argument = Unmanaged.passRetained(engine).toOpaque()
    let code = pthread_create(
      &thread, nil,
      { argument in
        guard let argument else { return nil }
        Unmanaged<RelayEngine>.fromOpaque(argument).takeRetainedValue().run()
        return nil
      }, argument)
    guard code == 0 else { throw TestFailure(description: "pthread_create: \(code)") }
    return thread
  }

  /// Adds a link at a free port and returns where to connect to.
  @discardableResult
  func link(
    _ from: String, _ to: String, target: TCPEndpoint, kind: RelayLink.Kind = .stream
  ) async throws -> TCPEndpoint {
    let name = "\(from)-\(to)\(kind == .stream ? "" : ".epmd")"
    try await control.add(
      RelayLink(
        name: name, direction: Direction(from: from, to: to),
        listen: TCPEndpoint(127, 77, 1, 2, port: 0), target: target, kind: kind))
    return try await linkStatus(name).link.listen
  }

  func linkStatus(_ name: String) async throws -> LinkStatus {
    try #require(try await control.status().links.first { $0.link.name == name })
  }
}

extension RelayControl {
  /// Makes one link.
  func add(_ link: RelayLink) async throws(RelayError) { try await send([.link(link)]) }

  /// What the relay can prove about one direction.
  func probe(_ direction: Direction) async throws -> FlowEvidence {
    try #require(try await probe([direction]).first)
  }

  /// Resets every connection of one link.
  @discardableResult
  func resetConnections(of name: String) async throws(RelayError) -> Int {
    try await resetConnections(of: [name])
  }

  /// Waits until a relay that is starting answers.
  @discardableResult
  func awaitReady() async throws -> RelayIdentity {
    try await eventually("a relay answers at \(path)") { (try? await identity()) != nil }
    return try await identity()
  }
}

/// A relay with one link n1→n2 and one connection over it: `client` is at n1, `server` at n2.
struct Line {
  static let there = Direction(from: "n1", to: "n2")
  static let back = Direction(from: "n2", to: "n1")
  static let both = [there, back]

  let relay: RelayFixture
  let outlet: Outlet
  let listen: TCPEndpoint
  let client: Plug
  let server: Plug

  var control: RelayControl { relay.control }

  init() async throws {
    relay = try RelayFixture()
    outlet = try Outlet()
    listen = try await relay.link("n1", "n2", target: outlet.endpoint)
    client = try await Plug.connected(to: listen)
    server = try await outlet.accept()
  }

  /// Whether a byte sent at each end arrives at the other.
  func carriesBothWays() async throws -> Bool {
    try await client.sendAll("?")
    try await server.sendAll("!")
    return try await server.receiveText(1) + client.receiveText(1) == "?!"
  }

  /// Waits until the relay says that bytes to n2 (`forward`) and to n1 stall or not.
  func awaitStall(forward: Bool, backward: Bool) async throws {
    try await eventually("forward stalled \(forward), backward stalled \(backward)") {
      let status = try await relay.linkStatus("n1-n2")
      return status.forward.isStalled == forward && status.backward.isStalled == backward
    }
  }
}
