import Campaign
import Store

/// The runs that a user means by some paths: run directories, and directories full of them.
struct RunSelection {
  /// Directories with results, each as it was reached.
  private(set) var runs: [String] = []
  /// Run directories without results, and why.
  private(set) var skipped: [String] = []

  /// How deep runs may lie below a named directory.
  private static let depth = 3

  /// Finds the runs; throws if there is none.
  ///
  /// What is named and has no results is an error when it is alone, and else told and left out: one
  /// interrupted night shall not hide the others.
  init(_ paths: [String]) throws {
    for path in paths { add(path, Self.depth) }
    if runs.isEmpty {
      throw CommandFailure(
        ExitStatus.usage,
        skipped.count == 1
          ? skipped[0] : "none of \(skipped.count) paths is a run that has results")
    }
  }

  /// Says what was left out.
  func complain() {
    for reason in skipped.prefix(10) { Terminal.complain("left out: \(reason)") }
    if skipped.count > 10 { Terminal.complain("and \(skipped.count - 10) more") }
  }

  private mutating func add(_ path: String, _ depth: Int) {
    let directory = RunDirectory(existing: path)
    if Paths.isFile(directory.results) {
      runs.append(path)
      return
    }
    let isRun = Paths.isFile(directory.plan)
    let before = runs.count + skipped.count
    if !isRun, depth > 0 {
      let slash = path.hasSuffix("/") ? "" : "/"
      for name in Paths.readableEntries(of: path) ?? [] {
        let inner = path + slash + name
        if Paths.isDirectory(inner) { add(inner, depth - 1) }
      }
    }
    // Below a named directory only runs are of interest.
    if isRun || depth == Self.depth, runs.count + skipped.count == before {
      skipped.append(
        Paths.isDirectory(path)
          ? "\(path) has no results.json: it is no run, or one that ended before it had results"
          : "\(path) is no directory")
    }
  }
}
