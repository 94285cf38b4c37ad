import CanonicalJSON
import Environment
package import Judging
import Store

/// The runs that a series planned, and how far each got. The file lies beside the run directories
/// while the series is incomplete, so that later reports can list what is missing.
package struct SeriesRecord: Hashable, Sendable {
  /// Appended to the path of the series' first run directory.
  package static let suffix = ".series.json"
  private static let format = "stoat-series"
  private static let version: Int64 = 1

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

  init(_ entries: [Entry]) {
    self.entries = entries
  }

  var isComplete: Bool { entries.allSatisfy { $0.state == .finished } }

  var json: JSONValue {
    let runs = entries.map { entry -> JSONValue in
      let directory: JSONValue = entry.directory.map { JSONValue.string($0) } ?? JSONValue.null
      return [
        "schedule": .string(entry.schedule), "seed": .hex(entry.seed),
        "state": .string(entry.state.rawValue), "reason": .string(entry.reason),
        "directory": directory,
      ]
    }
    return [
      "format": .string(Self.format), "version": .integer(Self.version), "runs": .array(runs),
    ]
  }

  private init(reading reader: JSONReader) throws(JSONError) {
    let (format, version) = (try reader.member("format"), try reader.member("version"))
    guard format.value == .string(Self.format) else {
      throw format.mismatch(expected: "\"\(Self.format)\"")
    }
    guard version.value == .integer(Self.version) else {
      throw version.mismatch(expected: "\(Self.version), the only version that this program reads")
    }
    entries = try reader.array("runs").map { (run) throws(JSONError) in
      try Entry(
        schedule: run.string("schedule"), seed: run.hex("seed"),
        state: run.choice("state", of: State.self), reason: run.string("reason"),
        directory: run.optional("directory")?.string())
    }
  }

  /// The runs without results of the series whose file is at `path`.
  package static func unfinishedRuns(inFile path: String) throws -> [UnfinishedRun] {
    let text = String(decoding: try SmallFile.read(path), as: UTF8.self)
    do throws(JSONError) {
      let reader = JSONReader(try JSONValue(parsing: text), path: "series")
      return try SeriesRecord(reading: reader).unfinishedRuns(beside: path)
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
