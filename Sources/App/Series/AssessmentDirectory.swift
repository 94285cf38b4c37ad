import Configurations
import Evidence
import Execution
import Healing
import Program
import RunFiles
import CanonicalJSON
import Environment
import Glibc
import Hosts
import Judging
import Store

/// The directory of an assessment, locked while this value lives. Until the assessment has ended,
/// its file `.progress.json` lets another process resume it. One that ends for lack of budget keeps
/// that file as `.continue.json`.
struct AssessmentDirectory: Sendable {
  struct Progress: Hashable, Sendable, JSONRecord {
    /// Covers the program, the broker's version, the specs and the expectations.
    var digest: String
    /// The part of the budget that the finished runs have used.
    var elapsed = Duration.zero

    static let codec = JSONCodec<Self>.object(StoredFormat("stoat-assessment-progress")) { field in
      try Progress(
        digest: field("digest", \.digest, .string),
        elapsed: field("elapsed_ns", \.elapsed, .duration))
    }
  }

  private static let (progressName, lockName) = ("/" + AssessmentFiles.progressName, "/.lock")

  private static let continuationName = "/.continue.json"

  let path: String
  /// As this process found it.
  let progress: Progress
  private let lock: FileLock?

  init(under base: String, seed: UInt64, digest: String) throws {
    let now = Int(WallClock.unixNanoseconds() / 1_000_000_000)
    path = try RunDirectory.create(under: base, name: "assessment", seed: seed, unixSeconds: now)
      .path
    progress = Progress(digest: digest)
    // On a file system without locks, the assessment runs but cannot be resumed.
    lock = try? FileLock.acquire(path + Self.lockName)
    try save(elapsed: .zero)
  }

  /// The newest unfinished assessment with this digest that no process is working on.
  init?(resuming digest: String, under base: String) throws {
    for name in (Paths.readableEntries(of: base) ?? []).sorted(by: >) {
      let path = "\(base)/\(name)"
      let file = Paths.isFile(path + Self.progressName) ? Self.progressName : Self.continuationName
      guard let stored = try? JSONValue(parsing: SmallFile.read(path + file)),
        let progress = try? Progress(JSONReader(stored, path: "$")), progress.digest == digest,
        let lock = try FileLock.acquire(path + Self.lockName)
      else { continue }
      (self.path, self.progress, self.lock) = (path, progress, lock)
      try save(elapsed: progress.elapsed)
      // The manifest lists files that are about to change.
      for name in [RunManifest.name, RunManifest.signatureName] { unlink("\(path)/\(name)") }
      unlink(path + Self.continuationName)
      return
    }
    return nil
  }

  func save(elapsed: Duration) throws {
    let now = Progress(digest: progress.digest, elapsed: elapsed)
    try SmallFile.replace(path + Self.progressName, with: now.json.bytes(pretty: true))
  }

  /// Returns the proposal as not tried.
  func write(_ proposal: MigrationProposal) throws -> ProposalTrial {
    try SmallFile.replace("\(path)/\(ProposalTrial.fileName)", with: proposal.export)
    return ProposalTrial(proposal)
  }

  func markEnded(canContinue: Bool) {
    if canContinue { rename(path + Self.progressName, path + Self.continuationName) }
    for name in [Self.progressName, Self.lockName] { unlink(path + name) }
  }

  /// Heals what the earlier process left behind; unfinished runs keep their logs. Returns the
  /// finished runs, and what could not be undone.
  func recover() async throws -> (results: [CompareResult], left: [String]) {
    var (results, left) = ([CompareResult](), [String]())
    for name in (Paths.readableEntries(of: path) ?? []).sorted() where name != LatestLink.name {
      let run = RunDirectory(existing: Paths.absolute("\(path)/\(name)"))
      if name.hasSuffix(SeriesRecord.suffix) {
        unlink(run.path)
      } else if Paths.isFile(run.results) {
        let result = try StoredResults.requirePlans(of: StoredResults.read(in: run), in: run)
        // The reports and the manifest are written after results.json.
        if try RunManifest(in: run) == nil, let error = ResultFiles.write(result) {
          throw CommandFailure(ExitStatus.failure, "cannot complete the run \(name): \(error)")
        }
        results.append(result)
      } else if Paths.isFile(run.undo) {
        left += await AbandonedRun.heal(run.path)
      }
    }
    return (results, left)
  }
}
