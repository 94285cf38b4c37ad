import BrokerServer
import Glibc
import Hosts
import TestNeeds
import TestSupport
import Testing

/// Programs whose authors never heard of this broker; `scripts/bootstrap --tests` installs them.
@Suite(.needs(.processes, gate: .extended)) struct ClientProgramTests {
  private static let script = ProjectFiles.root + "/scripts/test/try-pika"

  @Test func `applications written with pika go on when their node dies`() async throws {
    let directory = try ScratchDirectory()
    let settings = try NodeProcess.cluster(3, in: directory)
    var nodes: [NodeProcess] = []
    for settings in settings { nodes.append(try await NodeProcess(settings, in: directory)) }
    for node in nodes { #expect(try await node.sees(settings.map(\.name)), "\(node.log)") }
    let output = directory.file("pika.out")
    let application = try LocalHost().spawn(
      Daemon(
        Self.script, settings.map { "\($0.listen)" }, environment: ["PATH": "/usr/bin:/bin"],
        workingDirectory: directory.path, output: output))
    defer { LocalHost().signal(application, SIGKILL) }
    func said() -> String { LocalHost().readText(output) ?? "" }
    let isPublishing = await eventually {
      said().contains("publishing\n") || !LocalHost().isAlive(application)
    }
    #expect(isPublishing)
    try await nodes[0].end(by: SIGKILL)
    #expect(await LocalHost().awaitExit(of: [application], timeout: .seconds(90)).isEmpty)
    #expect(said().hasSuffix("failover ok\n") && !said().contains("WRONG"), "\(said())")
  }
}
