import CanonicalJSON
import Glibc
import Hosts
import Program
import Store
import TestNeeds
import TestSupport
import Testing

/// A directory with an export, for `stoat rehearse` on single nodes. Each rehearsal has its own
/// suite, so that they run side by side. scripts/soak/rehearsal has the forms with three nodes.
private struct RehearsalDirectory {
  /// The gates install 3.13.7 and 4.2.5 where micromamba exists, and otherwise say that they have
  /// not tested an upgrade. Debian's versions then stand in, which have no upgrade in place.
  static let hasCondaForge =
    getenv("STOAT_CI") != nil
    || ["3.13.7", "4.2.5"].allSatisfy { LocalHost().isDirectory(TestedRabbitMQ.home(of: $0)) }
  static let source = hasCondaForge ? "3.13.7" : "3.10.8"

  let scratch: ScratchDirectory

  init() throws {
    scratch = try ScratchDirectory()
    let export = try ProjectFiles.text("Tests/Programs/installation.json")
    try scratch.write("export.json", export.replacing("3.13.7", with: Self.source))
  }

  func stoat(_ arguments: String...) async throws -> CommandResult {
    try await StoatProgram.run(
      arguments, in: scratch.path, environment: ["XDG_CACHE_HOME": TestedRabbitMQ.cache],
      timeout: .seconds(1800))
  }

  func record(in directory: String) throws -> (path: String, json: JSONValue) {
    let name = LocalHost().directoryEntries(scratch.file(directory)).first {
      $0.contains("rehearsal")
    }
    let path = "\(directory)/\(try #require(name))"
    return (path, try JSONValue(parsing: SmallFile.read(scratch.file(path + "/rehearsal.json"))))
  }
}

