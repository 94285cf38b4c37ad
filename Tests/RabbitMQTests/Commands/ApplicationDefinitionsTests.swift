import Environment
import Hosts
import TestNeeds
import TestSupport
import Testing

@Suite(.needs(.rabbitMQ, gate: .applications)) struct ApplicationDefinitionsTests {
  /// The programs declare nothing, and may only publish to one exchange.
  @Test func anApplicationRunsInItsOwnVirtualHost() async throws {
    let (scratch, programs) = (try ScratchDirectory(), ProjectFiles.root + "/Tests/Programs")
    let result = try await StoatProgram.run(
      [
        "compare", "-q", "--nodes", "1", "--scenario", "none", "--load", "4s", "--queue-types",
        "quorum", "--definitions", programs + "/shop.json", "--app", programs + "/shop.py consume",
        "--app", programs + "/shop.py publish",
      ], in: scratch.path, timeout: .seconds(900))
    let summary = result.output.spaceSeparatedWords.joined(separator: " ")
    #expect(result.ending == .exited(1), "\(result.output)\(result.errors)")
    #expect(summary.contains("Program 1 had 1 message rejected and discarded"))
    #expect(summary.contains("retries in vhost shop") && summary.contains("IDs: order-9"))
  }
}
