import Mirroring
import Raft

/// A group whose state a restart would not bring back.
package struct RecoveryGap: Sendable {
  package var group: UInt32
  package var isMirrored = false
  package var detail: String
}

/// Compares a node with what it would recover, so that the simulator finds a wrong or missing write
/// without a crash at the right moment.
extension BrokerNode {
  /// Whether the node takes everything that it wrote for durable.
  package var isJournalSynced: Bool { storage.journal.durable == storage.journal.last }

  /// The first difference from the synced part of the disk. It requires `isJournalSynced`.
  package func recoveryGap(on disk: LogsOnDisk) -> RecoveryGap? {
    // Decoding halts the node on an error.
    var decoder = self
    let members =
      (metadata.council.map { [(Self.councilGroup, $0)] } ?? [])
      + hosted.replicas.map { ($0.id, $0.raft) }
    for (group, raft) in members {
      guard let state = decoder.raftState(from: disk.recovered(group), of: "") else {
        return RecoveryGap(group: group, detail: "a log that cannot be decoded")
      }
      if let detail = Self.difference(of: state, from: raft) {
        return RecoveryGap(group: group, detail: detail)
      }
    }
    let replicas = mirrored.filter { $0.group.status.role == .mirror }.map(\.id)
    for group in hosted.homes.map(\.id) + replicas {
      let stored = (disk.recovered(group)?.records ?? []).map { MirroredMessage($0) }
      let held = persistentMessages(of: group)
      if stored == held { continue }
      let missing = held.first { !stored.contains($0) }.map { "no intact message \($0.number)" }
      return RecoveryGap(
        group: group, isMirrored: mirrored.place(of: group) != nil,
        detail: missing ?? "\(stored.count) messages instead of \(held.count)")
    }
    return nil
  }

  func persistentMessages(of group: UInt32) -> [MirroredMessage] {
    let replicated = mirrored.place(of: group).map { mirrored[$0].group.messages } ?? []
    return (homeMessages(of: group) + replicated).filter(\.isPersistent)
  }

  private static func difference(of state: RaftState<[UInt8]>, from raft: ByteRaftNode) -> String? {
    if state.term != raft.term { return "term \(state.term.number) instead of \(raft.term.number)" }
    if state.vote != raft.vote { return "another vote in term \(raft.term.number)" }
    if state.snapshot != raft.snapshot {
      return "another snapshot than that of entry \(raft.lastInSnapshot.index.number)"
    }
    if state.last != raft.last {
      return "a log that does not end with its entry \(raft.last.index.number)"
    }
    for (offset, entry) in state.entries.enumerated() {
      let index = state.snapshot.last.index + (offset + 1)
      let held = raft.entry(at: index)
      // The generic comparison of contents goes byte by byte through a protocol.
      if held?.term == entry.term, case .command(let own)? = held?.content,
        case .command(let stored) = entry.content, own == stored
      {
        continue
      }
      if held?.term != entry.term || held?.content != entry.content {
        return "another entry \(index.number)"
      }
    }
    return nil
  }
}
