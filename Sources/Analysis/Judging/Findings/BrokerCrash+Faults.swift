import Harness
import Operations

extension BrokerCrash {
  /// Atoms in the exit reasons of processes whose disk failed, or whose peer or node went away.
  private static let faultAtoms: Set<Substring> = [
    "enospc", "eio", "erofs", "edquot", "wal_down", "noproc", "nodedown", "noconnection",
    "shutdown", "killed", "timeout", "aborted", "node_not_running", "no_exists",
  ]
  /// Their tables and servers disappear when a node stops or pauses.
  private static let nodeServices: Set<Substring> = ["ets", "dets", "mnesia", "persistent_term"]

  private var isOfChannel: Bool { process.hasPrefix("rabbit_channel:") }

  /// Whether a correct broker can crash like this under faults. `report` is the whole log entry.
  func isExplainedByFaults(report: String, hasDamagedDisk: Bool) -> Bool {
    let module: Substring = raisingFunction?.prefix(while: { $0 != ":" }) ?? ""
    if Self.nodeServices.contains(module) { return true }
    // The state machine does no I/O, and its commands contain atoms such as `noconnection`.
    let isInStateMachine =
      module.hasPrefix("rabbit_fifo")
      || (module == "lists" || module == "maps") && report.contains("rabbit_fifo")
    if isInStateMachine, !isOfChannel { return false }
    let atoms = reason.split { !$0.isLetter && $0 != "_" }
    if atoms.contains(where: { Self.faultAtoms.contains($0) }) { return true }
    guard isOfChannel else { return hasDamagedDisk }
    // The stream coordinator has no majority. If it never answers again, the drain fails.
    if atoms.contains("coordinator_unavailable") { return true }
    // A channel also exits with the error of a queue that it calls or is linked to.
    return atoms.contains("error") || module.hasPrefix("gen")
  }

  /// The crash as a finding; nil unless it is in a quorum queue process or a channel.
  var signature: FindingSignature? {
    let function: String? = isOfChannel ? raisingFunction : site(in: .quorum)
    guard let function else { return nil }
    return FindingSignature(
      queueType: isOfChannel ? nil : .quorum, guarantee: Guarantee.cleanLogs.rawValue,
      crashSite: function)
  }
}
