import Hosts
import TestNeeds
import TestSupport
import Testing

@Suite(.needs(.rabbitMQ, gate: .extended)) struct OneClusterTests {
  /// The workers of its workload share a connection, too.
  @Test func runsShareOneRabbitMQAfterOneControl() async throws {
    let scratch = try ScratchDirectory()
    let series = try await StoatProgram.run(
      ["compare", "--one-cluster", "--seeds", "1..2", "--schedule", "none", "--load", "5s"]
        + ["--nodes", "1", "--kinds", "plain,quorum", "--workload", "tasks", "--quiet"]
        + ["--runs-directory", scratch.file("runs")], timeout: .seconds(900))
    #expect(series.ending == .exited(0), "\(series.output)\(series.errors)")
    let runs = LocalHost().directoryEntries(scratch.file("runs"))
    let clusters = runs.filter { $0.contains("-cluster-") }
    #expect(clusters.count == 1)
    for seed in 1...2 {
      let run = scratch.file(
        "runs/" + (try #require(runs.first { $0.hasSuffix("none-\(seed)") })))
      let environment = try #require(LocalHost().readText(run + "/environment.json"))
      #expect(environment.contains("\"earlier runs in the cluster\": \"\(seed - 1)\""))
      #expect(LocalHost().isDirectory(run + "/control") == (seed == 1))
      #expect(try await StoatProgram.run(["verify", run]).ending == .exited(0))
    }
  }
}
