import DequeModule
import Environment
import HeapModule

/// What is to be woken when: by time, and at one time in the order in which it was added.
///
/// Most waits last as long as others before them (a latency, a deadline), so that each ends behind
/// the last of its like: a few queues take those, each in order by itself, and a heap the rest.
struct VirtualTimers {
  /// What happens when the time has come.
  enum Wake {
    /// In a box: the size of a continuation is not known here, which would slow every timer.
    indirect case task(CheckedContinuation<Void, any Error>)
    case call(() -> Void)
  }

  private struct Timer: Comparable {
    var at: Instant
    var number: UInt64

    static func < (lhs: Timer, rhs: Timer) -> Bool {
      (lhs.at, lhs.number) < (rhs.at, rhs.number)
    }
  }
  /// Where a wake waits. Its number is the order in which it was added, then its place.
  private struct Slot {
    var number: UInt64
    var wake: Wake?
  }

  private static let placeBits = 24
  private var slots: [Slot] = []
  private var free: [Int] = []
  private var queues = [Deque<Timer>](repeating: [], count: 4)
  private var heap = Heap<Timer>()
  private var added: UInt64 = 0

  /// Makes room for something and returns its number, which is for `take`.
  mutating func reserve() -> UInt64 {
    added += 1
    let place = free.popLast() ?? slots.count
    precondition(place < 1 << Self.placeBits, "too many timers wait at once")
    let number = added << Self.placeBits | UInt64(place)
    let slot = Slot(number: number, wake: nil)
    if place == slots.count { slots.append(slot) } else { slots[place] = slot }
    return number
  }

  /// Says what waits under a number that was reserved and not taken since; without an instant
  /// nothing but `take` ends that.
  mutating func set(_ number: UInt64, _ wake: Wake, at instant: Instant?) {
    slots[Self.place(of: number)].wake = wake
    guard let instant else { return }
    let timer = Timer(at: instant, number: number)
    for index in queues.indices {
      if let last = queues[index].last, last.at > instant { continue }
      queues[index].append(timer)
      return
    }
    heap.insert(timer)
  }

  /// Takes what has this number out; nil if it was woken or taken before.
  mutating func take(_ number: UInt64) -> Wake? {
    let place = Self.place(of: number)
    guard place < slots.count, slots[place].number == number else { return nil }
    slots[place].number = 0
    free.append(place)
    return slots[place].wake.take()
  }

  /// Takes out what is woken next, with its instant; nil if nothing has one.
  mutating func next() -> (at: Instant, wake: Wake)? {
    while true {
      var first = heap.min
      var source: Int?
      for index in queues.indices {
        guard let timer = queues[index].first else { continue }
        if let least = first, least < timer { continue }
        first = timer
        source = index
      }
      guard let timer = first else { return nil }
      if let source { queues[source].removeFirst() } else { heap.removeMin() }
      if let wake = take(timer.number) { return (timer.at, wake) }
    }
  }

  private static func place(of number: UInt64) -> Int { Int(number & (1 << placeBits - 1)) }
}
