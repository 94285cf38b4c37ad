import Environment
import Hosts
import Locks
import Operations

/// Runs the commands of a faults file, each fault after its undo is in the journal.
final class NodeCommands: Sendable {
  /// Runs `$3` after `$2` seconds, unless the directory `$1` is removed before.
  private static let timer = """
    mkdir -p "$1" && command -v setsid >/dev/null || exit
    setsid sh -c 'left=$2
    while [ -d "$1" ] && [ "$left" -gt 0 ]; do sleep 1; left=$((left - 1)); done
    rmdir "$1" && exec sh -c "$3" sh "$STOAT_NODE"' sh "$@" </dev/null >/dev/null 2>&1 &
    """

  /// Runs `$2` for the node `$1`, and prints the lines of its output that contain `$3`.
  private static let filter = """
    output=$(sh -c "$2" sh "$1") || exit
    printf '%s\\n' "$output" | grep -aF -- "$3" || true
    """

  let access: ClusterAccess
  let journal: ClusterJournal
  let interlock: FaultInterlock
  /// After the interlock has tripped, a repair may still use the commands that were seen to work.
  private let isRepair: Bool
  private let isClosed = Lock(false)

  init(
    _ access: ClusterAccess, journal: ClusterJournal, interlock: FaultInterlock,
    isRepair: Bool = false
  ) {
    self.access = access
    self.journal = journal
    self.interlock = interlock
    self.isRepair = isRepair
  }

  /// An interrupted run must not inject further faults while the cluster is being repaired.
  func close() { isClosed.withLock { $0 = true } }

  /// Ends all faults, unless the run is being stopped: its repair undoes the effect of commands.
  func reportWrongTarget(_ evidence: String, of action: FaultsFile.Action) {
    if Task.isCancelled || isClosed.withLock({ $0 }) { return }
    interlock.set(.wrongTarget(evidence), by: action)
  }

  /// Throws if no fault may be injected any more.
  func checkInterlock(for action: FaultsFile.Action) throws(SystemFailure) {
    guard let trip = interlock.trip, !isRepair || !interlock.hasSeenEffect(of: action) else {
      return
    }
    throw SystemFailure(.failed, trip.description)
  }

  /// Journals an undo; throws after `close`.
  func announce(_ action: ClusterUndo.Action, _ target: String, _ stage: ClusterUndo.Stage)
    throws(SystemFailure)
  {
    try isClosed.withLock { (isClosed) throws(SystemFailure) in
      if isClosed { throw SystemFailure(.failed, "the run is being stopped") }
      try journal.record(action, target, stage)
    }
  }

  func run(_ action: FaultsFile.Action, on id: NodeID) async throws(SystemFailure) {
    let node = access[id].entry
    guard let text = node.commands[action] else {
      throw SystemFailure(
        .unavailable, "the faults file has no \(action.rawValue) command for \(node.name)")
    }
    let undo = action.undo.flatMap { ClusterUndo.Action(rawValue: $0.rawValue) }
    if let undo {
      try checkInterlock(for: action)
      try announce(.rejoin, journal.cluster, .needed)
      try announce(undo, node.name, .injecting)
    }
    let result = try await result(of: text, [node.name], on: id)
    // A successful kill or stop may take effect later, as may a command whose connection was lost.
    if let undo, undo != .start || !result.succeeded {
      try journal.record(undo, node.name, .needed)
    }
    try check(result, of: "the \(action.rawValue) command", on: id)
    if action == .heal {
      try await execute(
        #"[ ! -d "$1" ] || rmdir "$1""#, [marker(of: id)], on: id, as: "stopping the timer")
    }
  }

  /// A timer beside the command heals the partition even if the controller dies.
  func isolate(_ id: NodeID, forAtMost lease: Duration) async throws(SystemFailure) {
    try announce(.heal, access[id].entry.name, .needed)
    let arguments = [
      marker(of: id), "\(lease.components.seconds)", access[id].entry.commands[.heal] ?? "",
    ]
    try await execute(
      Self.timer, arguments, on: id, as: "starting the timer of the partition with setsid")
    try await run(.isolate, on: id)
  }

  /// The output of the node's identify command; nil if it has none.
  func identify(_ id: NodeID, keepingLinesWith text: String) async throws(SystemFailure) -> String?
  {
    guard let command = access[id].entry.commands[.identify] else { return nil }
    let result = try await result(of: Self.filter, [access[id].entry.name, command, text], on: id)
    try check(result, of: "the identify command", on: id)
    return result.output
  }

  /// Logs in everywhere, so that no fault begins whose undo could not run.
  func checkShells() async throws(SystemFailure) {
    for id in access.ids { try await execute(":", [], on: id, as: "an empty command") }
  }

  private func marker(of id: NodeID) -> String { "/tmp/\(journal.token).\(id)" }

  private func execute(_ text: String, _ arguments: [String], on id: NodeID, as subject: String)
    async throws(SystemFailure)
  {
    try await check(result(of: text, arguments, on: id), of: subject, on: id)
  }

  private func result(of text: String, _ arguments: [String], on id: NodeID)
    async throws(SystemFailure) -> CommandResult
  {
    let command = Command(
      "/bin/sh", ["-c", text, "sh"] + arguments, environment: access.variables(of: id))
    return try await access[id].shell.run(command, timeout: access.file.timeout)
  }

  private func check(_ result: CommandResult, of subject: String, on id: NodeID)
    throws(SystemFailure)
  {
    if result.succeeded { return }
    let timeout = access.file.timeout
    let subject = "\(subject) for \(access[id].entry.name)"
    if result.ending == .timedOut {
      throw SystemFailure(.timedOut, "\(subject) timed out after \(timeout.written) and was killed")
    }
    let said = result.errors.textLines.suffix(3).joined(separator: " / ").suffix(300)
    throw SystemFailure(
      .failed, "\(subject) failed with \(result.ending)" + (said.isEmpty ? "" : ": \(said)"))
  }
}
