import CanonicalJSON
import Environment
import Foundation
import Harness
import HistoryFormats
import Operations
import Store
import TestNeeds
import TestSupport
import Testing

@testable import Evidence
@testable import RunFiles
@testable import Judging

/// A run whose files were changed is found out, whatever was changed, and the file is named.
struct RunVerificationTests {
  private let scratch: ScratchDirectory
  private let directory: RunDirectory

  init() throws {
    scratch = try ScratchDirectory()
    directory = RunDirectory(existing: scratch.file("run"))
    let run = RandomRun(seed: 1)
    try FileManager.default.createDirectory(
      atPath: directory.path + "/nodes/n1", withIntermediateDirectories: true)
    try SmallFile.replace(directory.plan, with: Array(run.plan.canonicalText.utf8))
    try SmallFile.replace(directory.history, with: run.history.encoded())
    try SmallFile.replace(directory.path + "/nodes/n1/broker.log", with: Array("started\n".utf8))
    let trouble = ResultFiles.write(try CheckedHistory(ofDirectory: directory.path).result)
    #expect(trouble == nil)
  }

  private func complaints() throws -> [String] {
    try RunVerification(of: directory.path).points.filter { $0.status == .failed }.map(\.text)
  }

  @Test(.needs(.time)) func whatNobodyTouchedIsVerified() throws {
    let verification = try RunVerification(of: directory.path)
    #expect(verification.isGood == true, "\(verification.points)")
    #expect(verification.points.count == 6)
  }

  @Test(.needs(.time)) func aMovedRunIsVerified() throws {
    let other = scratch.file("moved")
    try FileManager.default.moveItem(atPath: directory.path, toPath: other)
    let verification = try RunVerification(of: other)
    #expect(verification.isGood == true, "\(verification.points)")
  }

  /// One changed byte anywhere.
  @Test(.needs(.time)) func everyChangedByteIsFound() throws {
    var draws = SeededGenerator(seed: 7, stream: 7)
    let files = RunManifest.files(in: directory)
    #expect(files.count == 7)
    for round in 0..<50 {
      let name = files[round % files.count]
      let path = "\(directory.path)/\(name)"
      let good = try SmallFile.read(path)
      var bad = good
      let place = Int(draws.draw(below: UInt64(bad.count)))
      bad[place] ^= 1 << UInt8(draws.draw(below: 8))
      try SmallFile.replace(path, with: bad)
      let complaints = try complaints()
      #expect(complaints.contains { $0.hasPrefix(name) }, "\(name) at \(place): \(complaints)")
      try SmallFile.replace(path, with: good)
    }
    #expect(try RunVerification(of: directory.path).isGood == true)
  }

