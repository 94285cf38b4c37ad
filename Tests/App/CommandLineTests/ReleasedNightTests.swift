import CanonicalJSON
import Hosts
import Store
import TestNeeds
import TestSupport
import Testing

/// The night over SSH in Tests/Fixtures/14fbb79a keeps its IDs and acceptances, and the other files
/// of that release still open. No command here contacts a host.
@Suite(.needs(.processes)) struct ReleasedNightTests {
  private let fixtures = ProjectFiles.root + "/Tests/Fixtures/14fbb79a/"
  private let scratch: ScratchDirectory

  init() throws { scratch = try ScratchDirectory() }

  @Test func theSignedNightVerifies() async throws {
    let output = try await expectExit(
      0, "verify", fixtures + "signed.tar.gz", "--signers", fixtures + "signers")
    #expect(output.contains("release-fixture"))
  }

  @Test func theStoreRebuildsToTheSameAcceptedFindings() async throws {
    try await unpack("nightly.tar.gz")
    let summary = scratch.file("store/nights/first/summary.json")
    for file in [scratch.file("store/index.sqlite"), summary] { LocalHost().remove(file) }
    try await expectExit(0, "nightly", "--store", "store", "--rebuild")
    let rebuilt = JSONReader(try JSONValue(parsing: LocalHost().readText(summary) ?? ""), path: "")
    let findings = try rebuilt.array("findings").map {
      try [$0.string("id"), $0.string("cell"), $0.string("accepted")]
    }
    let released = [
      ["1c2bb928", "6fe2e9b8cb7c", "Accepted by ID"],
      ["c4bcd2c2", "262d253bdead", "Accepted by fields"],
    ]
    #expect(findings == released && rebuilt.value["exit_code"] == .integer(0))
  }

  @Test func theNightlyFilesKeepTheirCells() async throws {
    try await unpack("nightly.tar.gz")
    let hosts = try await expectExit(0, "nightly", "nightly.yaml", "--dry-run")
    #expect(hosts.contains("6fe2e9b8cb7c") && hosts.contains("262d253bdead"), "\(hosts)")
    let template = try await expectExit(0, "nightly", fixtures + "init.yaml", "--dry-run")
    #expect(template.contains("8084d46bda1e"), "\(template)")
  }

  @Test(arguments: [
    ("14fbb79a/signed.tar.gz", "text", "Night first"), ("14fbb79a/signed.tar.gz", "html", "<html"),
    ("14fbb79a/signed.tar.gz", "matrix", "2 runs of"),
    ("assessment-4.tar.gz", "text", "Assessment"), ("assessment-4.tar.gz", "table", "quorum"),
    ("rehearsal-2.tar.gz", "text", "Rehearsal: "), ("rehearsal-2.tar.gz", "json", "verdict"),
  ])
  func reportOpensEveryKindOfBundle(file: String, format: String, text: String) async throws {
    let output = try await expectExit(0, "report", fixtures + "../" + file, "--format", format)
    #expect(output.contains(text), "\(output)")
  }

  @Test func anOversizedSummaryIsRefused() async throws {
    try await unpack("signed.tar.gz")
    let enlarge = """
      cd first; old=$(sha256sum <summary.md)
      yes | head -c 70000000 >summary.md; new=$(sha256sum <summary.md)
      sed -i "s/${old%% *}/${new%% *}/" manifest.json
      cd ..; tar czf large.tar.gz first
      """
    let command = Command(
      "/bin/sh", ["-ec", enlarge], environment: ["PATH": "/usr/bin:/bin"],
      workingDirectory: scratch.path)
    try #require(await LocalHost().run(command, timeout: .seconds(60)).succeeded)
    let result = try await StoatProgram.run(["report", "large.tar.gz"], in: scratch.path)
    #expect(result.ending == .exited(65) && result.errors.contains("64MiB"), "\(result.errors)")
  }

  @Test(arguments: [
    ("spoiled", "could not run: the disk was full on host mq2"), ("failing", "Cause: unexplained"),
  ])
  func aNightOfRules5Opens(night: String, text: String) async throws {
    try await unpack("../rules-5.tar.gz")
    try await expectExit(0, "verify", "nights/nights/" + night)
    try await expectExit(0, "nightly", "--store", "nights", "--rebuild")
    let summary = LocalHost().readText(scratch.file("nights/nights/\(night)/summary.md"))
    #expect(summary?.contains(text) == true)
  }

  @Test func aNightWithClaimsOpensAndItsClaimsAreVerified() async throws {
    try await unpack("../claims-1.tar.gz")
    try await expectExit(0, "verify", "store/nights/first")
    for _ in 1...2 { try await expectExit(0, "bundle", "store", "--in-store") }
    try await expectExit(0, "verify", "store/bundles/first.night.tar.gz")
    let path = scratch.file("store/nights/first/summary.json")
    let summary = try #require(LocalHost().readText(path))
    try SmallFile.replace(
      path,
      with: Array(summary.replacing(#""status": "violated""#, with: #""status": "held""#).utf8))
    let output = try await expectExit(65, "verify", "store/nights/first")
    #expect(output.contains("records in claims"), "\(output)")
  }

  @Test func theRecordsOfTheMeasuredNightsRebuildTheirSummaries() async throws {
    let archives = LocalHost().directoryEntries(fixtures + "../week")
    for archive in archives { try await unpack("../week/" + archive) }
    try await expectExit(0, "nightly", "--store", "nightly", "--rebuild")
    #expect(LocalHost().directoryEntries(scratch.file("nightly/nights")).count == archives.count)
    let first = try #require(LocalHost().readText(scratch.file("nightly/nights/week-1/summary.md")))
    #expect(first.contains("2,343 confirmed messages in 6 other queues are unaccounted for"))
  }

  @Test func theExportsKeepTheirVerdicts() async throws {
    try await unpack("exports.tar.gz")
    try await expectExit(1, "check", "run.jsonl")
    try await expectExit(0, "check", "run.stoat.partition.quorum.edn")
  }

  @Test(arguments: ["verify", "check", "report"])
  func theTracedRunOpens(command: String) async throws {
    try await expectExit(0, command, fixtures + "traced.tar.gz")
  }

  @discardableResult
  private func expectExit(_ code: Int32, _ arguments: String...) async throws -> String {
    let result = try await StoatProgram.run(arguments, in: scratch.path)
    #expect(result.ending == .exited(code), "\(arguments)\n\(result.output)\(result.errors)")
    return result.output
  }

  private func unpack(_ archive: String) async throws {
    let tar = Command(
      "/bin/tar", ["--no-same-owner", "-xzf", fixtures + archive],
      environment: ["PATH": "/usr/bin:/bin"], workingDirectory: scratch.path)
    try #require(await LocalHost().run(tar, timeout: .seconds(60)).succeeded)
  }
}
