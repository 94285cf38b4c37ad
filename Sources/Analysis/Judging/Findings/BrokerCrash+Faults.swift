import Checkers
import Environment
import Harness
import Operations

extension BrokerCrash {
  /// What makes a correct broker crash in this way.
  enum Cause {
    case diskError
    /// A table or a server of the process's own node is gone.
    case localService
    /// A process or a node that it depends on is gone.
    case lostPeer
    case timeout
    /// Only files that a fault has damaged.
    case damagedData
  }

  private static let diskAtoms: Set<Substring> = ["enospc", "eio", "erofs", "edquot"]
  private static let peerAtoms: Set<Substring> = [
    "wal_down", "noproc", "nodedown", "noconnection", "shutdown", "killed", "aborted",
    "node_not_running", "no_exists",
  ]
  /// How far a log's timestamp may be from the time of the crash's cause.
  private static let slack = Duration.seconds(3)
  /// RabbitMQ's longest timeout of a call.
  private static let longestCall = Duration.seconds(70)
  /// Their tables and servers disappear when a node stops or pauses.
  private static let nodeServices: Set<Substring> = ["ets", "dets", "mnesia", "persistent_term"]
  /// Prefixes of the modules through which a channel calls a queue, and of the classic queue's own
  /// modules, whose stack a calling channel inherits.
  private static let queueModules = [
    "gen", "gm", "ra", "delegate", "rabbit_amqqueue", "rabbit_channel", "rabbit_classic_queue",
    "rabbit_fifo_client", "rabbit_mirror_queue", "rabbit_misc", "rabbit_queue_type",
    "rabbit_quorum_queue", "rabbit_stream_coordinator", "rabbit_stream_queue",
  ]

  package var isOfChannel: Bool { process.hasPrefix("rabbit_channel:") }

  /// Whether an effect that can cause this crash reached its node in time. `record` is its log
  /// entry.
  func isExplained(_ record: BrokerRecord, by effects: FaultEffects) -> Bool {
    guard let cause = cause(report: record.event.detail) else { return false }
    let node = EffectScope(nodes: record.event.node.map { [$0] } ?? [], peers: [])
    let causes: FaultEffects =
      switch cause {
      case .diskError: effects.only([.diskFailed], in: node)
      case .localService: effects.only(.failures, in: node)
      case .lostPeer: effects.only(.failures + [.connectionBroken])
      case .timeout: effects.only(.disturbances)
      case .damagedData:
        // An erased replica also surprises the others.
        effects.only(
          [.diskDamaged],
          in: effects.only([.dataDestroyed]).incidents.isEmpty ? node : EffectScope.cluster)
      }
    let latency = cause == .timeout ? Self.longestCall : Self.slack
    // What a node logged while its clock was wrong can have any timestamp.
    let mayBeMisdated = effects.only([.clockChanged], in: node).incidents.contains {
      causes.occur(from: $0.from.earlier(by: latency), to: $0.settled)
    }
    return mayBeMisdated
      || causes.occur(from: record.at.earlier(by: latency), to: record.at + Self.slack)
  }

  /// Whether a correct broker can crash like this under any fault, which sufficed before rules 4.
  func isExplainedByFaults(report: String, hasDamagedDisk: Bool) -> Bool {
    cause(report: report).map { $0 != .damagedData || hasDamagedDisk } ?? false
  }

  /// Nil if no fault can cause it. `report` is the whole log entry.
  private func cause(report: String) -> Cause? {
    let module: Substring = raisingFunction?.prefix(while: { $0 != ":" }) ?? ""
    if Self.nodeServices.contains(module) { return module == "mnesia" ? .lostPeer : .localService }
    if isOfLostLeader { return .lostPeer }
    // The state machine does no I/O, and its commands contain atoms such as `noconnection`.
    let isInStateMachine =
      module.hasPrefix("rabbit_fifo")
      || (module == "lists" || module == "maps") && report.contains("rabbit_fifo")
    if isInStateMachine, !isOfChannel { return nil }
    let atoms = reason.split { !$0.isLetter && $0 != "_" }
    if atoms.contains("timeout") { return .timeout }
    if atoms.contains(where: Self.peerAtoms.contains) || isOfLostReplica(atoms) { return .lostPeer }
    if atoms.contains(where: Self.diskAtoms.contains) {
      return isOfChannel ? .lostPeer : .diskError
    }
    // A node that is stopping refuses to load an application.
    if module == "application_controller", atoms.contains("terminating") { return .localService }
    // An anonymous function at the top of the stack is not the `raisingFunction`.
    let top = report.firstMatch(of: #/,\s*\[\{([a-z]\w*),/#)?.output.1 ?? module
    guard isOfChannel, Self.isQueueModule(top) else { return .damagedData }
    // The stream coordinator has no majority. If it never answers again, the drain fails.
    if atoms.contains("coordinator_unavailable") { return .timeout }
    // A channel also exits with the error of a queue that it calls or is linked to.
    return atoms.contains("error") || module.hasPrefix("gen") ? .lostPeer : nil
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
