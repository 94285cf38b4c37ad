import Execution
import Program
import Series
import Environment
import Glibc
import Harness
import Judging
import Locks
import Operations
import Report
import Store

/// A run in an ordinary runs directory.
struct ListedRun: Sendable {
  /// Identifies a version of a results.json.
  private struct Stamp: Hashable, Sendable {
    var path: String
    var size: Int
    var seconds: Int
    var nanoseconds: Int
  }

  /// How far below the directory runs are looked for.
  private static let depth = 3
  /// The runs of the previous listing. A live page is reloaded often, and parsing dominates.
  private static let cache = Lock<[Stamp: ListedRun]>([:])

  /// Relative to the listed directory; nil if the run has no directory.
  var path: String?
  var title: String
  /// Nil if the run has no readable results.
  var verdict: Verdict?
  var headline: String
  /// Unix seconds.
  var started: Int
  var types: [QueueKind] = []
  /// The name of a shared cluster's directory, which is beside the run's.
  var cluster: String?

  /// The runs in and below `base`, newest first. Symbolic links are not followed.
  static func all(in base: String) throws -> [ListedRun] {
    guard Paths.readableEntries(of: base) != nil else {
      throw StoreError.system(action: "read", path: base, code: errno)
    }
    let known = cache.withLock { $0 }
    var current: [Stamp: ListedRun] = [:]
    var runs: [ListedRun] = []
    var pending: [(path: String, depth: Int)] = [(".", 0)]
    while let next = pending.popLast() {
      let directory = RunDirectory(existing: base + "/" + next.path)
      if let stamp = Self.stamp(of: directory.results) {
        var run = known[stamp] ?? finished(next.path, directory.readableResults, stamp: stamp)
        current[stamp] = run
        run.path = next.path
        runs.append(run)
      } else if let stamp = Self.stamp(of: directory.plan) {
        let reason = "No results: the run was stopped or is still running."
        runs.append(withoutResults(next.path, stamp: stamp, reason: reason))
      } else if next.depth < depth {
        for name in Paths.readableEntries(of: directory.path) ?? [] {
          let path = next.depth == 0 ? name : next.path + "/" + name
          if name.hasSuffix(SeriesRecord.suffix) {
            runs += notStarted(inSeries: base + "/" + path)
          } else if DirectoryEntry(base + "/" + path) == .directory {
            pending.append((path, next.depth + 1))
          }
        }
      }
    }
    let listed = current
    cache.withLock { $0 = listed }
    return runs.sorted { ($0.started, $0.path ?? "") > ($1.started, $1.path ?? "") }
  }

  private static func finished(_ path: String, _ result: CompareResult?, stamp: Stamp) -> ListedRun
  {
    guard let result = result?.discountingForeignFindings() else {
      let reason = "results.json cannot be read; run stoat verify on the directory for details."
      return withoutResults(path, stamp: stamp, reason: reason)
    }
    let identity = result.run.identity
    return ListedRun(
      path: path,
      title: "\(result.run.schedule.name), \(identity.systemText), seed \(identity.seed)",
      verdict: result.verdict, headline: RunSummary(result).headline,
      started: Int(identity.startedAtUnixNanoseconds / 1_000_000_000), types: result.run.kinds,
      cluster: result.clusterDirectory?.lastPathName)
  }

  private static func withoutResults(_ path: String, stamp: Stamp, reason: String) -> ListedRun {
    ListedRun(path: path, title: path.lastPathName, headline: reason, started: stamp.seconds)
  }

  /// The runs of a series that have no directory.
  private static func notStarted(inSeries file: String) -> [ListedRun] {
    guard let stamp = Self.stamp(of: file) else { return [] }
    let runs: [UnfinishedRun] = (try? SeriesRecord.unfinishedRuns(inFile: file)) ?? []
    return runs.filter { $0.directory == nil }.map { run -> ListedRun in
      ListedRun(
        title: "\(run.schedule), seed \(run.seed)",
        headline: Readable.sentence(run.state.rawValue) + ": " + run.reason, started: stamp.seconds)
    }
  }

  private static func stamp(of path: String) -> Stamp? {
    var file = stat()
    guard lstat(path, &file) == 0, file.st_mode & S_IFMT == S_IFREG else { return nil }
    return Stamp(
      path: path, size: Int(file.st_size), seconds: Int(file.st_mtim.tv_sec),
      nanoseconds: Int(file.st_mtim.tv_nsec))
  }
}
