package import Evidence
import Program
import RunFiles
import Environment
import Judging
package import Store

/// Whether the files of a night are intact, and whether its summary follows from its records, its
/// records from its runs' results, and those from their histories.
package struct NightVerification: Sendable {
  /// What retention may have removed from a night.
  private enum Pruned {
    case nothing
    /// The links of its page to the runs of earlier nights.
    case links
    case runs
  }

  package private(set) var points: [RunVerification.Point] = []
  private let directory: RunDirectory
  private let isBundle: Bool

  /// Checks the directory of a night, or an unpacked bundle of one.
  package init(of directory: RunDirectory, isBundle: Bool) {
    self.directory = directory
    self.isBundle = isBundle
    verifyManifest()
    let consistency = NightConsistency(of: directory)
    points += collection.verifyRuns(consistency.checkedRuns, isBundle: isBundle)
    points += consistency.points
  }

  private mutating func add(
    _ question: RunVerification.Question, _ status: RunVerification.Status, _ text: String
  ) {
    points.append(RunVerification.Point(question: question, status: status, text: text))
  }

  private mutating func verifyManifest() {
    let stored: RunManifest?
    do {
      stored = try RunManifest(in: directory, format: .night)
    } catch {
      return add(.files, .failed, "\(error)")
    }
    guard let manifest = stored else {
      return add(.files, .unknown, "the night has no \(RunManifest.name); stoat bundle writes one")
    }
    let differences = manifest.differences(in: directory) { path in
      !isBundle && collection.isLeftOut(path)
    }
    let pruning = differences.isEmpty ? Pruned.nothing : possiblePruning
    var removed: Set<String> = []
    for difference in differences {
      let names = difference.path.fields(separatedBy: "/")
      if difference.kind == .missing, names.count > 2, names[0] == "runs",
        DirectoryEntry("\(directory.path)/runs/\(names[1])") == .missing
      {
        removed.insert(names[1])
      } else if difference.kind == .changed, difference.path == "index.html", pruning != .nothing {
        add(.files, .unknown, "index.html: changed; retention may have removed links from it")
      } else {
        add(.files, .failed, difference.description)
      }
    }
    let isPruned = pruning == .runs
    for name in removed.sorted() {
      let remark = isPruned ? "absent; retention may have removed it" : "missing"
      add(.files, isPruned ? .unknown : .failed, "runs/\(name): in the manifest, but \(remark)")
    }
    if differences.isEmpty {
      add(.files, .passed, "\(manifest.count) files match the SHA-256 digests of the manifest")
    }
  }

  /// Retention acts only in a store, when a later night is published.
  private var possiblePruning: Pruned {
    guard !isBundle, let store = NightEvidence.store(of: directory),
      let ids = try? store.nightIDs(),
      let position = ids.firstIndex(where: { $0.description == directory.path.lastPathName })
    else { return .nothing }
    let later = ids.dropFirst(position + 1)
    let limits: [Int] = later.compactMap { (try? store.night($0))?.plan.retention.nights }
    guard let fewest = limits.min() else { return .nothing }
    return fewest <= later.count ? .runs : .links
  }

  private var collection: RunCollection { RunCollection(directory, runsIn: "runs/") }
}
