import Evidence
import Program
import Foundation
import Hosts
import Judging
import Store
import TestNeeds
import TestSupport
import Testing

@testable import Nightly

/// A published night with one stored run of the embedded broker and a cluster directory.
struct NightEvidenceTests {
  private static let fixture = "Tests/Fixtures/4bac84a/embedded"

  private let scratch: ScratchDirectory
  private let store: NightStore
  private let night: Night
  private let path: String

  init() throws {
    scratch = try ScratchDirectory()
    store = try NightStore(creating: scratch.file("store"))
    let cell = sampleCell("cell")
    var record = sampleRecord(cell, seed: 1)
    let result = try ResultsFile.read(ProjectFiles.text(Self.fixture + "/results.json"))
    record.outcome = RunOutcome(result, isExpectationExplicit: false)
    record.clusterDirectory = "cluster"
    var sample = sampleNight(1, cells: [cell], records: [record])
    sample.records.removeFirst()  // the canary, which has no directory
    night = sample
    path = store.directory(of: sample.plan.id)
    try store.save(sample.plan)
    try store.save(record, of: sample.plan.id)
    try store.save(sample.status, of: sample.plan.id)
    try copyRun(to: "cell-1")
    try write("runs/cluster/nodes/n1/logs/stdout.log")
    _ = try NightPublisher.publish(sample.plan.id, in: store)
  }

  private func copyRun(to name: String) throws {
    try FileManager.default.copyItem(
      atPath: "\(ProjectFiles.root)/\(Self.fixture)", toPath: "\(path)/runs/\(name)")
  }

  private func write(_ file: String, text: String = "text\n") throws {
    let folder = file.split(separator: "/").dropLast().joined(separator: "/")
    try RunDirectory.makeDirectories("\(path)/\(folder)")
    try SmallFile.replace("\(path)/\(file)", with: Array(text.utf8))
  }

  @discardableResult
  private func writeManifest() throws -> RunCollection.Content {
    let found = try NightEvidence(at: store.path)
    let evidence = try #require(found)
    return try evidence.writeManifest()
  }

  private func texts(_ status: RunVerification.Status) -> [String] {
    let verification = NightVerification(of: RunDirectory(existing: path), isBundle: false)
    return verification.points.filter { $0.status == status }.map { $0.text }
  }

  @Test(.needs(.time)) func aBundleHasTheEvidenceAndVerifies() async throws {
    let others = [
      "runs/cell-1/explained/a.txt", "runs/cluster/explained/a.txt",
      "runs/cluster/nodes/n1/data/1.journal", "status.json.new",
    ]
    for file in others { try write(file) }
    try FileManager.default.createSymbolicLink(
      atPath: path + "/runs/latest", withDestinationPath: "cell-1")
    let content = try writeManifest()
    #expect(content.warnings.isEmpty)
    let files = Set(content.files)
    #expect(files.isDisjoint(with: others + ["runs/latest/plan.json"]))
    let expected = [
      "night.json", "status.json", "records/cell-1.json", "summary.md", "index.html",
      "runs/cell-1/manifest.json", "runs/cluster/nodes/n1/logs/stdout.log",
    ]
    #expect(files.isSuperset(of: expected))
    #expect(texts(.failed) == [])

    let bundle = scratch.file("night.tar.gz")
    try NightEvidence(at: path)?.collection.pack(content, to: bundle)
    let points = try await RunBundle.withContent(of: bundle) {
      NightVerification(of: $0, isBundle: true).points
    }
    #expect(RunVerification.isGood(points) == true, "\(points)")
    #expect(throws: CommandFailure.self) { try BundleAccess.open(bundle) }
  }

  @Test(
    .needs(.time), arguments: ["summary.md", "runs/cluster/nodes/n1/logs/stdout.log", "notes.txt"])
  func aChangedOrAddedFileIsNamed(file: String) throws {
    try writeManifest()
    try write(file, text: "changed\n")
    #expect(texts(.failed).map { $0.hasPrefix(file + ": ") } == [true])
    #expect(try writeManifest().warnings.count == 1)
  }

  enum Edit: String, CaseIterable, Sendable {
    case outcome = "records/cell-1.json: differs from runs/cell-1/results.json in findings"
    case removedRecord = "runs/cell-1: has results, but no finished record"
    case addedRecord = "records/cell-2.json: not in the plan"
    case addedRun = "runs/copy: has results, but no finished record"
    case history = "runs/cell-1: history.stoat: changed"
    case plan = "summary.json: differs from the plan and the records"
    case claimedRule = "summary.json: differs from the plan and the records in replication"
  }

  @Test(.needs(.time), arguments: Edit.allCases)
  func aNewManifestDoesNotHide(edit: Edit) throws {
    var record = night.records[0]
    switch edit {
    case .outcome:
      record.outcome?.findings = [sampleLoss]
      try store.save(record, of: night.plan.id)
    case .removedRecord: LocalHost().remove(path + "/records/cell-1.json")
    case .addedRecord:
      record.run.seed = 2
      try store.save(record, of: night.plan.id)
    case .addedRun: try copyRun(to: "copy")
    case .history: try write("runs/cell-1/history.stoat")
    case .plan:
      var plan = night.plan
      plan.runs.append(PlannedRun(cell: record.run.cell, seed: 2, purpose: .fresh, round: 1))
      try store.save(plan)
    case .claimedRule:
      let summary = try #require(LocalHost().readText(path + "/summary.json"))
      let claim = #""replication": [{"rules": {"items": [{"rule": "one-vote", "queues": 3}]}}]"#
      try write("summary.json", text: summary.replacing(#""replication": []"#, with: claim))
    }
    try writeManifest()
    let failures = texts(.failed)
    #expect(failures.contains { $0.hasPrefix(edit.rawValue) }, "\(failures)")
  }

  @Test(.needs(.time)) func aMissingRunFailsUnlessRetentionMayHaveRemovedIt() throws {
    try writeManifest()
    LocalHost().remove(path + "/runs/cell-1")
    #expect(texts(.failed) == ["runs/cell-1: in the manifest, but missing"])

    var later = sampleNight(2, cells: night.plan.cells, records: [])
    later.plan.retention = Retention(nights: 1)
    try store.save(later.plan)
    #expect(texts(.failed) == [])
    #expect(texts(.unknown).map { $0.hasPrefix("runs/cell-1: ") } == [true, true])
  }

  @Test func aStoreStandsForItsLatestNightWithOrWithoutTheLink() throws {
    let linked = try NightEvidence(at: store.path)
    try FileManager.default.moveItem(atPath: path + "/night.json", toPath: scratch.file("plan"))
    let damaged = #expect(throws: CommandFailure.self) { try writeManifest() }
    #expect(damaged?.status == ExitStatus.corrupt)

    try FileManager.default.moveItem(atPath: scratch.file("plan"), toPath: path + "/night.json")
    try FileManager.default.removeItem(atPath: store.path + "/latest")
    let unlinked = try NightEvidence(at: store.path)
    #expect(unlinked != nil && unlinked?.directory.path == linked?.directory.path)
  }

  @Test func aRunningOrKilledNightIsNotBundled() throws {
    try store.save(NightStatus(), of: night.plan.id)
    let killed = #expect(throws: CommandFailure.self) { try writeManifest() }
    #expect(killed?.status == ExitStatus.usage)
    let lock = try store.lock()
    defer { lock.release() }
    let running = #expect(throws: CommandFailure.self) { try writeManifest() }
    #expect(running?.status == 75)
  }
}
