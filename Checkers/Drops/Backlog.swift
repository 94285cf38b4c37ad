/// Upper bounds on the length of a drop-head queue; instants in nanoseconds.
///
/// A queue drops its head only while `capacity` other messages are behind it. Those may be dropped
/// in turn, but the last drop leaves `capacity` survivors in the queue at once. Both conditions are
/// necessary; the second does not let lost messages excuse each other.
struct Backlog: Sendable {
  /// An interval in which some messages were possibly in the queue.
  struct Stay: Sendable {
    var from: Int64
    var until: Int64
    var count = 1
  }

  private let capacity: Int
  /// The last instant at which `capacity` survivors can have been in the queue.
  private let lastFull: Int64?
  private let arrivalStarts: [Int64]
  private let arrivalEnds: [Int64]

  /// `survivors` are the stays of messages that the length limit did not drop, and `arrivals` the
  /// intervals in which each message can have joined the back of the queue.
  init(capacity: Int, survivors: [Stay], arrivals: [Stay]) {
    self.capacity = capacity
    arrivalStarts = arrivals.map(\.from).sorted()
    arrivalEnds = arrivals.map(\.until).sorted()
    lastFull = capacity > 0 ? Self.lastInstant(with: capacity, of: survivors) : Int64.max
  }

  private static func lastInstant(with capacity: Int, of stays: [Stay]) -> Int64? {
    let starts = stays.sorted { $0.from < $1.from }
    var (next, length) = (0, 0)
    var last: Int64?
    for ending in stays.sorted(by: { $0.until < $1.until }) {
      while next < starts.count, starts[next].from <= ending.until {
        length += starts[next].count
        next += 1
      }
      if length >= capacity { last = ending.until }
      length -= ending.count
    }
    return last
  }

  /// Whether a message can have been dropped between its publish and `leftAt`, if that is known.
  func canDrop(publishedAt: Int64, leftAt: Int64?) -> Bool {
    guard let lastFull, publishedAt <= lastFull else { return false }
    guard let leftAt else { return true }
    // The message itself is among the arrivals.
    return lowerBound(arrivalStarts, leftAt + 1) - lowerBound(arrivalEnds, publishedAt) > capacity
  }
}
