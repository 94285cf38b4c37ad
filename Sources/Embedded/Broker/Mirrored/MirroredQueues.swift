import Environment
import Mirroring

/// This node's part in a queue that is or has been mirrored.
///
/// A master is an ordinary `PlainHome` whose changes are recorded in `group`.
struct MirroredQueue: Sendable {
  let id: UInt32
  var group: MirrorGroup
  /// The route that this node's links use; nil until a master is known.
  var route: MirrorRoute?
  var stale: [StaleDestination] = []
  /// Since when mirrors have been reachable, but no master.
  var masterlessSince: Instant?
  /// The orders that wait for the end of a synchronisation.
  var deferred: [QueueOrder] = []
  /// The declarations and deletions that wait for the end of a promotion.
  var waitingCounts: [(purpose: CountQuestion.Purpose, question: Question)] = []
  var isDirty = false
  /// What `takeChanges` saw last.
  fileprivate var seenStatus: MirrorStatus?
  fileprivate var seenRoute: MirrorRoute?

  init(id: UInt32, group: MirrorGroup) {
    self.id = id
    self.group = group
    route = group.route
  }
}

/// The mirrored queues that a node knows, sorted by id.
struct MirroredQueues: RandomAccessCollection, Sendable {
  private var all: [MirroredQueue] = []
  private var dirty: [UInt32] = []
  private var seenCounts = (mirrored: -1, declared: 0, existing: 0)
  var recordsNotices = false
  var notices: [(queue: UInt32, kind: MirrorNotice.Kind)] = []

  var startIndex: Int { 0 }
  var endIndex: Int { all.count }

  #if DEBUG
    /// Swift 6.3 miscompiles `_read` unless it is inlined, which a debug build does not do.
    subscript(place: Int) -> MirroredQueue {
      get { all[place] }
      _modify { yield &all[place] }
    }
  #else
    /// Yields the queue in place: a getter and setter would copy its messages on every change.
    subscript(place: Int) -> MirroredQueue {
      @_transparent _read { yield all[place] }
      _modify { yield &all[place] }
    }
  #endif

  /// The bytes that count towards the memory limit, besides those of masters.
  var footprint: Int { all.reduce(0) { $0 + $1.group.bytes } }

  func place(of id: UInt32) -> Int? {
    let place = all.firstPlace { $0.id < id }
    return place < all.count && all[place].id == id ? place : nil
  }

  /// Nil for a queue that has never had a master.
  func route(of id: UInt32) -> MirrorRoute? { place(of: id).flatMap { all[$0].route } }

  /// Whether a status, a route or the set of queues has changed since the last call.
  mutating func takeChanges(declared: Int, existing: Int) -> Bool {
    var hasChanged = seenCounts != (all.count, declared, existing)
    seenCounts = (all.count, declared, existing)
    for place in all.indices
    where all[place].seenStatus != all[place].group.status
      || all[place].seenRoute != all[place].route
    {
      all[place].seenStatus = all[place].group.status
      all[place].seenRoute = all[place].route
      hasChanged = true
    }
    return hasChanged
  }

  /// Adds a queue and returns its place.
  mutating func add(_ queue: MirroredQueue) -> Int {
    precondition(place(of: queue.id) == nil, "queue \(queue.id) is mirrored twice")
    let position = all.firstPlace { $0.id < queue.id }
    all.insert(queue, at: position)
    return position
  }

  mutating func remove(at place: Int) { all.remove(at: place) }

  /// Schedules a flush of the queue at `place`.
  mutating func markDirty(_ place: Int) {
    guard !all[place].isDirty else { return }
    all[place].isDirty = true
    dirty.append(all[place].id)
  }

  mutating func popDirty() -> UInt32? { dirty.popLast() }
}
