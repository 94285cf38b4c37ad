import Environment
import Record

/// Where among a consumer's deliveries its queue can have released them.
///
/// A release is one instant, and requeues everything that the channel holds. Point `p` is after the
/// first `p` deliveries have taken effect, and before the next. So it follows the acks of those
/// among them that were never requeued, and precedes the arrival of the next.
struct ReleasePoints {
  private let deliveries: [Int32]
  /// By point, ascending: the earliest instant of a release there.
  private var earliest: [Int64] = [.min]
  /// By point, ascending: the latest.
  private var latest: [Int64] = []
  /// By delivery, ascending: the latest start so far, and the latest publish.
  private let starts: [Int64]
  private let publishes: [Int64]
  /// The points whose earliest instant is not after their latest.
  private var possible: [Int32] = []
  /// The acks that must have taken effect, in the order in which they were sent, each with the
  /// first delivery that it or a later one settled.
  private var acks: [(position: HistoryRecord.Position, first: Int32)] = []

  init(of consumer: Consumer, in queue: RecordedQueue, starts: [Int64]) {
    deliveries = consumer.deliveries
    // Nothing is in flight to a consumer before it subscribes.
    if consumer.isPushed, let first = consumer.requests.first { earliest = [first.invokedAt] }
    self.starts = runningMaxima(deliveries.map { starts[Int($0)] })
    publishes = runningMaxima(deliveries.map { queue.message(of: $0).invokedAt })
    for (place, number) in zip((0 as Int32)..., deliveries) {
      let hold = queue[delivery: number]
      var bound = max(earliest[Int(place)], starts[Int(number)])
      if queue.isAckedForGood(number) {
        bound = max(bound, hold.endedAt)
        acks.append((hold.endPosition, place))
      }
      latest.append(hold.receivedAt)
      earliest.append(bound)
    }
    latest.append(.max)
    possible = (0...Int32(deliveries.count)).filter { earliest[Int($0)] <= latest[Int($0)] }
    acks.sort { $0.position < $1.position }
    for place in acks.indices.dropFirst().reversed() {
      acks[place - 1].first = min(acks[place - 1].first, acks[place].first)
    }
  }

  /// The point after all deliveries, at which a session closes.
  var end: Int { deliveries.count }

  /// The point just before a delivery.
  func point(before delivery: Int32) -> Int { deliveries.firstPlace { $0 < delivery } }

  func instant(at point: Int) -> Int64 { earliest[point] }

  /// The last point up to which all deliveries can have taken effect by an instant.
  func last(startingBy instant: Int64) -> Int { starts.firstPlace { $0 <= instant } }

  /// The last point up to which all deliveries were of messages published by an instant.
  func last(publishedBy instant: Int64) -> Int { publishes.firstPlace { $0 <= instant } }

  /// The last point at which a settlement can have been without effect, if the later ones of its
  /// channel follow it.
  func last(beforeEffectOf hold: Hold) -> Int {
    let next = acks.firstPlace { $0.position < hold.endPosition }
    return next < acks.count ? Int(acks[next].first) : end
  }

  /// The first and last possible point within a range that a release in a period can have.
  func range(_ lower: Int, _ upper: Int, from: Int64, to: Int64) -> ClosedRange<Int>? {
    let lower = max(lower, latest.firstPlace { $0 < from })
    let upper = min(upper, earliest.firstPlace { $0 <= to } - 1)
    let (first, last) = (
      possible.firstPlace { $0 < lower }, possible.firstPlace { $0 <= upper } - 1
    )
    return from <= to && first <= last ? Int(possible[first])...Int(possible[last]) : nil
  }
}

/// Finds the deliveries of one consumer that need more releases than its failures allow.
enum ReleaseCount {
  /// A delivery that must be released at one of some points, by one of some releases.
  struct Need {
    var points: ClosedRange<Int>
    var releases: [Int]
  }

  /// The indexes of needs that are left over, if each release serves as many as it can. `counts`
  /// says how often each can happen.
  static func unmet(_ needs: [Need], counts: [Int]) -> Set<Int> {
    var unmet: Set<Int> = []
    let order = needs.indices.sorted { needs[$0].points.upperBound < needs[$1].points.upperBound }
    for releases in needs.map(\.releases).uniqued() {
      // The fewest points for all that can use no other release: each as late as possible.
      var groups: [(point: Int, needs: [Int])] = []
      for need in order where needs[need].releases.allSatisfy(releases.contains) {
        if groups.last.map({ $0.point < needs[need].points.lowerBound }) ?? true {
          groups.append((needs[need].points.upperBound, []))
        }
        groups[groups.count - 1].needs.append(need)
      }
      let allowed = releases.reduce(0) { min(.unlimited, $0 + counts[$1]) }
      unmet.formUnion(
        groups.map(\.needs).sorted { $0.count > $1.count }.dropFirst(allowed).joined())
    }
    return unmet
  }
}
