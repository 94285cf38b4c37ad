package import Environment
import Glibc
import Harness
import Hosts
package import Operations
import Locks
import SystemControl

extension NodeProcesses {
  private static let killTimeout = Duration.seconds(10)
  private static let shutdownTimeout = Duration.seconds(60)
  private static let bootPoll = Duration.milliseconds(50)

  /// Kills the node's process and returns once it is over.
  package func kill(_ node: NodeID) async throws(SystemFailure) {
    state.withLock { _ = $0.takenDown.insert(node) }
    try await killProcess(of: node)
  }

  private func killProcess(of node: NodeID) async throws(SystemFailure) {
    let (host, identity) = try started(node, "killed")
    try await host.signal(identity, SIGKILL)
    guard try await host.awaitExit(identity, timeout: Self.killTimeout) else {
      throw SystemFailure(
        .timedOut,
        "\(node) (process \(identity.pid)) is still running \(Self.killTimeout.components.seconds) "
          + "s after SIGKILL")
    }
  }

  /// Asks the node's process to end and returns once it is over.
  package func shutDown(_ node: NodeID) async throws(SystemFailure) {
    let (host, identity) = try started(node, "stopped")
    state.withLock { _ = $0.takenDown.insert(node) }
    guard try await host.signal(identity, SIGTERM) else {
      throw SystemFailure(.failed, "\(node) cannot be stopped: it is not running")
    }
    guard try await host.awaitExit(identity, timeout: Self.shutdownTimeout) else {
      throw SystemFailure(
        .timedOut,
        "\(node) (process \(identity.pid)) is still running "
          + "\(Self.shutdownTimeout.components.seconds) s after the shutdown request: "
          + (await told(by: try program(of: node).log, on: host)))
    }
  }

  /// Stops the node's process; its undo is in the journal before.
  package func suspend(_ node: NodeID) async throws(SystemFailure) {
    let (host, identity) = try started(node, "paused")
    guard try await host.state(of: identity) != .over else {
      throw SystemFailure(.failed, "\(node) cannot be paused: it is not running")
    }
    try journal.add(.continueProcess(identity, what: "\(node)"))
    try await host.signal(identity, SIGSTOP)
  }

  /// Lets the node's process go on.
  package func resume(_ node: NodeID) async throws(SystemFailure) {
    guard let identity = identity(of: node),
      try await program(of: node).host.signal(identity, SIGCONT)
    else {
      throw SystemFailure(.failed, "\(node) cannot be resumed: it is not running")
    }
  }

  /// Starts a node that does not run, once `first` is done, and returns without waiting for its
  /// boot.
  package func launch(
    _ node: NodeID, first: () async throws(SystemFailure) -> Void = {}
  ) async throws(SystemFailure) {
    if let pid = try await runningProcess(of: node) {
      throw SystemFailure(
        .failed, "\(node) cannot be started: it is already running (process \(pid))")
    }
    try await first()
    try await start(node)
  }

  /// Waits until the node serves clients. A boot that ends or outlasts the deadline is begun once
  /// more, which `onRetry` hears of, unless `permanentFailure` finds that it would fail again.
  /// A node that was killed or shut down stays down: only `launch` ends the fault that did it.
  package func awaitBoot(
    _ node: NodeID, onRetry: @Sendable (String) -> Void,
    permanentFailure: @Sendable () async -> SystemFailure? = { nil }
  ) async throws(SystemFailure) {
    do {
      try await awaitService(of: node)
    } catch {
      try checkGoingOn()
      if Task.isCancelled { throw error }
      try checkNotTakenDown(node)
      if let failure = await permanentFailure() { throw failure }
      onRetry("\(error); killing and restarting it")
      try await killProcess(of: node)
      try checkNotTakenDown(node)
      try await start(node)
      // A kill during the spawn has signalled the previous process.
      if isTakenDown(node) { try await killProcess(of: node) }
      try await awaitService(of: node)
    }
  }

  private func isTakenDown(_ node: NodeID) -> Bool {
    state.withLock { $0.takenDown.contains(node) }
  }

  private func checkNotTakenDown(_ node: NodeID) throws(SystemFailure) {
    guard isTakenDown(node) else { return }
    throw SystemFailure(.failed, "\(node) was killed or stopped during its boot")
  }

  /// Whether the node's process stands still; nil if it does not run, or if its host does not say.
  package func isSuspended(_ node: NodeID) async -> Bool? {
    guard let identity = identity(of: node) else { return nil }
    return switch try? await program(of: node).host.state(of: identity) {
    case .running: false
    case .stopped: true
    case .over, nil: nil
    }
  }

  /// The number of the node's process; nil if it does not run, or if its host does not say.
  package func processID(of node: NodeID) async -> Int32? {
    (try? await runningProcess(of: node)) ?? nil
  }

  /// The number of the node's process; nil if it does not run. Throws if its host does not say.
  package func runningProcess(of node: NodeID) async throws(SystemFailure) -> Int32? {
    guard let identity = identity(of: node) else { return nil }
    return try await program(of: node).host.state(of: identity) == .over ? nil : identity.pid
  }

  /// Whether the node accepts a connection where it serves clients, past all links.
  package func acceptsClients(_ node: NodeID) async -> Bool {
    guard let program = try? program(of: node) else { return false }
    let service = program.service
    return
      (try? await program.host.accepts(service.host, port: service.port, timeout: .seconds(1)))
      ?? false
  }

  private func identity(of node: NodeID) -> ProcessIdentity? { state.withLock { $0.nodes[node] } }

  private func started(
    _ node: NodeID, _ done: String
  ) throws(SystemFailure) -> (host: any Host, identity: ProcessIdentity) {
    guard let identity = identity(of: node) else {
      throw SystemFailure(.failed, "\(node) cannot be \(done): it was never started")
    }
    return (try program(of: node).host, identity)
  }

  private func awaitService(of node: NodeID) async throws(SystemFailure) {
    let program = try program(of: node)
    let deadline = clock.now() + bootDeadline
    while await !acceptsClients(node) {
      try checkGoingOn()
      guard try await runningProcess(of: node) != nil else {
        let output = await told(by: program.daemon.output, on: program.host)
        throw SystemFailure(.failed, "\(node) exited during boot: \(output)")
      }
      guard clock.now() < deadline else {
        let log = await told(by: program.log, on: program.host)
        throw SystemFailure(
          .timedOut,
          "\(node) did not open its port \(program.service.host):\(program.service.port) within "
            + "\(bootDeadline.components.seconds) s: \(log)")
      }
      try await pause(Self.bootPoll, "\(node) to boot")
    }
  }

  /// Waits on the run's clock; throws if the task is cancelled.
  package func pause(_ time: Duration, _ what: String) async throws(SystemFailure) {
    do {
      try await clock.sleep(for: time)
    } catch {
      throw SystemFailure(.failed, "waiting for \(what) was cancelled")
    }
  }
}
