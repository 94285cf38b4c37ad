import CanonicalJSON
import Program

/// Decides whether a command starts a night or resumes one. It only reads the store.
package struct NightChoice: Sendable {
  /// Which night the command line asks for.
  package enum Request: Hashable, Sendable {
    /// The newest night if it is recent and unfinished, otherwise a new one.
    case automatic
    case new
    case named(NightID)
  }

  package let id: NightID
  /// The night as the store has it; nil for a new one.
  package let resumed: Night?
  /// The other nights whose process was killed, oldest first, provided that the store is locked.
  package let abandoned: [NightID]
  let shard: Shard?
  let now: Int
  private let planner: NightPlanner
  private let started: Int

  /// `store` is nil if it does not exist yet. `now` is in Unix seconds.
  package init(
    _ request: Request, shard: Shard?, planner: NightPlanner, store: NightStore?, now: Int
  ) throws {
    let nights = try store?.nightIDs() ?? []
    var newest: Night?
    if let store, let last = nights.last {
      // Only a night that might be resumed has to be readable.
      let mayResume = request == .automatic && store.readableStatus(of: last)?.phase != .ended
      newest = try mayResume ? store.night(last) : store.salvage(last).night
    }
    let id: NightID
    if case .named(let name) = request {
      id = name
    } else if request == .automatic, let newest, newest.status.phase != .ended,
      newest.isRecent(at: now), newest.mismatch(digest: planner.digest, shard: shard) == nil
    {
      id = newest.plan.id
    } else if let store, shard == nil {
      id = try store.newNightID(at: now)
    } else {
      // Shards have to agree without knowing each other's stores.
      guard let day = NightID(CalendarDay.text(unixSeconds: now)) else {
        preconditionFailure("a date is a plain name")
      }
      id = day
    }
    let resumed: Night? = try nights.contains(id) ? store?.night(id) : nil
    if let problem = resumed?.mismatch(digest: planner.digest, shard: shard) {
      throw CommandFailure.usage("cannot resume night \(id): \(problem)")
    }
    self.id = id
    self.resumed = resumed
    self.shard = shard
    self.now = now
    self.planner = planner
    abandoned = nights.filter { $0 != id && store?.readableStatus(of: $0)?.phase == .running }
    // A new night has to sort last, also within the same second or after the clock was set back.
    started = max(now, (newest?.plan.started ?? 0) + 1)
  }

  /// The plan to store, given the store's nights. A resumed night keeps its runs and takes the
  /// file's other settings.
  func plan(after history: FindingTracker) -> NightPlan {
    var current = planner.plan(id: id, started: started, open: history.open)
    current.cells = history.acceptances.resolve(current.cells)
    current.accepted = history.acceptances.resolve(current.accepted, among: history.open)
    guard var plan = resumed?.plan else { return current }
    plan.accepted = current.accepted
    plan.budget = current.budget
    plan.retention = current.retention
    return plan
  }

  /// The runs that the command would make. It bypasses the index, because opening that may write.
  package func remainingPlan(in store: NightStore?) throws -> NightPlan {
    var tracker = FindingTracker()
    for id in try store?.nightIDs() ?? [] {
      if let night = store?.salvage(id).night { _ = tracker.add(night) }
    }
    var remaining = plan(after: tracker)
    let finished = Set((resumed?.records ?? []).filter { $0.state == .finished }.map(\.run.key))
    remaining.runs.removeAll { finished.contains($0.key) }
    return remaining
  }

  /// One line, such as `Resuming night 2026-03-01 (3 finished).`
  package var announcement: String {
    let name = "night \(id)" + (shard.map { ", shard \($0)" } ?? "")
    guard let resumed else { return "New \(name)." }
    let count = resumed.records.count(where: { $0.state == .finished })
    return "Resuming \(name) (\(count) finished)."
  }
}

extension Night {
  /// Whether a command at this time is a retry, rather than the next scheduled night.
  fileprivate func isRecent(at now: Int) -> Bool {
    now - plan.started < 12 * 3_600 || now - status.updated < 3_600
  }

  /// Why a command with this matrix and shard cannot continue the night; nil if it can.
  fileprivate func mismatch(digest: String, shard: Shard?) -> String? {
    guard plan.digest == digest else {
      return "it was planned with other cells or seeds; choose another ID with --night"
    }
    // A process that was killed before it stored a status has not claimed a shard.
    if status.shard == shard || (status == NightStatus() && records.isEmpty) { return nil }
    guard let stored = status.shard else {
      return "this store holds the whole night; omit --shard, or choose another --store or --night"
    }
    return "this store holds its shard \(stored); pass --shard \(stored), or choose another --store"
  }
}

extension NightStore {
  /// Reads only status.json; nil if that is missing or unreadable.
  func readableStatus(of night: NightID) -> NightStatus? {
    try? StoreFile.status.read(statusFile(of: night)) { try NightStatus($0) }
  }
}
