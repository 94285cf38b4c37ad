import Program
import CanonicalJSON
import Environment
import Glibc
import Harness
import Hosts
import Store

/// What is going on in a served directory: the content of progress.json.
struct SiteProgress: Equatable, Sendable {
  /// For how many seconds a write shows that its process is alive, where no lock can show it.
  private static let recentSeconds = 60

  var isRunning = false
  var night: NightID?
  /// The runs that will not be attempted again, without the canary.
  var finished = 0
  var planned = 0
  var failing = 0
  var remaining: Duration?
  /// The labels of the runs in progress.
  var active: [String] = []
  /// Changes when the index page does.
  var revision = ""

  /// The night that is running, in the store or in its shards; otherwise the newest one.
  init(of store: NightStore) throws {
    revision = String(Self.modified(store.path + "/index.html"))
    let ids = try store.nightIDs()
    if store.isLocked {
      // `--night` may have resumed an older one.
      night = ids.reversed().max {
        Self.modified(store.statusFile(of: $0)) < Self.modified(store.statusFile(of: $1))
      }
      isRunning = true
      if let night { try add(store.night(night), isActive: true) }
    } else if let running = Self.runningShards(of: store) {
      night = running.night
      isRunning = true
      for shard in running.stores {
        try add(shard.night(running.night), isActive: Self.isActive(shard, running.night))
      }
    } else if let newest = ids.last {
      night = newest
      try add(store.night(newest), isActive: false)
    }
  }

  /// The runs that have results, and those that are being recorded. Abandoned ones do not count.
  init(ofRunsIn directory: String) throws {
    var listing = ""
    for run in try ListedRun.all(in: directory) {
      guard let path = run.path else { continue }
      listing += "\(path) \(run.headline)\n"
      if let verdict = run.verdict {
        finished += 1
        if verdict == .invalid { failing += 1 }
      } else if Self.isActive(RunDirectory(existing: "\(directory)/\(path)")) {
        active.append(run.title)
      }
    }
    isRunning = !active.isEmpty
    planned = finished + active.count
    revision = String(FNV1a.hash64(listing.utf8), radix: 16)
  }

  var json: JSONValue {
    let seconds: Int? = remaining.map { Int($0.components.seconds) }
    return [
      "running": .bool(isRunning), "night": JSONValue.optionalText(night?.description),
      "finished": JSONValue.count(finished), "planned": JSONValue.count(planned),
      "failing": JSONValue.count(failing), "remaining_s": JSONValue.count(seconds),
      "active": .texts(active), "revision": .string(revision),
    ]
  }

  private mutating func add(_ stored: Night, isActive: Bool) {
    var tracker = FindingTracker()
    for tally in tracker.add(stored).cells {
      finished += tally.finished + tally.errors
      planned += tally.planned
      failing += tally.failing
    }
    guard isActive, stored.status.phase == .running else { return }
    if let left = stored.status.remaining { remaining = max(remaining ?? .zero, left) }
    for record in stored.records where record.state == .started {
      let cell = stored.plan.cells.first { $0.id == record.run.cell }
      active.append("\(cell?.label ?? record.run.cell.description), seed \(record.run.seed)")
    }
  }

  /// All shard stores of a night of which at least one is active.
  private static func runningShards(
    of store: NightStore
  ) -> (night: NightID, stores: [NightStore])? {
    let names = Paths.readableEntries(of: store.path + "/shards") ?? []
    for name in names.reversed() {
      guard let id = NightID(name) else { continue }
      let directory = store.shardsDirectory(of: id)
      let shards = (Paths.readableEntries(of: directory) ?? [])
        .compactMap { try? NightStore(existing: "\(directory)/\($0)") }
        .filter { $0.has(id) }
      if shards.contains(where: { isActive($0, id) }) { return (night: id, stores: shards) }
    }
    return nil
  }

  /// A shared file system may not show the lock of a shard on another machine.
  private static func isActive(_ shard: NightStore, _ night: NightID) -> Bool {
    if shard.isLocked { return true }
    guard isRecent(shard.statusFile(of: night)), let status = shard.readableStatus(of: night)
    else { return false }
    return status.phase == .running && status.updated > 0
  }

  /// A run on a shared cluster has no undo journal.
  private static func isActive(_ run: RunDirectory) -> Bool {
    var status = stat()
    // A run locks its journal before the first line. A probe before that could take the lock away.
    if stat(run.undo, &status) == 0, status.st_size > 0 { return JournalFile.isHeld(run.undo) }
    let control = RunDirectory(existing: run.path + "/control")
    return [run.plan, run.history, control.history].contains { isRecent($0) }
  }

  private static func isRecent(_ path: String) -> Bool {
    let age = Int(WallClock.unixNanoseconds()) - modified(path)
    return age / 1_000_000_000 < recentSeconds
  }

  /// Unix nanoseconds; 0 if there is no such file.
  private static func modified(_ path: String) -> Int {
    var status = stat()
    guard stat(path, &status) == 0 else { return 0 }
    let seconds = min(max(0, status.st_mtim.tv_sec), 9_000_000_000)
    return seconds * 1_000_000_000 + status.st_mtim.tv_nsec
  }
}
