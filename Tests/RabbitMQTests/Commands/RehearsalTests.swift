import CanonicalJSON
import Hosts
import Store
import TestSupport
import Testing

/// `stoat rehearse` on single nodes. scripts/soak/rehearsal has the forms with three.
@Suite struct RehearsalTests {
  /// `make test` installs 3.13.7 and 4.2.5 where micromamba exists. Elsewhere Debian's versions
  /// stand in, between which there is no upgrade in place.
  private static let hasCondaForge = ["3.13.7", "4.2.5"].allSatisfy {
    LocalHost().isDirectory(TestedRabbitMQ.home(of: $0))
  }
  private static let source = hasCondaForge ? "3.13.7" : "3.10.8"

  private let scratch: ScratchDirectory

  init() throws {
    scratch = try ScratchDirectory()
    let export = try ProjectFiles.text("Tests/Programs/installation.json")
    try scratch.write("export.json", export.replacing("3.13.7", with: Self.source))
  }

  private func stoat(_ arguments: String...) async throws -> CommandResult {
    try await StoatProgram.run(
      arguments, in: scratch.path, environment: ["XDG_CACHE_HOME": TestedRabbitMQ.cache],
      timeout: .seconds(900))
  }

  private func record(in directory: String) throws -> (path: String, json: JSONValue) {
    let name = LocalHost().directoryEntries(scratch.file(directory)).first {
      $0.contains("rehearsal")
    }
    let path = "\(directory)/\(try #require(name))"
    return (path, try JSONValue(parsing: SmallFile.read(scratch.file(path + "/rehearsal.json"))))
  }

  @Test func inPlaceLosesNothingAndItsBundleVerifies() async throws {
    let result = try await stoat(
      "rehearse", "--definitions", "export.json", "--nodes", "1", "--inject", "none", "--backlog",
      "50",
      "--target-version", Self.hasCondaForge ? "4.2.5" : Self.source)
    #expect(result.succeeded, "\(result.output)\(result.errors)")
    let (path, json) = try record(in: "runs")
    #expect(json["verdict"] == "valid")
    #expect(try await stoat("bundle", path, "bundle.tar.gz").succeeded)
    #expect(try await stoat("verify", "bundle.tar.gz").succeeded)
    #expect(try await stoat("check", "bundle.tar.gz").errors.contains("a bundle of a rehearsal"))
  }

  @Test func aNightRehearsesBlueGreen() async throws {
    try scratch.write(
      "night.yaml",
      """
      seeds: 1
      options: {system: simulated, scenario: none}
      rehearse:
        definitions: export.json
        route: blue-green
        target-version: \(Self.hasCondaForge ? "4.2.5" : "4.0.5")
        nodes: 1
        backlog: 50
        inject: none
      """)
    let result = try await stoat("nightly", "night.yaml", "--store", "nights")
    #expect(result.succeeded, "\(result.output)\(result.errors)")
    #expect(try record(in: "nights/latest/runs").json["verdict"] == "valid")
    #expect(try await stoat("bundle", "nights", "night.tar.gz").succeeded)
    let verified = try await stoat("verify", "night.tar.gz")
    #expect(verified.succeeded && verified.output.contains("rehearsal.json"), "\(verified.output)")
  }

  @Test func aScriptThatForgetsARetryQueueIsCaught() async throws {
    try await expectProgram(
      "Tests/Programs/bad_procedures.py", [Self.source, "retry"], prints: "ok: caught retry")
  }
}
