package import Harness

extension ReachedMilestone {
  private static let queuePhrases: [(text: String, milestone: Milestone)] = [
    (" starts an election for queue ", .electionStarted),
    (" is the leader of queue ", .electionWon),
    (" took a snapshot of queue ", .snapshotTaken),
    (" installed a snapshot of queue ", .snapshotInstalled),
  ]
  private static let bootPhrases = [" is listening on ", " rejoins the cluster"]

  /// The milestone in a log line of the embedded broker; nil if the line reports none, or concerns
  /// a queue other than `queues`.
  package init?(logLine line: String, queues: [String]) {
    let bytes = Array(line.utf8)
    func has(_ text: String) -> Bool {
      bytes.indices.contains { bytes[$0...].starts(with: text.utf8) }
    }
    if Self.bootPhrases.contains(where: { has($0) }) {
      self.init(.boot)
      return
    }
    guard let phrase = Self.queuePhrases.first(where: { has($0.text) }),
      let queue = queues.first(where: { has(phrase.text + $0 + " ") })
    else { return nil }
    self.init(phrase.milestone, queue: queue)
  }
}
