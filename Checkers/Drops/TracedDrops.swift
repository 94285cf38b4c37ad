import Environment
import Harness
import Operations
import Record

/// What the traces of quorum queues show of missing messages that an exemption could explain.
///
/// They are evidence for a drop if a command of the right kind removed the message. They refute
/// every exemption if the queue never enqueued it.
struct TracedDrops {
  private enum Removal {
    case consumed
    /// By a limit or an expiry, at this time.
    case dropped(at: Instant?)
    case purged
    /// It stayed until the queue's log ended.
    case kept
    case neverEnqueued
  }

  private var removals: [MessageID: Removal] = [:]

  /// The traces are read only if there are passages.
  init(_ passages: [Passage], in record: HistoryRecord) {
    guard record.criteria.rules.tracesExplainDrops, !passages.isEmpty,
      let locator = record.criteria.traces.map(LossLocator.init)
    else { return }
    // The traces of one queue say nothing about what a dead-letter queue behind it has done.
    for own in passages.filter({ $0.lastHop ?? 0 == 0 }).grouped(by: { $0.path[0] }) {
      let queue = record.header.queues[own[0].path[0]]
      guard Guarantee.stateMachineSafety.applies(to: queue) else { continue }
      let messages = own.map(\.published.message)
      let isComplete = locator.hasEveryEntry(of: queue.name)
      for (message, found) in zip(messages, locator.locateWithTimes(messages, in: queue.name)) {
        switch found?.location {
        case .removed(_, _, let command)? where command.hasPrefix("{purge}"):
          removals[message] = .purged
        case .enqueued? where isComplete: removals[message] = .kept
        case .removed?:
          let time = found?.unixMilliseconds.map {
            Instant(unixMilliseconds: $0, origin: record.header.originUnixNanoseconds)
          }
          removals[message] = found?.isConsumed == true ? .consumed : .dropped(at: time)
        case .neverApplied? where isComplete, .ignored? where isComplete:
          removals[message] = .neverEnqueued
        default: break
        }
      }
    }
  }

  func refutesExemptions(of message: MessageID) -> Bool {
    if case .neverEnqueued? = removals[message] { true } else { false }
  }

  /// `hasDeadLetterQueue` says that a drop does not end the message's way.
  func proves(_ exemption: Exemption, of message: MessageID, hasDeadLetterQueue: Bool) -> Bool {
    switch removals[message] {
    case .consumed?: exemption == .automaticAcks
    case .dropped?: exemption.fate == .droppedByPolicy && !hasDeadLetterQueue
    case .purged?: exemption == .purged
    case .kept?: exemption == .deletedQueue
    case .neverEnqueued?, nil: false
    }
  }

  func dropTime(of message: MessageID) -> Instant? {
    if case .dropped(let time)? = removals[message] { time } else { nil }
  }
}