  /// Whoever changes the manifest, too, is found out by the history.
  @Test(.needs(.time)) func forgedResultsAreFoundWithoutTheManifest() throws {
    let text = String(decoding: try SmallFile.read(directory.results), as: UTF8.self)
    let result = try ResultsFile.read(text)
    let confirmed = try #require(result.run.queues.first?.count(.confirmed))
    let field = try #require(text.range(of: "\"count\": \(confirmed)"))
    let changed = text.replacingCharacters(in: field, with: "\"count\": \(confirmed + 1)")
    try SmallFile.replace(directory.results, with: Array(changed.utf8))
    try RunManifest(of: directory).write(to: directory)
    let complaints = try complaints()
    #expect(
      complaints.contains { $0.hasPrefix("results.json: run.queues[") && $0.contains("history") },
      "\(complaints)")
  }

  @Test(.needs(.time)) func whatIsMissingOrNewIsNamed() throws {
    try FileManager.default.removeItem(atPath: directory.path + "/nodes/n1/broker.log")
    try SmallFile.replace(directory.path + "/nodes/n1/other.log", with: [1])
    #expect(
      try complaints() == [
        "nodes/n1/broker.log: listed in the manifest, but missing",
        "nodes/n1/other.log: not in the manifest",
      ])
  }

  @Test(.needs(.time)) func aDeletedPlanIsAMissingFile() throws {
    try FileManager.default.removeItem(atPath: directory.plan)
    #expect(try complaints().contains("plan.json: listed in the manifest, but missing"))
  }

  @Test(.needs(.time)) func aKeyCannotStandInForADeletedCount() {
    let measure: JSONValue = ["name": "lost", "count": .integer(3)]
    let honest: JSONValue = ["name": "q", "measures": .array([measure])]
    let forged: JSONValue = ["name": "q", "measures": .array([]), "measures[lost]": .integer(3)]
    func facts(_ queue: JSONValue) -> ResultFacts {
      let run: JSONValue = ["queues": .array([queue])]
      return ResultFacts(document: ["run": run])
    }
    let places: [String] = facts(forged).differences(from: facts(honest)).map { $0.place }
    #expect(places.contains("run.queues[q].measures[lost]"))
  }

  @Test(.needs(.time)) func withoutAManifestNothingIsKnownOfChanges() throws {
    try FileManager.default.removeItem(atPath: "\(directory.path)/\(RunManifest.name)")
    #expect(try RunVerification(of: directory.path).isGood == nil)
  }

  @Test(.needs(.time)) func anInterruptedRunIsNotCalledCorrupt() throws {
    try FileManager.default.removeItem(atPath: "\(directory.path)/\(RunManifest.name)")
    try FileManager.default.removeItem(atPath: directory.results)
    #expect(try RunVerification(of: directory.path).isGood == nil)
  }

  @Test(.needs(.time), arguments: ["report.md", "report.html", "junit.xml"])
  func aForgedReportOfThisProgramIsFound(name: String) throws {
    let path = "\(directory.path)/\(name)"
    try SmallFile.replace(path, with: Array("all is well\n".utf8))
    try RunManifest.update(directory, written: [path])
    #expect(try complaints().map { $0.hasPrefix(name) } == [true])
  }

  @Test(.needs(.time)) func aReportOfAnotherProgramIsCheckedByItsDigest() throws {
    try SmallFile.replace(directory.report, with: Array("in other words\n".utf8))
    try RunManifest(of: directory).write(to: directory)
    let verification = try RunVerification(of: directory.path)
    #expect(verification.isGood == true, "\(verification.points)")
    let point = try #require(verification.points.first { $0.text.hasPrefix("report.md") })
    #expect(point.status == .note && point.text.contains("digest"))
  }

  @Test(.needs(.time)) func explanationsMayLieInADirectoryButNotInABundle() throws {
    try RunDirectory.makeDirectories(directory.path + "/explained")
    try SmallFile.replace(directory.path + "/explained/1.svg", with: [1])
    #expect(try RunVerification(of: directory.path).isGood == true)
    #expect(try RunVerification(of: directory.path, isBundle: true).isGood == false)
  }

  /// A history without its end is readable, and is not called whole.
  @Test(.needs(.time)) func aHistoryWithoutItsEndIsFound() throws {
    let bytes = try SmallFile.read(directory.history)
    try SmallFile.replace(directory.history, with: Array(bytes.dropLast(20)))
    try RunManifest(of: directory).write(to: directory)
    let complaints = try complaints()
    #expect(complaints.contains("history.stoat: truncated since the run was checked"))
  }

  @Test(.needs(.time)) func aBundleHoldsWhatTheManifestLists() async throws {
    try RunDirectory.makeDirectories(directory.path + "/explained")
    try SmallFile.replace(directory.path + "/explained/1.svg", with: [1])
    try SmallFile.replace(directory.path + "/notes.txt", with: [1])
    let bundle = scratch.file("evidence")
    let warnings = try RunBundle.pack(directory, to: bundle)
    #expect(warnings.map { $0.hasPrefix("notes.txt") } == [true])
    #expect(BundleAccess.isBundle(bundle) && !BundleAccess.isBundle(directory.history))
    #expect(try BundleAccess.open(directory.path) == directory.path)
    let unpacked = try await RunBundle.withContent(of: bundle) { run -> String in
      let verification = try RunVerification(of: run.path, isBundle: true)
      #expect(verification.isGood == true, "\(verification.points)")
      return run.path
    }
    #expect(!FileManager.default.fileExists(atPath: unpacked))
    #expect(throws: StoreError.self) { try RunBundle.pack(directory, to: bundle) }
    #expect(BundleAccess.isBundle(bundle))
  }
}
