import CanonicalJSON
import Hosts
import TestNeeds
import TestSupport
import Testing

/// The files in Tests/Fixtures/135d704f still give the finding IDs, signatures and exit codes that
/// the release recorded.
@Suite(.needs(.processes)) struct ReleasedFindingsTests {
  private struct NightFinding: Equatable {
    var id: String
    var cell: String
    var signature: [String?]
    var isAccepted: Bool
  }

  /// Ordered by ID. The first is accepted by its signature, and the last by its ID.
  private static let nightFindings = [
    NightFinding(
      id: "30e9c24e", cell: "8461f70d9a99", signature: ["mirrored", "at-least-once", nil],
      isAccepted: true),
    NightFinding(
      id: "b365e3fc", cell: "8461f70d9a99", signature: ["quorum", "at-least-once", nil],
      isAccepted: false),
    NightFinding(
      id: "cc0147c1", cell: "8ed02f370cdb", signature: ["quorum", "expectation", nil],
      isAccepted: true),
  ]
  private static let fixtures = "Tests/Fixtures/135d704f/"
  private static let assessment = "2026-12-27-005957-assessment-1/"

  private let scratch: ScratchDirectory

  init() throws { scratch = try ScratchDirectory() }

  @Test(arguments: ["first", "second"])
  func aStoredNightVerifies(night: String) async throws {
    try await unpack("nightly.tar.gz")
    try await expectExit(0, of: "verify store/nights/\(night)")
  }

  @Test func theStoreRebuildsToTheSameFindings() async throws {
    try await unpack("nightly.tar.gz")
    for file in ["index.sqlite", "nights/first/summary.json", "nights/second/summary.json"] {
      LocalHost().remove(scratch.file("store/\(file)"))
    }
    try await expectExit(0, of: "nightly --store store --rebuild")
    try expectFindings(in: "first", status: "new", failures: 1)
    try expectFindings(in: "second", status: "still-failing", failures: 2)
  }

  @Test func aThirdNightRecognisesTheStoredFindings() async throws {
    try await unpack("nightly.tar.gz")
    try await expectExit(1, of: "nightly nightly.yaml --store store --night third --jobs 2 -q")
    try expectFindings(in: "third", status: "still-failing", failures: 3)
  }

  @Test(
    arguments: [
      ("early-answer", "simulated-9bcd05d6dd57.json", [nil, "durable before send", nil]),
      ("M20", "simulated-94e43b5f990d.json", ["quorum", "confirm-protocol", nil]),
    ] as [(String, String, [String?])])
  func aSearchRetestsTheFindingOfItsCorpus(
    bug: String, file: String, expected: [String?]
  ) async throws {
    try scratch.write(file, ProjectFiles.text(Self.fixtures + "corpus/" + file))
    let output = try await expectExit(
      1, of: "explore --system simulated --plant-bug \(bug) --corpus . --runs 1 --json")
    let findings = try JSONReader(JSONValue(parsing: output), path: "summary").array("findings")
    #expect(try findings.map { try signature($0.object("signature")) } == [expected])
    // Only a retest has the stored seed: a new scenario would get the next one.
    #expect(try findings.map { try $0.hex("seed") } == [626_855_039])

    let corpus = try read(file)
    let regressions = try corpus.array("regressions")
    #expect(corpus.value["runs"] == .integer(2))
    #expect(try regressions.map { try signature($0.object("signature")) } == [expected])
    #expect(regressions.first?.value["clean_retests"] == .integer(0))
  }

  @Test(
    arguments: [
      ("2026-12-27-005957-none-1", 0, ["confirmed": 480, "dropped-unacknowledged": 0]),
      ("2026-12-27-005958-isolate-1", 1, ["confirmed": 438, "dropped-unacknowledged": 1]),
    ] as [(String, Int32, [String: Int64])])
  func aRunOfTheAssessmentVerifies(run: String, code: Int32, counts: [String: Int64]) async throws {
    try await unpack("assessment.tar.gz")
    try await expectExit(0, of: "verify \(Self.assessment + run)")
    try await expectLedger(of: Self.assessment + run, exitCode: code, counts: counts)
  }

  @Test func theAssessmentOpensAndRepeatsWithItsExitCode() async throws {
    try await unpack("assessment.tar.gz")
    let table = try await expectExit(0, of: "report \(Self.assessment) --format table")
    let verdicts = table.matches(of: #/\| (valid|invalid|unknown) \|/#).map { String($0.1) }
    #expect(verdicts == ["valid", "invalid"])

    try await expectExit(0, of: "bundle \(Self.assessment) whole.tar.gz")
    try await expectExit(0, of: "verify whole.tar.gz")

    // The loss of a mirrored queue under faults does not fail an assessment.
    try await expectExit(
      0,
      of: "assess --system simulated --kinds mirrored,quorum --rate 20 --load 12s "
        + "--scenario isolate.yaml -q")
  }

  @Test func theSignedRunVerifiesWithItsPolicyAndClientChoice() async throws {
    try scratch.write("signers", ProjectFiles.text(Self.fixtures + "signers"))
    try await run("/bin/cp", path(of: "signed.tar.gz"), ".")
    let output = try await expectExit(0, of: "verify signed.tar.gz --signers signers")
    #expect(output.contains("release-fixture"))
    // Nothing witnessed what the queues dropped, and a node was killed meanwhile.
    #expect(output.contains("verdict was recorded as valid and is now unknown"))
    try await expectLedger(
      of: "signed.tar.gz", exitCode: 2,
      counts: [
        "confirmed": 271, "delivered": 40, "lost": 0, "dropped-by-policy": 231,
        "lost-by-client-choice": 0,
      ])
  }

  private func expectFindings(in night: String, status: String, failures: Int64) throws {
    let summary = try read("store/nights/\(night)/summary.json")
    let findings = try summary.array("findings")
    let found = try findings.map { finding in
      try NightFinding(
        id: finding.string("id"), cell: finding.string("cell"), signature: signature(finding),
        isAccepted: finding.optional("accepted") != nil)
    }
    #expect(found.sorted { $0.id < $1.id } == Self.nightFindings, "\(night)")
    #expect(summary.value["exit_code"] == .integer(1), "\(night)")
    for finding in findings.map(\.value) {
      #expect(finding["status"] == .string(status), "\(night)")
      #expect(finding["failures"] == .integer(failures), "\(night)")
      #expect(finding["first_seen"] == .string("first"), "\(night)")
    }
  }

  private func expectLedger(of run: String, exitCode: Int32, counts: [String: Int64]) async throws {
    let lines = try await expectExit(exitCode, of: "check --json \(run)").split(separator: "\n")
    let ledger = try lines.map { try JSONValue(parsing: String($0)) }
      .last { $0["checker"] == "ledger" }
    for (name, count) in counts { #expect(ledger?["counts"]?[name] == .integer(count), "\(name)") }
  }

  /// Runs `stoat` in the scratch directory, and returns its standard output.
  @discardableResult
  private func expectExit(_ code: Int32, of command: String) async throws -> String {
    let result = try await StoatProgram.run(
      command.split(separator: " ").map(String.init), in: scratch.path, timeout: .seconds(180))
    #expect(result.ending == .exited(code), "\(command)\n\(result.output)\(result.errors)")
    return result.output
  }

  private func signature(_ object: JSONReader) throws -> [String?] {
    try ["queue_type", "guarantee", "crash_site"].map { try object.optional($0)?.string() }
  }

  private func read(_ file: String) throws -> JSONReader {
    let text = try #require(LocalHost().readText(scratch.file(file)), "\(file)")
    return try JSONReader(JSONValue(parsing: text), path: file)
  }

  private func path(of fixture: String) -> String {
    "\(ProjectFiles.root)/\(Self.fixtures)\(fixture)"
  }

  private func unpack(_ archive: String) async throws {
    try await run("/bin/tar", "--no-same-owner", "-xzf", path(of: archive))
  }

  private func run(_ program: String, _ arguments: String...) async throws {
    let command = Command(
      program, arguments, environment: ["PATH": "/usr/bin:/bin"], workingDirectory: scratch.path)
    let result = try await LocalHost().run(command, timeout: .seconds(60))
    try #require(result.succeeded, "\(result.errors)")
  }
}
