import DiskControl
import Environment
import Harness
import Hosts
import Locks
import Operations
import SystemControl

/// One node's data directory, and the file system daemon that may be mounted over it.
final class NodeDisk: Sendable {
  private static let mountTimeout = Duration.seconds(10)
  private static let commandTimeout = Duration.seconds(30)
  private static let probeTimeout = Duration.seconds(1)

  let node: NodeID
  let host: any Host
  let directory: String
  private let program: String
  private let socket: String
  private let log: String
  /// The conditions that were set last. The daemon reports which faults are in force, but not
  /// their parameters.
  private let requested = Lock(DiskConditions.healthy)
  private let erased = Lock(false)

  init(of node: NodeID, in layout: NodeLayout, on place: NodeHost) {
    self.node = node
    host = place.host
    directory = layout.dataDirectory(of: node)
    program = place.nodeExecutable
    socket = layout.directory(of: node) + "/disk.sock"
    log = layout.logDirectory(of: node) + "/disk.log"
  }

  var wasErased: Bool { erased.withLock { $0 } }

  /// Journals the undo, starts the daemon among the auxiliaries and waits for the mount.
  func mount(in processes: NodeProcesses, lifetime: Duration) async throws(SystemFailure) {
    try processes.journal.add(.unmount(path: directory, host: host.name))
    let arguments = [
      "disk", "--directory", directory, "--control", socket, "--max-lifetime",
      "\(lifetime.components.seconds)",
    ]
    let daemon = Daemon(
      program, arguments, environment: DiskMounts.environment, workingDirectory: "/", output: log)
    let process = try await processes.startAuxiliary(
      daemon, as: "the file system of \(node)", on: host)
    let deadline = processes.clock.now() + Self.mountTimeout
    while (try? await send(.status)) == nil {
      guard try await host.state(of: process) != .over, processes.clock.now() < deadline else {
        let output = await processes.told(by: log, on: host)
        throw SystemFailure(.unavailable, "cannot mount \(directory)\(host.onName): \(output)")
      }
      try await processes.pause(.milliseconds(10), "the file system of \(node)")
    }
  }

  /// Removes what a daemon that was killed leaves behind.
  func unmount() async throws(SystemFailure) {
    _ = try await DiskMounts.unmount(directory, on: host)
    try await host.remove(socket)
  }

  @discardableResult
  func send(_ command: DiskCommand) async throws(SystemFailure) -> DiskStatus {
    let bytes = try await host.exchange(
      Array("\(command.line)\n".utf8), with: .unix(socket), until: .hangUp,
      timeout: Self.commandTimeout)
    let answer = String(decoding: bytes, as: UTF8.self)
    guard let status = DiskStatus(line: answer) else {
      let line = answer.split(separator: "\n").first ?? "no answer"
      throw SystemFailure(
        .failed, "the file system of \(node)\(host.onName) refused '\(command.line)': \(line)")
    }
    return status
  }

  /// Sets the conditions, then uses a file in the mount so that they show on an idle node too.
  func setConditions(_ conditions: DiskConditions) async throws(SystemFailure) {
    requested.withLock { $0 = conditions }
    try await apply(conditions)
    guard conditions != .healthy else { return }
    let file = "\(directory)/.stoat-probe"
    let commands = [
      Command("/bin/dd", ["if=/dev/zero", "of=\(file)", "count=1", "conv=fsync"]),
      Command("/bin/dd", ["if=\(file)", "of=/dev/null", "count=1"]),
      Command("/bin/rm", ["-f", file]),
    ]
    // They are expected to fail or time out, which the daemon's counters record.
    for command in commands { _ = try await host.run(command, timeout: Self.probeTimeout) }
  }

  func probe() async throws(SystemFailure) -> DiskProbe {
    let status = try await send(.status)
    let wanted = requested.withLock { $0 }
    var probe = DiskProbe()
    if status.faults.contains(.slow) {
      probe.conditions.syncDelay = wanted.syncDelay
      probe.conditions.writeDelay = wanted.writeDelay
    }
    probe.conditions.isFull = status.faults.contains(.full)
    if status.faults.contains(.error) { probe.conditions.failing = wanted.failing }
    probe.hasUnsyncedData = status.unsyncedFiles > 0
    probe.powerLosses = status.powerLosses
    probe.droppedBytes = status.droppedBytes
    probe.delayedOperations = status.delayed
    probe.rejectedOperations = status.noSpaceErrors
    probe.failedOperations = status.ioErrors
    return probe
  }

  /// The names in the data directory.
  func entries() async throws(SystemFailure) -> [String] {
    guard let facts = try await host.files(at: [directory]).first ?? nil else {
      throw SystemFailure(.failed, "cannot read \(directory)\(host.onName)")
    }
    return facts.names
  }

  /// Empties the data directory, which stays because it may be a mount point. Disk faults are
  /// lifted meanwhile, and a later power loss does not bring the files back.
  func erase(isMounted: Bool) async throws(SystemFailure) {
    erased.withLock { $0 = true }
    if isMounted { try await apply(.healthy) }
    for name in try await entries() { try await host.remove("\(directory)/\(name)") }
    guard isMounted else { return }
    try await send(.sync)
    try await apply(requested.withLock { $0 })
  }

  private func apply(_ conditions: DiskConditions) async throws(SystemFailure) {
    var scope: DiskCommand.ErrorScope = []
    if conditions.failing.contains(.read) { scope.insert(.reads) }
    if conditions.failing.contains(.write) { scope.insert(.changes) }
    if conditions.failing.contains(.sync) { scope.insert(.syncs) }
    let isSlow = conditions.syncDelay > .zero || conditions.writeDelay > .zero
    let slow = DiskCommand.slow(sync: conditions.syncDelay, write: conditions.writeDelay)
    try await send(scope.isEmpty ? DiskCommand.clear(.error) : DiskCommand.error(scope))
    try await send(conditions.isFull ? DiskCommand.full : DiskCommand.clear(.full))
    try await send(isSlow ? slow : DiskCommand.clear(.slow))
  }
}
