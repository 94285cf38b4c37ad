import BrokerServer
import Hosts
import Sockets
import TestNeeds
import TestSupport
import Testing

@Suite(.needs(.processes, gate: .extended)) struct AttachedNodeTests {
  @Test func anAttachedRunNamesAnotherBrokerAndClaimsNoChange() async throws {
    let directory = try ScratchDirectory()
    let settings = try NodeProcess.cluster(1, in: directory)[0]
    let node = try await NodeProcess(settings, in: directory)
    let uri = "amqp://guest:guest@\(settings.listen.host):\(settings.listen.port)"
    let compare =
      "compare --attach \(uri) --kinds quorum --no-control --load 2s --rate 200"
      + " --runs-directory runs"
    for command in [compare, "check runs/latest"] {
      let run = try await StoatProgram.run(
        command.split(separator: " ").map(String.init), in: directory.path)
      let text = (run.output + run.errors).split(whereSeparator: \.isWhitespace)
        .joined(separator: " ")
      #expect(run.ending == .exited(0), "\(text)")
      #expect(!text.contains("net tick"), "\(text)")
      if command == compare { #expect(text.contains("the broker is stoat-node, not RabbitMQ")) }
    }
    withExtendedLifetime(node) {}
  }
}
