import Environment
import Harness
package import Hosts
package import Relays
import Locks
import Sockets
import SystemControl

/// The relay of one host: it carries the links that begin there.
package struct HostRelay: Sendable {
  /// The host.
  package var host: any Host
  /// The path of the program `stoat-node` on it.
  package var program: String
  /// The directory of the control socket and the log.
  package var directory: String
  /// After this time it ends by itself; in whole seconds.
  package var lifetime = RelayEngine.Configuration.usualLifetime
  private let entrances = Entrances()

  /// Where it takes commands.
  package var socket: String { "\(directory)/relay.sock" }
  /// Where it says what happened.
  package var log: String { "\(directory)/relay.log" }
  /// How it is asked and told.
  package var control: RelayControl { RelayControl(on: host, path: socket) }

  /// Its name in the undo journal.
  static let name = "relay"

  /// How long it may take until it answers.
  private static let bootTimeout = Duration.seconds(10)

  /// Waits until it answers, or has ended.
  func awaitAnswer(
    of process: ProcessIdentity, in processes: NodeProcesses
  ) async throws(SystemFailure) {
    let deadline = processes.clock.now() + Self.bootTimeout
    while true {
      do throws(RelayError) {
        _ = try await control.identity()
        return
      } catch {
        let isOver = try await host.state(of: process) == .over
        if isOver || processes.clock.now() >= deadline { throw SystemFailure(error, of: self) }
      }
      try await processes.pause(.milliseconds(10), "the TCP proxy")
    }
  }

  /// Makes the links that it is to carry.
  func install(_ links: NetworkTopology) async throws(SystemFailure) {
    do throws(RelayError) {
      try await control.install(links)
    } catch {
      throw SystemFailure(error, of: self)
    }
  }

  /// Finds out where clients reach these links, which it has by now.
  func findEntrances(to links: [RelayLink]) async throws(SystemFailure) {
    for link in links {
      let found = try await host.entrance(to: link.listen.host, port: Int(link.listen.port))
      entrances.set(Endpoint(host: found.address, port: found.port), for: link)
    }
  }

  /// Where clients reach a link: at its own address, unless something else was found out.
  func entrance(to link: RelayLink) -> Endpoint { entrances.of(link) }

  /// Starts it among the auxiliaries of `processes`; its undos are in the journal before.
  func start(in processes: NodeProcesses) async throws(SystemFailure) -> ProcessIdentity {
    try await host.makeDirectory(directory, mode: 0o755)
    try processes.journal.add(.endRelay(socket: socket, host: host.name))
    try processes.journal.add(.healRelay(socket: socket, host: host.name))
    let daemon = Daemon(
      program,
      ["relay", "--control", socket, "--max-lifetime", "\(lifetime.components.seconds)"],
      environment: ["PATH": "/usr/bin:/bin"], workingDirectory: "/", output: log)
    do {
      return try await processes.startAuxiliary(daemon, as: Self.name, on: host)
    } catch  where error.kind == .unavailable {
      throw SystemFailure(
        .unavailable,
        "cannot start the TCP proxy \(program)\(host.onName): check that the file exists and is "
          + "executable, or reinstall Stoat (\(error))")
    }
  }
}

/// Where clients reach the links of a relay.
private final class Entrances: Sendable {
  private let endpoints = Lock<[RelayLink: Endpoint]>([:])

  func set(_ endpoint: Endpoint, for link: RelayLink) {
    endpoints.withLock { $0[link] = endpoint }
  }

  func of(_ link: RelayLink) -> Endpoint {
    endpoints.withLock { $0[link] }
      ?? Endpoint(host: link.listen.host, port: Int(link.listen.port))
  }
}

extension SystemFailure {
  /// What a relay refused, or why it did not answer.
  init(_ error: RelayError, of relay: HostRelay) {
    let kind: Kind =
      switch error.kind {
      case .addressInUse: .addressInUse
      case .timedOut: .timedOut
      default: .failed
      }
    self.init(kind, "the TCP proxy at \(relay.socket)\(relay.host.onName): \(error.message)")
  }
}
