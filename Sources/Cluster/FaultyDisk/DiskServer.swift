import CFuse
import DiskControl
package import Environment
import Glibc
import Hosts
import Sockets

/// Mounts the fault-injecting file system and executes the commands of its control port.
package final class DiskServer {
  private enum Token: UInt64 {
    case stop, port, firstClient
  }

  private static let clientLimit = 64

  private let port: ControlPort
  private let poller: Poller
  private let mount: FuseMount
  private let log: (String) -> Void
  private var clients: [UInt64: ControlClient] = [:]
  private var nextToken = Token.firstClient.rawValue
  private var isRunning = true

  /// Mounts over `directory` and unmounts again; throws if FUSE is not usable there.
  package static func check(_ directory: String) throws(SystemFailure) {
    try FuseMount(over: directory).unmount()
  }

  /// Mounts over `directory`. The server stops when `stopDescriptor` becomes readable.
  package init(
    directory: String, controlPath: String, stopDescriptor: Int32, log: @escaping (String) -> Void
  ) throws(SystemFailure) {
    try Self.requireOutside(controlPath, of: directory)
    let port = try ControlPort(at: controlPath, owner: "a disk")
    let poller = try Poller()
    try poller.add(stopDescriptor, token: Token.stop.rawValue)
    try poller.add(port.descriptor, token: Token.port.rawValue)
    mount = try FuseMount(over: directory)
    self.port = port
    self.poller = poller
    self.log = log
  }

  /// Serves until it is stopped, unmounted from outside or `lifetime` is over; then unmounts.
  package func run(lifetime: Duration) throws(SystemFailure) {
    defer {
      mount.unmount()
      port.remove()
    }
    try poller.add(mount.ended.outlet, token: Token.stop.rawValue)
    let deadline = ContinuousClock.now + lifetime
    while isRunning, ContinuousClock.now < deadline {
      for index in 0..<poller.wait(milliseconds: 1000) {
        let token = poller.event(index).token
        switch Token(rawValue: token) {
        case .stop: isRunning = false
        case .port: acceptClients()
        case .firstClient, nil: serve(token)
        }
      }
    }
  }

  private func acceptClients() {
    while case let descriptor = port.accept(), descriptor >= 0 {
      let client = ControlClient(descriptor, longestLine: DiskCommand.longestLine)
      guard clients.count < Self.clientLimit, (try? poller.add(descriptor, token: nextToken)) != nil
      else {
        client.answer(["error too many connections"])
        continue
      }
      clients[nextToken] = client
      nextToken += 1
    }
  }

  private func serve(_ token: UInt64) {
    guard let client = clients[token] else { return }
    let lines = client.readLines { client.answer(["error the line is too long"]) }
    client.answer(lines.map(answer))
    if client.isDone { clients[token] = nil }
  }

  private func answer(to line: String) -> String {
    guard let command = DiskCommand(line: line) else {
      return "error invalid command '\(line.prefix(40))'; expected \(DiskCommand.forms)"
    }
    if command == .shutdown { isRunning = false }
    let answer: String
    do {
      let result = try mount.disk.execute(command)
      for id in result.stale { mount.invalidate(id) }
      answer = result.status.line
    } catch {
      answer = "error \(command.line) failed: \(systemMessage(error.code))"
    }
    if command != .status { log("\(command.line): \(answer)") }
    return answer
  }

  /// The mount would hide a socket below it.
  private static func requireOutside(_ socket: String, of directory: String) throws(SystemFailure) {
    var mounted = stat()
    guard stat(directory, &mounted) == 0 else { return }
    var path = UnixSocket.split(socket).folder
    var previous: stat?
    var current = stat()
    while stat(path, &current) == 0 {
      guard (current.st_dev, current.st_ino) != (mounted.st_dev, mounted.st_ino) else {
        throw SystemFailure(.failed, "\(socket) is inside \(directory): choose a path outside it")
      }
      if previous?.st_dev == current.st_dev, previous?.st_ino == current.st_ino { return }
      previous = current
      path += "/.."
    }
  }
}
