import CanonicalJSON
import Hosts
import TestNeeds
import TestSupport
import Testing

/// The rehearsals in Tests/Fixtures/42de577c still open, and today's `migrate.sh` has the interface
/// of the released one.
@Suite(.needs(.processes, gate: .migration)) struct ReleasedMigrationTests {
  private let fixtures = ProjectFiles.root + "/Tests/Fixtures/42de577c/"
  private let scratch: ScratchDirectory

  init() throws { scratch = try ScratchDirectory() }

  @Test func theSignedRehearsalVerifies() async throws {
    let output = try await stoat(
      "verify", fixtures + "signed.tar.gz", "--signers", fixtures + "signers")
    #expect(output.contains("release-fixture") && output.contains("rehearsal.json"), "\(output)")
  }

  @Test func theRehearsalOfAnApplicationVerifies() async throws {
    let output = try await stoat("verify", fixtures + "rehearsed-application.tar.gz")
    #expect(output.contains("rehearsal.json"), "\(output)")
  }

  @Test func aNightWithARehearsalVerifiesAndRebuildsToTheSameSummary() async throws {
    try await run("/bin/tar", "--no-same-owner", "-xzf", fixtures + "nightly.tar.gz")
    #expect(try await stoat("verify", "store/nights/first").contains("rehearsal.json"))

    let summary = "store/nights/first/summary.json"
    let released = try JSONValue(parsing: text(summary))
    for file in ["store/index.sqlite", summary] { LocalHost().remove(scratch.file(file)) }
    try await stoat("nightly", "--store", "store", "--rebuild")
    let rebuilt = try JSONValue(parsing: text(summary))
    #expect(rebuilt["exit_code"] == .integer(0) && rebuilt["findings"] == .array([]))
    #expect(rebuilt["headline"] == released["headline"])
  }

  @Test func thePlanOfAnAssessmentKeepsItsKeys() async throws {
    try await run("/bin/tar", "--no-same-owner", "-xzf", fixtures + "procedures.tar.gz")
    let current = try await stoat(
      "assess", "--definitions", "installation.json", "--target-version", "4.2.5", "--dry-run",
      "--json")
    let released = try ProjectFiles.text("Tests/Fixtures/42de577c/assessment-plan.json")
    let keys = try keyPaths(in: JSONValue(parsing: released))
    #expect(keys.contains(".installation.groups.migration"))
    #expect(try keys.subtracting(keyPaths(in: JSONValue(parsing: current))) == [])
  }

  private func keyPaths(in value: JSONValue, under parent: String = "") -> Set<String> {
    switch value {
    case .object(let members):
      Set(members.flatMap { keyPaths(in: $0.value, under: "\(parent).\($0.name)") })
    case .array(let elements): Set(elements.flatMap { keyPaths(in: $0, under: parent) } + [parent])
    default: [parent]
    }
  }

  @Test(arguments: ["in-place", "blue-green"], ["42de577c", "14fbb79a"])
  func theScriptKeepsItsStepsHookCallsOptionsAndVariables(
    route: String, release: String
  ) async throws {
    try await run(
      "/bin/tar", "--no-same-owner", "-xzf", "\(fixtures)../\(release)/procedures.tar.gz")
    try await stoat(
      "rehearse", "--definitions", "installation.json", "--target-version", "4.2.5", "--route",
      route, "--dry-run", "--output", "current")
    let released = try await interface(of: route + "/migrate.sh")
    let current = try await interface(of: "current/migrate.sh")

    #expect(released.steps.first == "check" && released.words.contains("MIGRATE_HOOK"))
    #expect(current.steps.filter(released.steps.contains) == released.steps)
    #expect(!released.hookCalls.isEmpty)
    #expect(released.hookCalls.subtracting(current.hookCalls) == [])
    #expect(released.words.subtracting(current.words) == [])
  }

  private struct ScriptInterface {
    var steps: [String]
    /// The action and arguments of each call of `operator`.
    var hookCalls: Set<String>
    /// The options and environment variables that `--help` names.
    var words: Set<String>
  }

  private func interface(of path: String) async throws -> ScriptInterface {
    let script = try text(path)
    let steps = try #require(script.firstMatch(of: /\nsteps=\((.*)\)\n/)).1
    let help = try await run("/bin/bash", path, "--help")
    return ScriptInterface(
      steps: steps.split(separator: " ").map(String.init),
      hookCalls: Set(script.matches(of: /\n +operator '[^']*' (.*)/).map { String($0.1) }),
      words: Set(help.matches(of: /--[a-z]+|[A-Z_]{3,}/).map { String($0.0) }))
  }

  private func text(_ file: String) throws -> String {
    try #require(LocalHost().readText(scratch.file(file), limit: 1 << 22), "\(file)")
  }

  @discardableResult
  private func stoat(_ arguments: String...) async throws -> String {
    let result = try await StoatProgram.run(arguments, in: scratch.path)
    #expect(result.succeeded, "\(arguments)\n\(result.output)\(result.errors)")
    return result.output
  }

  @discardableResult
  private func run(_ program: String, _ arguments: String...) async throws -> String {
    let command = Command(
      program, arguments, environment: ["PATH": "/usr/bin:/bin"], workingDirectory: scratch.path)
    let result = try await LocalHost().run(command, timeout: .seconds(60))
    try #require(result.succeeded, "\(result.errors)")
    return result.output
  }
}
