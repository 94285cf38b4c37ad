/// Finds the adds of a set history that only a final read could have checked, where that read
/// failed or is missing.
struct FinalReads {
  /// Whether the last read, or one that began after the last add, did not succeed.
  private let hasFailure: Bool

  /// Nil if the history ends with successful reads, as most do.
  init?(_ history: GeneralHistory) {
    let read = history.functions.firstIndex { $0.name == RecordedFunction.read.rawValue }
    let final = history.calls.reversed().prefix { Int($0.function) == read }
    let last = history.calls.last { Int($0.function) == read }
    hasFailure = last?.outcome.isReturned == false || final.contains { !$0.outcome.isReturned }
    if !hasFailure, !final.isEmpty { return nil }
  }

  /// The acknowledged adds that no read contains or follows. Without a failed final read, they
  /// count only if they are most of the adds: a workload may end with a few.
  func unreadAdds(of key: KeyHistory<NumberSet.Operation>) -> Int {
    var lastRead = Int64.min
    var lastValues: [Int64] = []
    var adds: [(value: Int64, acknowledged: Int64)] = []
    for call in key.operations {
      guard let end = call.to else { continue }
      switch call.operation {
      case .add(let value): adds.append((value, end))
      case .read(let values) where call.from > lastRead:
        lastRead = call.from
        lastValues = values
      default: break
      }
    }
    let seen = Set(lastValues)
    let unread = adds.count { $0.acknowledged > lastRead && !seen.contains($0.value) }
    return hasFailure || unread * 2 > adds.count ? unread : 0
  }
}
