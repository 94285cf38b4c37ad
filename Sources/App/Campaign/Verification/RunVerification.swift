import CanonicalJSON
import Glibc
import Judging
import Report
import Store

/// Whether the files of a run say what its history says, and are what they were when it was over.
package struct RunVerification: Sendable {
  /// One thing that was looked at.
  package struct Point: Hashable, Sendable {
    /// Whether it is as it should be; nil if that cannot be told.
    package var isGood: Bool?
    /// For people: what was looked at, or what is wrong with which file.
    package var text: String
  }

  /// The most differences of one file that are named.
  private static let mostNamed = 12

  /// What was looked at, in order.
  package private(set) var points: [Point] = []
  private let directory: RunDirectory

  /// Looks at everything in the directory of a run. Throws `NoRunError` if it is none.
  package init(of path: String) throws {
    directory = RunDirectory(existing: path)
    guard access(directory.plan, F_OK) == 0 else { throw NoRunError(path: path) }
    verifyManifest()
    verifyResults()
  }

  /// Whether all is as it should be; nil if something cannot be told and nothing is wrong.
  package var isGood: Bool? {
    if points.contains(where: { $0.isGood == false }) { return false }
    return points.allSatisfy { $0.isGood == true } ? true : nil
  }

  /// Adds what somebody else looked at.
  package mutating func add(_ point: Point) { points.append(point) }

  private mutating func add(_ isGood: Bool?, _ text: String) {
    points.append(Point(isGood: isGood, text: text))
  }

  private mutating func verifyManifest() {
    do {
      guard let manifest = try RunManifest(in: directory) else {
        return add(
          nil, "there is no \(RunManifest.name): whether a file was changed cannot be told")
      }
      let differences = manifest.differences(in: directory)
      for difference in differences { add(false, difference) }
      if differences.isEmpty {
        add(true, "\(manifest.digests.count) files have the SHA-256 that the manifest names")
      }
    } catch {
      add(false, "\(error)")
    }
  }

  /// Judges the history by the plan again, and makes the reports again.
  private mutating func verifyResults() {
    do {
      let text = String(decoding: try SmallFile.read(directory.results), as: UTF8.self)
      let stored: CompareResult
      let document: JSONValue
      do throws(JSONError) {
        document = try JSONValue(parsing: text)
        stored = try ResultsFile.read(text)
      } catch {
        return add(false, "results.json: \(error.description)")
      }
      var again = try CheckedHistory(ofDirectory: directory.path, updating: stored).result
      again.expectation = stored.expectation
      // The directory may have been moved since.
      again.run.identity.directory = stored.run.identity.directory
      if let control = stored.control {
        again.control?.identity.directory = control.identity.directory
      }
      add(history: again, stored)
      compare(document, ResultsFile.value(again))
      compareReports(of: again)
    } catch {
      add(false, "\(error)")
    }
  }

  /// Whether the history reaches its end, or was cut already when the run was judged.
  private mutating func add(history again: CompareResult, _ stored: CompareResult) {
    let chain = "each block with the digest of the one before it"
    let cuts = [again, stored].map { $0.run.warnings.contains { $0.kind == .truncated } }
    switch (cuts[0], cuts[1]) {
    case (false, _): add(true, "history.stoat: whole, \(chain)")
    case (true, true): add(true, "history.stoat: cut as it was when the run was judged, \(chain)")
    case (true, false): add(false, "history.stoat: its end is missing, and was there")
    }
  }

  private mutating func compare(_ stored: JSONValue, _ again: JSONValue) {
    let differences = JSONDifference.all(stored, again)
    for difference in differences.prefix(Self.mostNamed) {
      add(
        false,
        "results.json: \(difference.place) is \(JSONDifference.words(difference.first)), and plan "
          + "and history give \(JSONDifference.words(difference.second))")
    }
    if differences.count > Self.mostNamed {
      add(false, "results.json: \(differences.count - Self.mostNamed) more differences")
    }
    if differences.isEmpty { add(true, "results.json: what plan and history give") }
  }

  private mutating func compareReports(of result: CompareResult) {
    for report in ResultFiles(result).reports(in: directory) {
      let name = report.path.split(separator: "/").last.map(String.init) ?? report.path
      guard let bytes = try? SmallFile.read(report.path) else {
        add(false, "\(name): not there, or not readable")
        continue
      }
      if bytes == Array(report.text.utf8) {
        add(true, "\(name): what these results give")
      } else {
        add(false, "\(name): not what this program makes of these results")
      }
    }
  }
}