@Suite(.needs(.rabbitMQ, gate: .migration)) struct InPlaceRehearsalTests {
  @Test func inPlaceLosesNothingAndItsBundleVerifies() async throws {
    let directory = try RehearsalDirectory()
    let target = RehearsalDirectory.hasCondaForge ? "4.2.5" : RehearsalDirectory.source
    // The script stops before a restart unless the retry queues dead-letter at least once.
    let policies = try ProjectFiles.text("Tests/Programs/retry-policies.txt")
    let export = try Paths.text(of: directory.scratch.file("export.json"))
    try directory.scratch.write(
      "export.json", export.replacing(#""policies": ["#, with: #""policies": ["# + policies))
    let result = try await directory.stoat(
      "rehearse", "--definitions", "export.json", "--nodes", "1", "--inject", "none", "--backlog",
      "50", "--target-version", target, "--retry-queues", "retry")
    #expect(result.succeeded, "\(result.output)\(result.errors)")
    let (path, json) = try directory.record(in: "runs")
    #expect(json["verdict"] == "valid")
    let log = try Paths.text(of: directory.scratch.file(path + "/run-1/script.log"))
    #expect(log.contains("== step upgrade-") == RehearsalDirectory.hasCondaForge, "\(log)")
    let environment = try Paths.text(of: directory.scratch.file(path + "/run-1/environment.json"))
    #expect(environment.contains("processor time used"))
    #expect(try await directory.stoat("bundle", path, "bundle.tar.gz").succeeded)
    #expect(try await directory.stoat("verify", "bundle.tar.gz").succeeded)
    for checked in ["bundle.tar.gz", path + "/run-1"] {
      #expect(try await directory.stoat("check", checked).succeeded)
    }
  }

  @Test func aSpentBudgetEndsTheRehearsalAfterOneRun() async throws {
    let directory = try RehearsalDirectory()
    try directory.scratch.write(
      "export.json",
      """
      {"rabbit_version": "\(RehearsalDirectory.source)", "queues": [{"name": "q", "vhost": "/"}]}
      """
    )
    let result = try await directory.stoat(
      "rehearse", "--definitions", "export.json", "--nodes", "1", "--backlog", "10", "--budget",
      "1s")
    let (_, json) = try directory.record(in: "runs")
    #expect(result.ending == .exited(2), "\(result.output)\(result.errors)")
    let runs = try JSONReader(json, path: "").member("runs").array()
    #expect(runs.map { $0.value["account"]?["verdict"] } == ["valid"])
  }

  @Test func aSettingThatTheTargetRejectsFailsBeforeAnyRun() async throws {
    let directory = try RehearsalDirectory()
    try directory.scratch.write(
      "rabbitmq.conf",
      """
      cluster_formation.randomized_startup_delay_range.min = 5
      ssl_options.certfile = /nowhere/server.pem
      default_pass = TOPSECRET
      other_plugin.mode = fast
      classic_queue.default_version = 1
      """)
    let result = try await directory.stoat(
      "rehearse", "--definitions", "export.json", "--rabbitmq-conf", "rabbitmq.conf", "--route",
      "blue-green", "--target-version", RehearsalDirectory.hasCondaForge ? "4.2.5" : "4.0.5")
    let (path, json) = try directory.record(in: "runs")
    #expect(result.ending == .exited(1) && json["runs"] == [], "\(result.output)\(result.errors)")
    let rejected = try JSONReader(json, path: "").member("rejected_settings").array()
    let keys = try rejected.map { try $0.string().split(separator: ".").last }
    #expect(keys == ["min", "default_version"])
    #expect(json.text().contains("not validate these settings: other_plugin.mode."))
    #expect(!(json.text() + result.output + result.errors).contains("TOPSECRET"))
    #expect(try await directory.stoat("verify", path).succeeded)
  }
}

@Suite(.needs(.rabbitMQ, gate: .migration)) struct RetryQueueRehearsalTests {
  /// The restart of the node would lose the messages that expire meanwhile.
  @Test func atMostOnceDeadLetteringStopsTheUpgrade() async throws {
    let directory = try RehearsalDirectory()
    try directory.scratch.write(
      "export.json",
      """
      {"rabbit_version": "\(RehearsalDirectory.source)", "queues": [
        {"name": "work", "vhost": "/"},
        {"name": "retry", "vhost": "/", "arguments": {"x-message-ttl": 5000,
          "x-dead-letter-exchange": "", "x-dead-letter-routing-key": "work"}}]}
      """)
    let upgrades = RehearsalDirectory.hasCondaForge
    let result = try await directory.stoat(
      "rehearse", "--definitions", "export.json", "--nodes", "1", "--inject", "none", "--backlog",
      "10", "--retry-queues", "retry", "--target-version",
      upgrades ? "4.2.5" : RehearsalDirectory.source)
    #expect(result.ending == .exited(upgrades ? 1 : 0), "\(result.output)\(result.errors)")
    let (path, json) = try directory.record(in: "runs")
    let log = try Paths.text(of: directory.scratch.file(path + "/run-1/script.log"))
    // It is named by the first step, and again before the feature flags are enabled.
    #expect(log.ranges(of: "dead-letters at most once").count == (upgrades ? 2 : 0), "\(log)")
    #expect(!log.contains("Enabling all feature flags"))
    let run = try JSONReader(json, path: "").member("runs").array()[0]
    #expect(run.value["account"]?["total"]?["lost"] == 0)
  }
}

@Suite(.needs(.rabbitMQ, gate: .migration)) struct BlueGreenRehearsalTests {
  @Test func aNightRehearsesBlueGreen() async throws {
    let directory = try RehearsalDirectory()
    try directory.scratch.write(
      "night.yaml",
      """
      seeds: 1
      options: {system: simulated, scenario: none}
      rehearse:
        definitions: export.json
        route: blue-green
        target-version: \(RehearsalDirectory.hasCondaForge ? "4.2.5" : "4.0.5")
        nodes: 1
        backlog: 50
        retry-queues: retry
        inject: none
      """)
    let result = try await directory.stoat("nightly", "night.yaml", "--store", "nights")
    #expect(result.succeeded, "\(result.output)\(result.errors)")
    #expect(try directory.record(in: "nights/latest/runs").json["verdict"] == "valid")
    #expect(try await directory.stoat("bundle", "nights", "night.tar.gz").succeeded)
    let verified = try await directory.stoat("verify", "night.tar.gz")
    #expect(verified.succeeded && verified.output.contains("rehearsal.json"), "\(verified.output)")
  }
}

/// scripts/soak/migration runs the other cases.
@Suite(.needs(.rabbitMQ, gate: .migration)) struct MigrationScriptTests {
  @Test func threeSituationsLoseNothing() async throws {
    let versions = RehearsalDirectory.hasCondaForge ? "3.13.7 4.2.5" : "3.10.8 3.10.8"
    let cases = ["stripped-policy", "raised-limit", "migration-exchange", "stored-progress"]
    try await expectProgram(
      "Tests/Programs/migration_cases.py", cases, variables: ["RABBITMQ_VERSIONS": versions],
      prints: "ok: stored-progress")
  }

  @Test func everyFunctionThatItCallsExists() async throws {
    try await expectProgram("Tests/Programs/migration_functions.py", prints: "ok: every function")
  }
}

@Suite(.needs(.rabbitMQ, gate: .migration)) struct BadProcedureTests {
  /// The stored script needs 3.13.7 and 4.2.5.
  @Test func aScriptThatLosesMessagesAtAFullQueueOrDropsABindingIsCaught() async throws {
    guard RehearsalDirectory.hasCondaForge else {
      return try await expectProgram(
        "Tests/Programs/bad_procedures.py", [RehearsalDirectory.source, "binding"],
        prints: "ok: caught binding")
    }
    try await expectProgram(
      "Tests/Programs/rehearsal_hazards.py", ["released", "full-queue"],
      prints: "ok: caught full-queue")
  }

  @Test func aScriptThatForgetsARetryQueueIsCaught() async throws {
    try await expectProgram(
      "Tests/Programs/bad_procedures.py", [RehearsalDirectory.source, "retry"],
      prints: "ok: caught retry")
  }
}
