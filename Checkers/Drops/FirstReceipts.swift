import Environment

/// The first receipts of messages, by the time of their publish.
struct FirstReceipts: Sendable {
  private var publishes: [Int64] = []
  private var receipts: [Int64] = []

  /// Takes messages in publish order, and keeps those that no later one overtook.
  mutating func append(_ publishedAt: Int64, receivedAt: Int64) {
    while let last = receipts.last, last >= receivedAt {
      publishes.removeLast()
      receipts.removeLast()
    }
    publishes.append(publishedAt)
    receipts.append(receivedAt)
  }

  /// The first receipt of any message that was published after an instant.
  func first(publishedAfter instant: Int64) -> Int64? {
    let next = publishes.firstPlace { $0 <= instant }
    return next < receipts.count ? receipts[next] : nil
  }
}
