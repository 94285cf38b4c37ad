import CanonicalJSON
import Environment
import Harness
import Hosts
import Locks
import Operations
import SystemControl
import Systems

/// Process faults by the user's commands. The evidence is how each node's management API and client
/// port react, never a command's exit code.
final class ManagedNodes: Sendable {
  private enum Phase {
    case up
    /// A pause or resume command has run, and its effect has not been seen yet.
    case pausing, resuming
    case paused
    /// Seen to be gone. It counts as down until it is started, even if a supervisor is faster.
    case down
  }

  private typealias Ending = (at: ContinuousClock.Instant, action: FaultsFile.Action)

  private let commands: NodeCommands
  private let clients: AttachedSystem
  private let phases = Lock<[NodeID: Phase]>([:])
  private let deaths = Lock<[NodeID: Int]>([:])
  /// When the node's process should have ended, and by which command.
  private let endings = Lock<[NodeID: Ending]>([:])
  private var access: ClusterAccess { commands.access }

  init(_ commands: NodeCommands, clients: AttachedSystem) {
    self.commands = commands
    self.clients = clients
  }

  /// Whether no process fault is in force on the node.
  func isUndisturbed(_ node: NodeID) -> Bool { phase(of: node) == .up }

  func end(_ node: NodeID, by action: FaultsFile.Action) async throws(SystemFailure) {
    try commands.checkInterlock(for: action)
    let limit = action == .kill ? min(.seconds(15), access.file.timeout) : access.file.timeout
    let witness =
      action == .kill && isUndisturbed(node) ? await clients.shutdownWitness(on: node) : nil
    do throws(SystemFailure) {
      try await runAndAwaitEnd(action, on: node, within: limit)
    } catch {
      _ = await witness?.reasonForClosing(within: .zero)
      throw error
    }
    guard let reason = await witness?.reasonForClosing(within: limit) else { return }
    throw SystemFailure(
      .failed,
      "the kill command shut \(access[node].entry.name) down cleanly (\(reason)): send SIGKILL to "
        + "its Erlang process instead")
  }

  private func runAndAwaitEnd(_ action: FaultsFile.Action, on node: NodeID, within limit: Duration)
    async throws(SystemFailure)
  {
    // `rabbitmqctl stop_app` is a fair stop, unless the node could have stopped by itself.
    let endsProcess = action == .kill || access.file.partitionHandling != .ignore
    let began = ContinuousClock.now
    try await run(action, on: node)
    guard try await eventually(within: limit, { await isGone(node, access.reaction(of: node)) })
    else {
      throw noEffect(of: action, "\(access[node].entry.name) still runs after \(limit.written)")
    }
    // Only now, because the start of a slow command's node may find the old process.
    endings.withLock { $0[node] = endsProcess ? (began, action) : nil }
    commands.interlock.noteEffect(of: action)
    try commands.journal.record(.start, access[node].entry.name, .needed)
    phases.withLock { $0[node] = .down }
    deaths.withLock { $0[node, default: 0] += 1 }
    commands.journal.finish(.resume, access[node].entry.name)
  }

  /// A command that fails, and leaves its node running, may still have reached another one.
  private func run(_ action: FaultsFile.Action, on node: NodeID) async throws(SystemFailure) {
    do throws(SystemFailure) {
      try await commands.run(action, on: node)
    } catch {
      if await access.reaction(of: node) == .answers {
        commands.reportWrongTarget(error.description, of: action)
      }
      throw error
    }
  }

  @discardableResult
  private func noEffect(of action: FaultsFile.Action, _ evidence: String) -> SystemFailure {
    let text = "the \(action.rawValue) command had no effect: \(evidence)"
    commands.reportWrongTarget(text, of: action)
    return SystemFailure(.failed, text)
  }

  func pause(_ node: NodeID) async throws(SystemFailure) {
    try await run(.pause, on: node)
    phases.withLock { if $0[node] != .down { $0[node] = .pausing } }
  }

  func resume(_ node: NodeID) async throws(SystemFailure) {
    // First, so that an answer does not count against the pause command.
    phases.withLock { if $0[node] != .down { $0[node] = .resuming } }
    try await commands.run(.resume, on: node)
  }

  func launch(_ node: NodeID) async throws(SystemFailure) {
    try await commands.run(.start, on: node)
    phases.withLock { $0[node] = .up }
  }

  func awaitBoot(_ node: NodeID, within limit: Duration) async throws(SystemFailure) {
    let name = access[node].entry.name
    let isUp = try await eventually(within: limit) {
      await access.reaction(of: node) == .answers ? await access.isListening(node) : false
    }
    guard isUp else {
      noEffect(of: .start, "\(name) is still down after \(limit.written)")
      throw SystemFailure(
        .timedOut,
        "\(name) serves no clients \(limit.written) after its start command: check that "
          + "command, or raise --boot-deadline"
      )
    }
    if isUndisturbed(node) { commands.journal.finish(.start, name) }
    if let ending = endings.withLock({ $0.removeValue(forKey: node) }) {
      try await checkUptime(of: node, since: ending)
    }
  }

  /// A node that paused itself in a minority was absent too, but is still the same process.
  private func checkUptime(of node: NodeID, since ending: Ending) async throws(SystemFailure) {
    var uptime: Int?
    _ = try await eventually(within: ClusterAccess.statisticsDelay) {
      let rows = try? await access.get(
        "nodes?columns=name,uptime", from: node, timeout: ClusterAccess.pollTimeout
      ).rows
      uptime = rows?.first { access.id(named: $0["name"]) == node }?["uptime"]?.number
      return uptime != nil
    }
    guard let uptime, .milliseconds(uptime) > .now - ending.at else { return }
    throw noEffect(
      of: ending.action, "\(access[node].entry.name) has been up for \(uptime / 1_000) s")
  }

  /// A node that is booting or has paused itself in a minority looks absent, so killing it cannot
  /// be verified.
  func incarnation(of node: NodeID) async -> NodeIncarnation? {
    guard await isSuspended(node) != nil else { return nil }
    return NodeIncarnation(
      "\(access[node].entry.name) (boot \(deaths.withLock { $0[node] ?? 0 } + 1))")
  }

  func isSuspended(_ node: NodeID) async -> Bool? {
    let before = phase(of: node)
    if before == .down { return nil }
    if before == .paused { return true }
    let reaction = await access.reaction(of: node)
    if await isGone(node, reaction) { return nil }
    let isCurrent = phases.withLock { phases in
      guard phases[node] == before else { return false }
      if (before, reaction) == (.pausing, .silent) { phases[node] = .paused }
      // After a pause without effect, a later slow answer is no evidence.
      if reaction == .answers { phases[node] = .up }
      return true
    }
    if isCurrent, (before, reaction) == (.pausing, .answers) {
      noEffect(of: .pause, "\(access[node].entry.name) still answers")
    }
    return reaction == .silent && before != .up
  }

  /// A proxy in front of the port accepts connections even for a dead node, so the API is asked
  /// too.
  func acceptsClients(_ node: NodeID) async -> Bool {
    if phase(of: node) != .paused, await access.reaction(of: node) == .absent { return false }
    return await access.isListening(node)
  }

  private func phase(of node: NodeID) -> Phase { phases.withLock { $0[node] ?? .up } }

  /// The kernel still accepts connections for a paused process, but not for a deleted pod.
  private func isGone(_ node: NodeID, _ reaction: ClusterAccess.Reaction) async -> Bool {
    reaction == .silent ? await !access.isListening(node) : reaction == .absent
  }
}
