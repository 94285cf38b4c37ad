import Harness
import SystemControl

extension ReachedMilestone {
  private static let queuePhrases: [(text: String, milestone: Milestone)] = [
    (" starts an election for queue ", .electionStarted),
    (" is the leader of queue ", .electionWon),
    (" took a snapshot of queue ", .snapshotTaken),
    (" installed a snapshot of queue ", .snapshotInstalled),
  ]
  private static let nodePhrases: [(text: String, occasion: Occasion)] = [
    (" is listening on ", .milestone(.boot)), (" rejoins the cluster", .milestone(.boot)),
    ("synchronising ", .operation(.mirrorSync)),
    (" sends a snapshot of queue ", .operation(.snapshotTransfer)),
    (" changes the members of queue ", .operation(.membershipChange)),
    (" sends dead letters of queue ", .operation(.deadLetter)),
  ]

  /// The milestone in a log line of the embedded broker; nil if the line reports none, or concerns
  /// a queue other than `queues`.
  package init?(logLine line: String, queues: [String]) {
    let bytes = Array(line.utf8)
    func has(_ text: String) -> Bool {
      let text = Array(text.utf8)
      return bytes.indices.dropLast(text.count - 1).contains { start in
        text.indices.allSatisfy { bytes[start + $0] == text[$0] }
      }
    }
    if let phrase = Self.nodePhrases.first(where: { has($0.text) }) {
      self.init(phrase.occasion)
      return
    }
    guard let phrase = Self.queuePhrases.first(where: { has($0.text) }),
      let queue = queues.first(where: { has(phrase.text + $0 + " ") })
    else { return nil }
    self.init(.milestone(phrase.milestone), queue: queue)
  }
}
