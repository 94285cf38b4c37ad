import Harness
import Hosts
import Judging
import Program
import SystemControl
import TestClusters
import TestNeeds
import TestSupport
import Testing

/// Versions of RabbitMQ beside the installed one: scripts/rabbitmq has unpacked 4.0.5 before.
@Suite(.needs(.rabbitMQ, gate: .extended)) struct OtherVersionsTests {
  private let scratch: ScratchDirectory

  init() throws { scratch = try ScratchDirectory() }

  private let environment = ["XDG_CACHE_HOME": TestedRabbitMQ.cache]

  @Test func aRunOfRabbitMQ4HasNoMirroredQueuesAndListsItsChanges() async throws {
    let options = ["--nodes", "1", "--scenario", "none", "--load", "5s", "--no-control"]
    let workload = ["--workload", "routing"]
    let result = try await StoatProgram.run(
      ["compare", "--rabbitmq", "4.0.5"] + options + workload, in: scratch.path,
      environment: environment,
      timeout: .seconds(900))
    #expect(result.ending == .exited(0), "\(result.output)\(result.errors)")
    #expect(result.output.contains("4.0.5"), "\(result.output)")
    #expect(!result.output.contains("mirrored"), "\(result.output)")
    #expect(try changes().map(\.kind) == [.deliveryLimit, .netTick, .distribution, .resources])
  }

  @Test func aClusterOfRabbitMQ4IsJudgedOverTheProtocol() async throws {
    try await TestCluster.run(nodes: 1, home: TestedRabbitMQ.home(of: "4.0.5")) { cluster in
      let run = try await StoatProgram.run(
        [
          "compare", "--attach", cluster.uri, "--no-control", "--load", "5s",
          "--runs-directory", scratch.file("a"),
        ], timeout: .seconds(180))
      #expect(run.ending == .exited(0), "\(run.output)\(run.errors)")
      #expect(run.output.contains("4.0.5"), "\(run.output)")
      #expect(run.output.contains("classic: valid, quorum: valid"), "\(run.output)")
    }
  }

  private func changes() throws -> [SetupChange] {
    try ResultsFile.read(Paths.text(of: scratch.file("runs/latest/results.json"))).run.changes
  }

  @Test(.needs(.root)) func aStreamIsCutOffAndGetsItsWipedReplicaBackUnderKhepri() async throws {
    let scenario = try scratch.write(
      "s.yaml",
      """
      name: s
      summary: Cut a node off for less than a net tick, and then wipe it.
      net-tick: 20s
      traffic: {rate: 20}
      tail: 8s
      steps:
        - {at: 2s, fault: isolate, target: n3}
        - {after: 3s, fault: heal}
        - {after: 3s, fault: wipe, target: n3}
        - {after: 1s, fault: start, target: n3}
      """)
    let result = try await StoatProgram.run(
      [
        "compare", "--rabbitmq", "4.0.5", "--khepri", "--scenario", scenario, "--no-control",
        "--queue-types", "stream,quorum",
      ], in: scratch.path, environment: environment, timeout: .seconds(900))
    #expect(result.ending == .exited(0), "\(result.output)\(result.errors)")
    #expect(try changes().contains { $0.text.hasPrefix("removed n3") })
    let faults = try Paths.text(of: scratch.file("runs/latest/faults.jsonl"))
    #expect(faults.contains("bytes of stream replication dropped"))
  }

  @Test func mirroredQueuesAreRefusedWhereThereAreNone() async throws {
    let result = try await StoatProgram.run(
      ["compare", "--rabbitmq", "4.0.5", "--kinds", "mirrored"], in: scratch.path,
      environment: environment)
    #expect(result.ending == .exited(64), "\(result.output)\(result.errors)")
    #expect(result.errors.contains("has no mirrored queues, which were removed in 4.0"))
    let absent = try await StoatProgram.run(
      ["compare", "--rabbitmq", "4.9.9"], in: scratch.path, environment: environment)
    #expect(absent.ending == .exited(69) && absent.errors.contains("rabbitmq install 4.9.9"))
  }

  @Test func upgradesThatRabbitMQDoesNotAllowAreRefusedBeforeAnythingStarts() async throws {
    let result = try await StoatProgram.run(
      [
        "compare", "--rabbitmq", "3.10.8", "--upgrade-to", "4.0.5", "--schedule", "rolling-upgrade",
      ], in: scratch.path,
      environment: environment)
    #expect(result.ending == .exited(64), "\(result.output)\(result.errors)")
    #expect(result.errors.contains("-> 3.13 -> 4.0.5"), "\(result.errors)")
    #expect(!LocalHost().isDirectory(scratch.file("runs")))
  }
}
