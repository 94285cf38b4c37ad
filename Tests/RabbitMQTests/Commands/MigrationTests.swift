import CanonicalJSON
import Hosts
import Store
import TestNeeds
import TestSupport
import Testing

/// What `stoat assess` says about definitions, compared with what RabbitMQ does with them.
@Suite(.needs(.rabbitMQ, gate: .migration)) struct MigrationTests {
  @Test func policiesResolveAsOnRabbitMQ() async throws {
    try await expectProgram("scripts/test/policies", prints: "effective policies: 200 of 200")
  }

  @Test func aProposalRoutesLikeItsExport() async throws {
    try await expectProgram(
      "Tests/Programs/proposal_routes.py", ["3.10.8", "4.0.5", "8"], prints: "8 of 8 topologies")
  }

  /// No run fits the budget. A headers exchange refuses this `x-match`, and the policy is left out
  /// for its password, so that its alternate exchange is missing.
  @Test(arguments: [("headers", "0 of 1 bindings"), ("fanout", #"no queue instead of a \"é\""#)])
  func theTrialImportFindsWhatDiffers(exchange: String, detail: String) async throws {
    let scratch = try ScratchDirectory()
    try scratch.write(
      "d.json",
      """
      {"queues": [{"name": "a \\"é\\"", "vhost": "v"}],
       "exchanges": [{"name": "e", "vhost": "v", "type": "direct"}],
       "policies": [{"name": "p", "vhost": "v", "pattern": "^e$", "apply-to": "exchanges",
         "definition": {"alternate-exchange": "amq.fanout", "password": "Quince"}}],
       "bindings": [{"source": "amq.\(exchange)", "vhost": "v", "destination": "a \\"é\\"",
         "destination_type": "queue", "routing_key": "", "arguments": {"x-match": "some"}}]}
      """)
    let result = try await StoatProgram.run(
      ["assess", "--definitions", "d.json", "--scenario", "none", "--load", "1h"]
        + TestedRabbitMQ.options,
      in: scratch.path, timeout: .seconds(900))
    #expect(result.ending == .exited(2), "\(result.output)\(result.errors)")
    let name = try #require(LocalHost().directoryEntries(scratch.file("runs")).first)
    let record = try JSONValue(
      parsing: SmallFile.read(scratch.file("runs/\(name)/assessment.json")))
    let trial = record["migration"]?["proposal"]
    #expect(trial?["outcome"] == "failed" && trial?["details"]?.text().contains(detail) == true)
  }
}
