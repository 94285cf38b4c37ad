internal import AMQP
internal import DequeModule
internal import Environment

/// The publishes of one channel that are not settled, and the answers that are due to the client.
///
/// One answer with `multiple` stands for all that are settled in a row at the front; what is
/// settled behind a gap gets an answer of its own. Nothing is answered twice on its own.
///
/// Answered publishes stay as entries until they are more than half, so that one that is never
/// settled does not make its successors cost memory.
struct PublisherConfirms: Sendable {
  private enum State: UInt8, Sendable {
    case open
    case accepted
    case refused
    case told
  }

  private struct Entry: Sendable {
    var number: UInt64
    var state = State.open
  }

  private var entries: Deque<Entry> = []
  private var last: UInt64 = 0
  /// What was settled since the last `drain`, in the order of the broker.
  private var fresh: [ClosedRange<UInt64>] = []

  /// How many publishes the broker has not settled.
  private(set) var openCount = 0

  /// Numbers the next publish.
  mutating func append() -> UInt64 {
    last += 1
    entries.append(Entry(number: last))
    openCount += 1
    return last
  }

  /// Settles what is open of a range, and gives back how much that was.
  mutating func settle(_ range: ClosedRange<UInt64>, isAccepted: Bool) -> Int {
    var place = place(of: range.lowerBound)
    var count = 0
    while place < entries.count, entries[place].number <= range.upperBound {
      if entries[place].state == .open {
        entries[place].state = isAccepted ? .accepted : .refused
        count += 1
      }
      place += 1
    }
    if count > 0 { fresh.append(range) }
    openCount -= count
    return count
  }

  /// Gives the answers to everything that was settled since the last call.
  mutating func drain(_ send: (BasicMethod) -> Void) {
    guard !fresh.isEmpty else { return }
    drainFront(send)
    for range in fresh where !entries.isEmpty {
      var place = place(of: range.lowerBound)
      while place < entries.count, entries[place].number <= range.upperBound {
        let entry = entries[place]
        if entry.state == .accepted || entry.state == .refused {
          send(Self.answer(entry.state, entry.number, multiple: false))
          entries[place].state = .told
        }
        place += 1
      }
    }
    fresh.removeAll(keepingCapacity: true)
    if entries.count > 2 * openCount + 64 { entries.removeAll { $0.state == .told } }
  }

  private mutating func drainFront(_ send: (BasicMethod) -> Void) {
    var run: (state: State, last: UInt64, count: Int)?
    while let entry = entries.first, entry.state != .open {
      if entry.state != .told {
        if let ended = run, ended.state != entry.state {
          send(Self.answer(ended.state, ended.last, multiple: ended.count > 1))
          run = nil
        }
        run = (entry.state, entry.number, (run?.count ?? 0) + 1)
      }
      entries.removeFirst()
    }
    if let run { send(Self.answer(run.state, run.last, multiple: run.count > 1)) }
  }

  /// Where the first entry from a number on lies; mostly there are no gaps.
  private func place(of number: UInt64) -> Int {
    guard let first = entries.first?.number, number > first else { return 0 }
    let guess = number - first
    if guess < entries.count, entries[Int(guess)].number == number { return Int(guess) }
    return entries.firstPlace { $0.number < number }
  }

  private static func answer(_ state: State, _ tag: UInt64, multiple: Bool) -> BasicMethod {
    state == .accepted
      ? .ack(deliveryTag: tag, multiple: multiple)
      : .nack(deliveryTag: tag, multiple: multiple, requeue: false)
  }
}
