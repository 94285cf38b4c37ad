import Planning
import Program
package import CanonicalJSON
import Environment
package import Judging
import Store

/// The runs that a series planned, and how far each got. The file lies beside the run directories
/// while the series is incomplete, so that later reports can list what is missing.
package struct SeriesRecord: Hashable, Sendable, JSONRecord {
  /// Appended to the path of the series' first run directory.
  package static let suffix = ".series.json"

  enum State: String, CaseIterable, Sendable {
    case notStarted = "not-started"
    case started, failed, finished
  }

  struct Entry: Hashable, Sendable {
    var schedule: String
    var seed: UInt64
    var state = State.notStarted
    /// Why it failed or was not started; empty if that is not known.
    var reason = ""
    /// The name of its directory, beside the file.
    var directory: String?
  }

  var entries: [Entry]

  var isComplete: Bool { entries.allSatisfy { $0.state == .finished } }

  package static let codec = JSONCodec<Self>.object(StoredFormat("stoat-series")) { field in
    try SeriesRecord(entries: field("runs", \.entries, .list(entry)))
  }

  private static let entry = JSONCodec<Entry>.object { field in
    try Entry(
      schedule: field("schedule", \.schedule, .string), seed: field("seed", \.seed, .hex),
      state: field("state", \.state, .choice), reason: field("reason", \.reason, .string),
      directory: field("directory", \.directory, .optional(.string)))
  }

  /// The runs without results of the series whose file is at `path`.
  package static func unfinishedRuns(inFile path: String) throws -> [UnfinishedRun] {
    let text = String(decoding: try SmallFile.read(path), as: UTF8.self)
    do throws(JSONError) {
      let reader = JSONReader(try JSONValue(parsing: text), path: "series")
      return try SeriesRecord(reader).unfinishedRuns(beside: path)
    } catch {
      throw PlanError(description: "\(path): \(error.description)")
    }
  }

  /// Empty once all run directories of the series have been deleted.
  func unfinishedRuns(beside file: String) -> [UnfinishedRun] {
    let folder = file.cut(atLast: "/").map { $0.before + "/" } ?? ""
    let paths = entries.map { entry -> String? in
      guard let name = entry.directory?.lastPathName else { return nil }
      return Paths.isDirectory(folder + name) ? folder + name : nil
    }
    guard paths.contains(where: { $0 != nil }) else { return [] }
    return zip(entries, paths).compactMap { entry, path -> UnfinishedRun? in
      var run = UnfinishedRun(schedule: entry.schedule, seed: entry.seed, interruptedIn: path)
      switch entry.state {
      case .finished: return nil
      case .started:
        if let path, Paths.isFile(RunDirectory(existing: path).results) { return nil }
      case .failed:
        run.state = .failed
        run.reason = entry.reason
      case .notStarted:
        run.state = .notStarted
        run.reason = entry.reason.isEmpty ? "the series has not reached it" : entry.reason
      }
      return run
    }
  }
}
