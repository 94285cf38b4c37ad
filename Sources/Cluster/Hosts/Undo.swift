package import Environment

/// How one change that the harness made to a host is taken back; kept in `undo.jsonl`, written and
/// fsynced before the change is made. Each names its host.
package enum Undo: Hashable, Sendable {
  /// End every process of this user whose environment carries `STOAT_RUN=token`.
  case endMarked(token: String, host: String = HostName.controller)
  /// Let this process go on, which was stopped.
  case continueProcess(ProcessIdentity, what: String)
  /// End this process.
  case endProcess(ProcessIdentity, what: String)
  /// Restore all links of the relay behind this control socket.
  case healRelay(socket: String, host: String = HostName.controller)
  /// End the relay behind this control socket, after everything else.
  case endRelay(socket: String, host: String = HostName.controller)
  /// Remove this nftables table of the family inet, with the cuts in it.
  case removeFilter(table: String, host: String = HostName.controller)
  /// Remove what a run has told the kernel to do to packets.
  case removeDisorder(host: String = HostName.controller)
  /// Unmount the fault-injecting file system at this path.
  case unmount(path: String, host: String = HostName.controller)
  /// Restore a part of an attached cluster.
  case cluster(ClusterUndo)

  /// The name of the host that it is about.
  package var host: String {
    switch self {
    case .endMarked(_, let host), .healRelay(_, let host), .endRelay(_, let host),
      .removeFilter(_, let host), .removeDisorder(let host), .unmount(_, let host):
      host
    case .continueProcess(let process, _), .endProcess(let process, _): process.host
    case .cluster: HostName.controller
    }
  }
}

/// Where undos are kept; an implementation returns only after the entry is on disk.
package protocol UndoJournal: Sendable {
  /// Adds an undo; the change that it takes back may be made once this has returned.
  func add(_ undo: Undo) throws(SystemFailure)
}
