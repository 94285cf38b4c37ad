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
  /// Prefixes of the modules through which a channel calls a queue, and of the classic queue's own
  /// modules, whose stack a calling channel inherits.
  private static let queueModules = [
    "gen", "gm", "ra", "delegate", "rabbit_amqqueue", "rabbit_channel", "rabbit_classic_queue",
    "rabbit_fifo_client", "rabbit_mirror_queue", "rabbit_misc", "rabbit_queue_type",
    "rabbit_quorum_queue", "rabbit_stream_coordinator", "rabbit_stream_queue",
  ]

  private var isOfChannel: Bool { process.hasPrefix("rabbit_channel:") }

  /// Whether a correct broker can crash like this under faults. `report` is the whole log entry.
  func isExplainedByFaults(report: String, hasDamagedDisk: Bool) -> Bool {
    let module: Substring = raisingFunction?.prefix(while: { $0 != ":" }) ?? ""
    if Self.nodeServices.contains(module) { return true }
    if isOfLostLeader { return true }
    // The state machine does no I/O, and its commands contain atoms such as `noconnection`.
    let isInStateMachine =
      module.hasPrefix("rabbit_fifo")
      || (module == "lists" || module == "maps") && report.contains("rabbit_fifo")
    if isInStateMachine, !isOfChannel { return false }
    let atoms = reason.split { !$0.isLetter && $0 != "_" }
    if atoms.contains(where: { Self.faultAtoms.contains($0) }) { return true }
    if isOfLostReplica(atoms) { return true }
    // A node that is stopping refuses to load an application.
    if module == "application_controller", atoms.contains("terminating") { return true }
    // An anonymous function at the top of the stack is not the `raisingFunction`.
    let top = report.firstMatch(of: #/,\s*\[\{([a-z]\w*),/#)?.output.1 ?? module
    guard isOfChannel, Self.isQueueModule(top) else { return hasDamagedDisk }
    // The stream coordinator has no majority. If it never answers again, the drain fails.
    if atoms.contains("coordinator_unavailable") { return true }
    // A channel also exits with the error of a queue that it calls or is linked to.
    return atoms.contains("error") || module.hasPrefix("gen")
  }

  /// A dead-letter worker stops on purpose if its leader is gone before it has subscribed. The next
  /// leader starts another; otherwise dead letters stay behind, and the drain fails.
  private var isOfLostLeader: Bool {
    process.hasPrefix("rabbit_fifo_dlx_worker:")
      && reason.hasPrefix("{error,ra_command_failed} in gen_server:")
  }

  private static func isQueueModule(_ module: Substring) -> Bool {
    queueModules.contains { module == $0 || module.hasPrefix($0 + "_") }
  }

  /// The process that sends a stream to a replica ends when its socket is closed under it, when the
  /// replica's node is disconnected, or when the segment is gone with which it should begin. The
  /// coordinator then restarts the replica.
  private func isOfLostReplica(_ atoms: [Substring]) -> Bool {
    guard process.hasPrefix("osiris_replica_reader:"), let raisingFunction else { return false }
    if raisingFunction.contains(":do_sendfile") { return atoms.contains("einval") }
    if raisingFunction.contains(":maybe_send_committed") { return atoms.contains("noconnect") }
    return raisingFunction.hasPrefix("gen_server:init_it") && atoms.contains("missing_file")
  }

  /// The crash as a finding; nil unless it is in a channel or a process of a quorum queue or
  /// stream.
  var signature: FindingSignature? {
    let kind = isOfChannel ? nil : [QueueKind.quorum, .stream].first { site(in: $0) != nil }
    guard isOfChannel || kind != nil, let raisingFunction else { return nil }
    return FindingSignature(
      queueType: kind, guarantee: Guarantee.cleanLogs.rawValue, crashSite: raisingFunction)
  }
}
