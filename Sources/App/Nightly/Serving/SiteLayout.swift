import Environment
import Store

/// The kinds of directory that can be served, each with the list of its files that may be.
///
/// Node configuration, data directories, crash dumps, undo journals and manifests (which have a
/// digest of the cookie) are on no list.
enum SiteLayout: Sendable {
  /// A store of `stoat nightly`.
  case store
  /// A directory of runs.
  case runs

  /// How far below a directory of runs its index looks for them.
  private static let runDepth = 3
  private static let assets = [DashboardPage.style, DashboardPage.script]
  private static let nightFiles = ["index.html", "summary.md", "summary.json", "junit.xml"]
  private static let runFiles = [
    "report.html", "report.md", "results.json", "junit.xml", "plan.json", "spec.json",
    "environment.json", "faults.jsonl",
  ]

  /// Whether the file with this relative path may be served.
  func allows(_ names: [String]) -> Bool {
    guard let first = names.first, !names.contains(where: { $0.hasBytePrefix(".") }) else {
      return false
    }
    if self == .runs {
      return (0...Self.runDepth).contains { Self.isFileOfRun(Array(names.dropFirst($0))) }
    }
    if names == ["index.html"] || Self.isAsset(names) { return true }
    let rest = Array(names.dropFirst())
    if first == LatestLink.name { return Self.isFileOfNight(rest) }
    guard first == "nights", let id = rest.first, NightID(id) != nil else { return false }
    return Self.isFileOfNight(Array(rest.dropFirst()))
  }

  static func isAsset(_ names: [String]) -> Bool {
    names.count == 2 && names[0] == "assets" && assets.contains(names[1])
  }

  private static func isFileOfNight(_ names: [String]) -> Bool {
    if isAsset(names) { return true }
    if names.count == 1 { return nightFiles.contains(names[0]) }
    return names.first == "runs" && isFileOfRun(Array(names.dropFirst(2)))
  }

  /// Also for the directory of a shared cluster.
  private static func isFileOfRun(_ names: [String]) -> Bool {
    guard let name = names.last else { return false }
    let folders = Array(names.dropLast())
    if folders.isEmpty || folders == ["control"] { return runFiles.contains(name) }
    let isOfNode = folders.count == 3 && folders[0] == "nodes" && folders[2] == "logs"
    let isOfProxy = folders.count <= 2 && folders[0] == "network"
    return (isOfNode || isOfProxy) && isLog(name)
  }

  /// `NAME.log`, or a rotated `NAME.log.3`.
  static func isLog(_ name: String) -> Bool {
    guard let parts = name.cut(atLast: ".") else { return false }
    return parts.after == "log" || (UInt(parts.after) != nil && parts.before.hasSuffix(".log"))
  }
}
