import Evidence
import Program
import Series
import Environment
import Harness
import Judging
import Nightly
import Store

/// The runs that a user means by some paths: run directories, bundles, and directories of them.
///
/// What has no results is reported and left out: one interrupted night shall not hide the others.
struct RunSelection {
  struct Run {
    var source: RunSource
    var result: CompareResult
  }

  /// How deep runs may lie below a named directory.
  private static let depth = 3

  private(set) var runs: [Run] = []
  /// Paths that give no results, and why.
  private var skipped: [String] = []
  /// Bundles that lie in a named directory, often beside their runs.
  private var foundBundles: [Run] = []
  private var ofSeries: [UnfinishedRun] = []
  private var interrupted: [UnfinishedRun] = []
  private var seriesFiles: Set<String> = []

  init(_ sources: [RunSource]) throws {
    for source in sources {
      try source.isBundle ? add(bundle: source) : add(source.name, Self.depth)
    }
    let distinct = Set(LatestLink.distinct(runs.map(\.source.name)))
    runs.removeAll { !distinct.contains($0.source.name) }
    for bundle in foundBundles {
      let isKnown = runs.contains { $0.result.isCopy(of: bundle.result) }
      if !isKnown { runs.append(bundle) }
    }
  }

  /// Runs without results, each once.
  var unfinished: [UnfinishedRun] {
    var seen: Set<String> = []
    return (ofSeries + interrupted).filter { run in
      guard let directory = run.directory else { return true }
      return seen.insert(RunLinks.canonical(directory)).inserted
    }
  }

  /// The error if no run has results.
  var emptiness: CommandFailure {
    CommandFailure.usage(
      skipped.count == 1 ? skipped[0] : "none of the paths contains a run with results")
  }

  /// Says what was left out.
  func complain() {
    for reason in skipped.prefix(10) { Terminal.complain("left out: \(reason)") }
    if skipped.count > 10 { Terminal.complain("and \(skipped.count - 10) more") }
    let foreign = Guarantee.sortedAdded(among: runs.flatMap(\.result.foreignGuarantees))
    if !foreign.isEmpty { Terminal.complain(ForeignGuarantees.note(about: foreign)) }
    if !ofSeries.isEmpty {
      Terminal.complain("incomplete series: \(Readable.counted(ofSeries.count, "run")) unfinished")
    }
  }

  private mutating func add(_ path: String, _ depth: Int) throws {
    let isNamed = depth == Self.depth
    guard Paths.isDirectory(path) else { return try add(file: path, isNamed: isNamed) }
    let directory = RunDirectory(existing: path)
    if Paths.isFile(directory.results) { return runs.append(try Self.run(at: path)) }
    let isRun = Paths.isFile(directory.plan)
    let before = runs.count + foundBundles.count + skipped.count
    if isRun {
      let plan = try? TestPlan(parsing: Paths.text(of: directory.plan))
      interrupted.append(
        UnfinishedRun(
          schedule: plan?.schedule.name ?? PlannedSchedule.unknownName, seed: plan?.seed ?? 0,
          interruptedIn: path))
    } else if depth > 0, let stored = try StoredRuns(at: path) {
      skipped += stored.problems
      for run in stored.directories { try add(run, 0) }
      for entry in stored.otherEntries { try add(entry, depth - 1) }
    } else if depth > 0 {
      let slash = path.utf8.last == UInt8(ascii: "/") ? "" : "/"
      let entries = (Paths.readableEntries(of: path) ?? []).map { path + slash + $0 }
      for entry in LatestLink.distinct(entries) { try add(entry, depth - 1) }
    }
    // Below a named directory only runs are of interest.
    if isRun || isNamed, runs.count + foundBundles.count + skipped.count == before {
      skipped.append(
        "\(path) has no results.json: it is not a run directory, or the run did not finish")
    }
  }

  private mutating func add(file path: String, isNamed: Bool) throws {
    if path.hasSuffix(SeriesRecord.suffix) {
      guard seriesFiles.insert(RunLinks.canonical(path)).inserted else { return }
      ofSeries += try SeriesRecord.unfinishedRuns(inFile: path)
    } else if !BundleAccess.isBundle(path) {
      if isNamed { skipped.append("\(path) is not a directory or a bundle") }
    } else {
      do {
        foundBundles.append(try Self.run(at: path))
      } catch {
        // It may be any other archive.
        skipped.append(CommandFailure(error).message)
      }
    }
  }

  private mutating func add(bundle: RunSource) throws {
    guard let inner = try StoredRuns.paths(inBundle: bundle.directory) else {
      return runs.append(try Self.run(from: bundle))
    }
    runs += try inner.map { try Self.run(from: RunSource($0, in: bundle)) }
  }

  private static func run(at path: String) throws -> Run { try run(from: RunSource(path)) }

  private static func run(from source: RunSource) throws -> Run {
    Run(source: source, result: try source.results().discountingForeignFindings())
  }
}

extension CompareResult {
  fileprivate func isCopy(of other: CompareResult) -> Bool {
    var identity = other.run.identity
    identity.directory = run.identity.directory
    return identity == run.identity
  }
}
