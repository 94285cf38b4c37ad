import Environment
import Hosts
import Locks

/// What one run has changed on an attached cluster: on disk first, then in memory.
final class ClusterJournal: UndoJournal {
  let token: String
  let cluster: String
  private let file: any UndoJournal
  private let recorded: Lock<[ClusterUndo]>

  init(token: String, cluster: String, file: any UndoJournal, entries: [ClusterUndo] = []) {
    self.token = token
    self.cluster = cluster
    self.file = file
    recorded = Lock(entries)
  }

  var entries: [ClusterUndo] { recorded.withLock { $0 } }

  func record(_ action: ClusterUndo.Action, _ target: String, _ stage: ClusterUndo.Stage)
    throws(SystemFailure)
  {
    let undo = ClusterUndo(
      token: token, cluster: cluster, action: action, target: target, stage: stage)
    try file.add(.cluster(undo))
    recorded.withLock { $0.append(undo) }
  }

  /// Nil if nothing is left to do.
  func stage(of action: ClusterUndo.Action, _ target: String) -> ClusterUndo.Stage? {
    entries.outstanding.first { $0.action == action && $0.target == target }?.stage
  }

  /// If this cannot be written, `stoat heal` merely repeats the undo.
  func finish(_ action: ClusterUndo.Action, _ target: String) {
    if stage(of: action, target) == .needed { try? record(action, target, .done) }
  }

  /// For the packet filter, whose hosts are named after their nodes.
  func add(_ undo: Undo) throws(SystemFailure) {
    guard case .removeFilter(_, let node) = undo else { return try file.add(undo) }
    try record(.removeFilter, node, .needed)
  }
}
