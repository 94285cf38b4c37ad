import Planning
import Execution
import Program
import CanonicalJSON
import Environment
import Glibc
import Hosts
import Scenarios
import Store

/// The directory of one search: its summary, the scenarios of its findings, and while it runs a
/// lock and a list of the run directories in use.
struct SearchDirectory: Sendable {
  private static let markersName = "active"
  private static let lockName = "explore.lock"

  let path: String
  private let lock: FileLock?

  var markers: String? { lock == nil ? nil : "\(path)/\(Self.markersName)" }

  /// Also heals the runs of earlier searches that were killed.
  static func create(
    for settings: SearchSettings, warn: @Sendable (String) -> Void
  ) async throws -> SearchDirectory {
    if let path = settings.summaryDirectory {
      try RunDirectory.makeDirectories(path)
      return SearchDirectory(path: path, lock: nil)
    }
    let base = settings.runsDirectory + "/explore"
    for name in Paths.readableEntries(of: base) ?? [] {
      await heal("\(base)/\(name)", runsDirectory: settings.runsDirectory, warn: warn)
    }
    let path = try RunDirectory.create(
      under: base, name: settings.system.broker.rawValue, seed: settings.seed,
      unixSeconds: Int(WallClock.unixNanoseconds() / 1_000_000_000)
    ).path
    // Others try the lock only once the markers exist.
    let lock = try FileLock.acquire("\(path)/\(lockName)")
    try Paths.makeDirectory("\(path)/\(markersName)")
    return SearchDirectory(path: path, lock: lock)
  }

  private static func heal(
    _ path: String, runsDirectory: String, warn: @Sendable (String) -> Void
  ) async {
    guard Paths.isDirectory("\(path)/\(markersName)"),
      let lock = try? FileLock.acquire("\(path)/\(lockName)")
    else { return }
    warn("the search in \(path) did not finish; cleaning up after it")
    let killed = SearchDirectory(path: path, lock: lock)
    let runs = ScratchRuns(markers: killed.markers)
    for left in await runs.healMarked(in: Paths.absolute(runsDirectory)) {
      warn("not cleaned up: \(left); run stoat heal")
    }
    killed.removeMarkers()
  }

  /// Returns the path of the scenario file.
  func write(_ draft: ScenarioDraft, ofFinding index: Int) throws -> String {
    let file = "\(path)/finding-\(index + 1).yaml"
    try SmallFile.replace(file, with: Array(draft.yaml.utf8))
    return file
  }

  func write(_ summary: ExplorationSummary) throws {
    try SmallFile.replace(path + "/explore.json", with: summary.json.bytes(pretty: true))
    try SmallFile.replace(path + "/explore.md", with: Array(summary.markdown.utf8))
  }

  func finish(with summary: ExplorationSummary) throws {
    removeMarkers()
    try write(summary)
  }

  /// The markers stay if something could not be healed.
  private func removeMarkers() {
    if let markers, rmdir(markers) == 0 { unlink("\(path)/\(Self.lockName)") }
  }
}
