import Raft

/// Splits peer frames, for a simulated network that reorders and duplicates Raft messages. Every
/// other peer message relies on the order of its connection.
package enum RaftFrames {
  /// What happens to one Raft message.
  package enum Treatment: Sendable {
    case deliver, delay, duplicate
  }

  /// The frames to send now, and those to send later; nil if the frame stays as it is.
  package static func split(
    _ bytes: [UInt8], choose: () -> Treatment
  ) -> (now: [[UInt8]], later: [[UInt8]])? {
    guard let frame = PeerFrame(bytes) else { return nil }
    var kept: [PeerMessage] = []
    var later: [[UInt8]] = []
    for message in frame.messages {
      let treatment = mayArriveLate(message) ? choose() : .deliver
      if treatment != .delay { kept.append(message) }
      // The journal position describes the sender at the time of sending, so a late frame has none.
      if treatment != .deliver { later += PeerFrame(end: FilePlace(), messages: [message]).parts }
    }
    if later.isEmpty { return nil }
    return (PeerFrame(end: frame.end, messages: kept).parts, later)
  }

  /// A leader's announcement that it will be silent holds only while its connection lasts.
  private static func mayArriveLate(_ message: PeerMessage) -> Bool {
    guard case .raft(_, let raft) = message else { return false }
    if case .append(let append) = raft.body { return !append.announcesRest }
    return true
  }
}
