import CanonicalJSON
import Configurations
import Foundation
import Hosts
import RunFiles
import Store
import TestNeeds
import TestSupport
import Testing

/// `stoat assess` from a definitions export to a verified bundle.
@Suite(.needs(.processes, gate: .migration)) struct InstallationAssessmentTests {
  private static let example = ProjectFiles.root + "/docs/examples/definitions.json"
  private let scratch: ScratchDirectory

  init() throws { scratch = try ScratchDirectory() }

  @discardableResult
  private func stoat(_ line: String, exit code: Int32 = 0) async throws -> CommandResult {
    let arguments = line.split(separator: " ").map { $0 == "EXAMPLE" ? Self.example : String($0) }
    let result = try await StoatProgram.run(arguments, in: scratch.path, timeout: .seconds(300))
    #expect(result.ending == .exited(code), "\(line): \(result.output)\(result.errors)")
    return result
  }

  private func baselines(_ options: String) async throws -> [String] {
    let plan = try await stoat(
      "assess --dry-run --json --scenario none --definitions EXAMPLE " + options)
    return try JSONReader(JSONValue(parsing: plan.output), path: "").member("runs").array().map {
      run in
      ["broker", "queue_types", "groups"].compactMap { run.value[$0]?.text() }.joined().filter {
        !"\" \n".contains($0)
      }
    }
  }

  private func directory() throws -> String {
    "runs/" + (try #require(LocalHost().directoryEntries(scratch.file("runs")).first))
  }

  @Test func aDryRunNeedsNoInstalledVersionAndWritesNothing() async throws {
    #expect(
      try await baselines("--rabbitmq 3.13.7 --target-version 4.2.5") == [
        "3.13.7[classic,mirrored][1,2,3]", "4.2.5[quorum][1,2,3,4]",
      ])
    #expect(
      try await baselines("--rabbitmq 3.13.7 --like invoices") == ["3.13.7[classic,quorum][]"])
    #expect(LocalHost().directoryEntries(scratch.path) == [])
  }

  @Test func aChangedPageOrARemovedRunFailsEvenWithANewManifest() async throws {
    try await stoat("assess --system simulated --definitions EXAMPLE --scenario losing -q")
    let folder = try directory()
    try await stoat("bundle \(folder) a.tar.gz")
    #expect(try await stoat("verify a.tar.gz").output.contains("assessment.html: identical"))

    let run = RunDirectory(existing: scratch.file(folder))
    let writer = try RunManifest(in: run, format: .assessment)?.writer
    func verifyWithNewManifest() async throws -> String {
      try await stoat("verify \(folder)", exit: 65)
      let files = RunManifest.files(in: run).filter { !$0.hasPrefix("latest") }
      try RunManifest(of: run, files: files, format: .assessment, writer: writer).write(to: run)
      return try await stoat("verify \(folder)", exit: 65).output
    }
    try scratch.write(folder + "/assessment.html", "Nothing was lost.")
    #expect(try await verifyWithNewManifest().contains("✗ assessment.html: differs"))
    for name in LocalHost().directoryEntries(run.path) where name.contains("losing") {
      LocalHost().remove("\(run.path)/\(name)")
    }
    #expect(try await verifyWithNewManifest().contains("✗ assessment.json"))
  }

  @Test func everyDemonstrationOfAConcernExists() throws {
    let programs = try ["concerns", "concerns_declarations"].map {
      try ProjectFiles.text("Tests/Programs/\($0).py")
    }
    for name in ConcernRule.all.compactMap(\.demonstration) {
      #expect(programs.joined().contains("\ndef \(name)("))
    }
  }

  @Test func otherFilesAreUnpackedOrExplained() async throws {
    try scratch.write("d.json", #"{"rabbit_version": "3.13.7", "queues": [{"name": "packed"}]}"#)
    let gzip = Command("/bin/gzip", [scratch.file("d.json")])
    #expect(try await LocalHost().run(gzip, timeout: .seconds(30)).succeeded)
    let survey = try await stoat("assess --dry-run --target-version 4.3.6 --definitions d.json.gz")
    #expect(survey.output.contains("(packed)") && survey.output.contains("Upgrade to 4.2 first"))
    try scratch.write("queues", "# Ours.\nresource \"rabbitmq_queue\" \"a\" {}\n")
    #expect(
      try await stoat("assess --definitions queues", exit: 65).errors.contains("export_definitions")
    )
  }

  @Test(arguments: [1, 2, 3, 4])
  func eachVersionOfTheRecordVerifies(version: Int) async throws {
    let result = try await StoatProgram.run([
      "verify", ProjectFiles.root + "/Tests/Fixtures/assessment-\(version).tar.gz",
    ])
    #expect(result.succeeded && result.output.contains("the verdict follows"), "\(result.output)")
  }

  @Test(arguments: [
    ("assess --json", "--dry-run"), ("assess --groups 0", "1 to 20"),
    ("assess --groups most", "a number or all"),
    ("assess --target-version new", "4.2.5"), ("assess d.json", "--definitions"),
    ("bundle absent a.tar.gz", "no such file"), ("replay absent", "no such file"),
    ("assess --management amqp://a:Quince@127.0.0.1", "http"),
    ("compare --queue-type quorum", "--queue-types"),
  ])
  func badOptionsAreRefused(line: String, hint: String) async throws {
    let errors = try await stoat(line, exit: 64).errors
    #expect(errors.contains(hint) && !errors.contains("Quince"))
  }
}
