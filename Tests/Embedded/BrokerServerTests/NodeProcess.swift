import CanonicalJSON
import Broker
import BrokerServer
import Environment
import Glibc
import Hosts
import Sockets
import TestSupport
import Testing

/// Nodes as processes, with their files in a directory of the test; killed with it.
final class NodeProcess: Sendable {
  static let program = StoatProgram.path("stoat-node")

  let settings: ServerSettings
  let directory: ScratchDirectory
  private let process: ProcessIdentity

  /// Starts a node and waits until it answers.
  convenience init(_ settings: ServerSettings, in directory: ScratchDirectory) async throws {
    try self.init(starting: settings, in: directory)
    let isThere = try await eventually(within: .seconds(30)) {
      try #require(LocalHost().isAlive(process), "\(settings.name) ended: \(log)")
      return await (try? ask(.cluster)) != nil
    }
    try #require(isThere, "\(settings.name) does not answer: \(log)")
  }

  /// Starts a node, which may take a while until it answers.
  init(starting settings: ServerSettings, in directory: ScratchDirectory) throws {
    self.settings = settings
    self.directory = directory
    let file = try directory.write("\(settings.name).json", settings.json.text(pretty: true))
    process = try LocalHost().spawn(
      Daemon(
        Self.program, ["broker", "--config", file], environment: [:],
        workingDirectory: directory.path, output: directory.file("\(settings.name).log")))
  }

  deinit {
    LocalHost().signal(process, SIGKILL)
  }

  /// How much memory it has, in bytes.
  var memory: Int {
    let lines = LocalHost().readText("/proc/\(process.pid)/status")?.split(separator: "\n") ?? []
    let words = lines.first { $0.hasPrefix("VmRSS") }?.split(whereSeparator: \.isWhitespace)
    return (words?.dropFirst().first.flatMap { Int($0) } ?? .max >> 10) << 10
  }

  /// Gives it less of the processors than others get; 19 is the least that there is.
  func starve(_ niceness: Int) async throws {
    let text = "\(niceness)"
    let file = open("/proc/\(process.pid)/autogroup", O_WRONLY)
    defer { close(file) }
    try #require(file >= 0, "this kernel has no groups of processes")
    // Without root, the kernel accepts one such change every 100 ms.
    let isChanged = await eventually { Glibc.write(file, text, text.utf8.count) > 0 }
    try #require(isChanged)
  }

  var log: String { LocalHost().readText(directory.file("\(settings.name).log")) ?? "" }

  func ask(_ request: ControlRequest) async throws -> ControlAnswer {
    let path = try #require(settings.controlPath)
    return try await NodeControl(on: LocalHost(), path: path).ask(request, timeout: .seconds(5))
  }

  /// Sends a signal.
  func signal(_ number: Int32) { LocalHost().signal(process, number) }

  /// Sends a signal that ends the process, and waits for that.
  func end(by number: Int32) async throws {
    signal(number)
    #expect(await LocalHost().awaitExit(of: [process], timeout: .seconds(30)).isEmpty)
  }

  /// Waits until the node sees exactly these nodes.
  func sees(_ names: [String]) async throws -> Bool {
    try await eventually(within: .seconds(30)) {
      try await ask(.cluster) == .cluster(running: names)
    }
  }

  /// The settings of a cluster of nodes at ports that nobody has just now.
  static func cluster(_ count: Int, in directory: ScratchDirectory) throws -> [ServerSettings] {
    let names = (1...count).map { "n\($0)" }
    let ports = try names.map { _ in (client: try freePort(), peer: try freePort()) }
    return names.indices.map { place in
      var settings = ServerSettings()
      settings.name = names[place]
      settings.listen = ports[place].client
      settings.peerListen = count > 1 ? ports[place].peer : nil
      settings.peers = names.indices.filter { $0 != place }.map {
        ServerSettings.Peer(name: names[$0], endpoint: ports[$0].peer)
      }
      settings.directory = directory.file("\(names[place]).data")
      settings.controlPath = directory.file("\(names[place]).sock")
      settings.netTick = .seconds(2)
      return settings
    }
  }

  private static func freePort() throws -> TCPEndpoint {
    let (descriptor, endpoint) = try TCPSocket.listen(at: TCPEndpoint(127, 91, 7, 1, port: 0))
    close(descriptor)
    return endpoint
  }
}
