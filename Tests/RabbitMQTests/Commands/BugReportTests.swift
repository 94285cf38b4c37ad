import Hosts
import Program
import Store
import TestNeeds
import TestSupport
import Testing

/// `stoat bug-report` on a crash of Debian 12's RabbitMQ. scripts/soak/bug-reports has the bugs
/// that need faults.
@Suite(.needs(.rabbitMQ, gate: .extended)) struct BugReportTests {
  @Test func aReproductionShowsItsBugAndItsControlDoesNot() async throws {
    let scratch = try ScratchDirectory()
    func stoat(_ line: String) async throws -> CommandResult {
      try await StoatProgram.run(
        line.split(separator: " ").map(String.init), in: scratch.path,
        environment: ["XDG_CACHE_HOME": TestedRabbitMQ.cache], timeout: .seconds(1800))
    }
    let run = try await stoat(
      "compare --rabbitmq 3.10.8 --scenario resubscribe --queue-types quorum --nodes 1 --load 5s "
        + "--no-control")
    try #require(run.ending == .exited(1), "\(run.output)\(run.errors)")
    #expect(try await stoat("bug-report runs/latest runs").ending == .exited(64))

    // With disk faults, a node's folder also has the log of its file system.
    _ = try scratch.write("runs/latest/nodes/n1/logs/disk.log", "mounted\n")
    try #require(try await stoat("bug-report --no-run runs/latest early").succeeded)
    let page = try Paths.text(of: scratch.file("early/report.md"))
    #expect(page.contains("**Actual:** The process exits with "))
    #expect(try Paths.text(of: scratch.file("early/logs/n1.txt")).contains("handle_deliver0"))

    let result = try await stoat("bug-report runs/latest bug")
    #expect(result.succeeded, "\(result.output)\(result.errors)")
    let names = [
      "report.md", "reproduce.py", "run.sh", "rabbitmq.conf", "status.txt", "logs/n1.txt",
    ]
    let texts = try names.map { try Paths.text(of: scratch.file("bug/" + $0)) }
    #expect(texts[0].hasPrefix("# A channel crashes in rabbit\\_channel:handle\\_deliver0"))
    #expect(texts[1].split(separator: "\n", omittingEmptySubsequences: false).count < 150)
    #expect(texts[4].contains("3.10.8") && texts[5].contains("handle_deliver0"))
    #expect(!texts.contains { $0.contains(scratch.path) })
    #expect(!texts[1...2].contains { $0.lowercased().contains("stoat") })

    let elsewhere = try await LocalHost().run(
      Command(
        scratch.file("bug/run.sh"), [],
        environment: ["PATH": "/usr/sbin:/usr/bin:/bin", "RABBITMQ_SBIN": "path/to/rabbitmq/sbin"]),
      timeout: .seconds(60))
    #expect(elsewhere.ending == .exited(2) && elsewhere.errors.contains("no rabbitmq-server"))

    // Somebody else's run must not add lines to rabbitmq.conf.
    let edited = #"""
      "cluster": {"configuration": {"rabbitmq_conf": {"heartbeat": "5\nlog.dir = elsewhere"},
        "advanced_config": [], "plugins": [], "left_out": []},
      """#
    let plan = try Paths.text(of: scratch.file("runs/latest/plan.json"))
    _ = try scratch.write("runs/latest/plan.json", plan.replacing(#""cluster": {"#, with: edited))
    // This makes the results match the edited plan.
    #expect(try await stoat("check --update runs/latest").ending == .exited(1))
    let refused = try await stoat("bug-report runs/latest edited")
    #expect(refused.ending == .exited(65) && refused.errors.contains("heartbeat"), "\(refused)")
  }
}
