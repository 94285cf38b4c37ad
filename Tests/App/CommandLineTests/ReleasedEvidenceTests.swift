import CanonicalJSON
import Hosts
import TestNeeds
import TestSupport
import Testing

/// The runs, the nightly store and the corpus in Tests/Fixtures/7635f4f4 open as that release read
/// them.
@Suite(.needs(.processes)) struct ReleasedEvidenceTests {
  private let fixtures = ProjectFiles.root + "/Tests/Fixtures/7635f4f4/"
  private let scratch: ScratchDirectory

  init() throws { scratch = try ScratchDirectory() }

  @Test func theSignedRunVerifiesAndKeepsItsLoss() async throws {
    let bundle = fixtures + "signed.tar.gz"
    let verified = try await scratch.expectRun(
      "verify \(bundle) --signers \(fixtures)signers", exits: 0)
    #expect(verified.contains("release-fixture"))
    let checked = try await scratch.expectRun("check --json --checker ledger \(bundle)", exits: 1)
    #expect(checked.contains("\"confirmed\":719") && checked.contains("\"duplicated\":3"))
  }

  @Test(arguments: ["verify", "check", "report"])
  func theTracedRunOpens(command: String) async throws {
    try await scratch.expectRun("\(command) \(fixtures)traced.tar.gz", exits: 0)
  }

  @Test func theStoreRebuildsToTheSameAcceptedFinding() async throws {
    try await scratch.unpack("7635f4f4/nightly.tar.gz")
    try await scratch.expectRun("bundle store/nights/first night.tar.gz", exits: 0)
    try await scratch.expectRun("verify night.tar.gz", exits: 0)
    let summary = scratch.file("store/nights/first/summary.json")
    for file in [scratch.file("store/index.sqlite"), summary] { LocalHost().remove(file) }
    try await scratch.expectRun("nightly --store store --rebuild", exits: 0)
    let rebuilt = JSONReader(try JSONValue(parsing: LocalHost().readText(summary) ?? ""), path: "")
    let findings = try rebuilt.array("findings").map { finding in
      try ["id", "cell", "cause", "accepted"].map { try finding.string($0) }
    }
    #expect(findings == [["57b7baa8", "02b4e2aeb3ca", "documented", "Accepted by cause"]])
    #expect(rebuilt.value["exit_code"] == .integer(0))
  }

  @Test func theNightlyFilesKeepTheirCells() async throws {
    try await scratch.unpack("7635f4f4/nightly.tar.gz")
    let own = try await scratch.expectRun("nightly nightly.yaml --dry-run", exits: 0)
    #expect(own.contains("02b4e2aeb3ca"))
    let template = try await scratch.expectRun("nightly \(fixtures)init.yaml --dry-run", exits: 0)
    let cells = ["42f35b1e3660", "df4f35761029", "a54361a604a3", "8f386419e16e", "5a45b5fc479e"]
    #expect(cells.filter { !template.contains($0) } == [])
  }

  @Test func theCorpusRetestsItsFinding() async throws {
    let name = "simulated-1b6d51dd13f1.json"
    try scratch.write(name, ProjectFiles.text("Tests/Fixtures/7635f4f4/corpus/" + name))
    let summary = try await scratch.expectRun(
      "explore --system simulated --plant-bug M1 --corpus . --runs 1 --json", exits: 1)
    // Only a retest has the stored seed.
    #expect(summary.contains("00000000255d0c7f") && summary.contains("at-least-once"))
  }
}
