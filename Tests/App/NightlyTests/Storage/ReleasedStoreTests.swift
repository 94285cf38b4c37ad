import Evidence
import Program
import CanonicalJSON
import Hosts
import Store
import TestNeeds
import TestSupport
import Testing

@testable import Nightly

/// Every later version has to read the store in Tests/Fixtures/nightly-store-1.
@Suite struct ReleasedStoreTests {
  private let scratch: ScratchDirectory
  private let store: NightStore

  init() throws {
    let scratch = try ScratchDirectory()
    try Self.copy(ProjectFiles.root + "/Tests/Fixtures/nightly-store-1", to: scratch.file("store"))
    self.scratch = scratch
    store = try NightStore(existing: scratch.file("store"))
  }

  /// Without symbolic links.
  private static func copy(_ source: String, to target: String) throws {
    switch DirectoryEntry(source) {
    case .directory:
      try Paths.makeDirectory(target)
      for name in LocalHost().directoryEntries(source) {
        try copy("\(source)/\(name)", to: "\(target)/\(name)")
      }
    case .file: try OpenFile.creating(target).write(SmallFile.read(source))
    case .link, .missing: break
    }
  }

  private func json(_ path: String) throws -> JSONValue {
    try JSONValue(parsing: SmallFile.read(path))
  }

  /// The exit code and the IDs of the findings in a night's summary.json.
  private func answer(of night: NightID) throws -> [String] {
    let reader = JSONReader(try json(store.directory(of: night) + "/summary.json"), path: "summary")
    let exitCode: Int = try reader.integer("exit_code")
    let findings = try reader.array("findings").map { try $0.string("id") }
    return [String(exitCode)] + findings
  }

  @Test func everyFileIsEncodedAsItWasRead() throws {
    #expect(try json(store.path + "/store.json") == StoreFile.store.format.document([:]))
    let ids = try store.nightIDs()
    #expect(ids.count == 2)
    for id in ids {
      let night = try store.night(id)
      #expect(try json(store.planFile(of: id)) == night.plan.json)
      #expect(try json(store.statusFile(of: id)) == night.status.json)
      let files = LocalHost().directoryEntries(store.recordsDirectory(of: id))
      #expect(!files.isEmpty && files.count == night.records.count)
      for record in night.records {
        #expect(try json(store.recordFile(record.run, of: id)) == record.json)
      }
    }
  }

  @Test func aRebuildGivesTheStoredAnswers() throws {
    let ids = try store.nightIDs()
    let stored = try ids.map { try answer(of: $0) }
    #expect(stored.contains { $0.count > 1 })
    for id in ids { LocalHost().remove(store.directory(of: id) + "/summary.json") }
    let newest = try NightPublisher.rebuild(store)
    #expect(newest?.night.plan.id == ids.last)
    let rebuilt = try ids.map { try answer(of: $0) }
    #expect(rebuilt == stored)
  }

  @Test(.needs(.time), arguments: [false, true])
  func aRebuildKeepsANightVerifiable(isSigned: Bool) throws {
    _ = try NightPublisher.rebuild(store)
    let directory = store.directory(of: try #require(store.nightIDs().last))
    try SmallFile.replace(directory + "/summary.md", with: Array("Earlier words.".utf8))
    let night = try #require(try NightEvidence(at: directory))
    _ = try night.writeManifest()
    if isSigned { try SmallFile.replace(directory + "/manifest.json.sig", with: [0]) }
    _ = try NightPublisher.rebuild(store)
    #expect(night.matchesManifest && night.isSigned == isSigned)
    #expect(try (Paths.text(of: directory + "/summary.md") == "Earlier words.") == isSigned)
  }
}
