import Operations
import Program
import Requests
import TestSupport
import Testing

@testable import RecordingProxy
@testable import Rehearsal

/// What a rehearsal still expects after a program has rejected a message.
@Suite struct ApplicationTrafficTests {
  /// A message that is rejected in `work` reaches `done` twice, once through each retry queue.
  private static let export = """
    {"rabbit_version": "3.13.7",
     "exchanges": [{"name": "dead", "vhost": "/", "type": "fanout", "durable": true}],
     "queues": [
      {"name": "work", "vhost": "/", "durable": true,
       "arguments": {"x-dead-letter-exchange": "dead"}},
      {"name": "retry1", "vhost": "/", "durable": true, "arguments": \(retry)},
      {"name": "retry2", "vhost": "/", "durable": true, "arguments": \(retry)},
      {"name": "done", "vhost": "/", "durable": true, "arguments": {}}],
     "bindings": [\(binding(to: "retry1")), \(binding(to: "retry2"))],
     "policies": [
      {"name": "ha", "vhost": "/", "pattern": ".*", "definition": {"ha-mode": "all"}}]}
    """
  private static let retry = """
    {"x-message-ttl": 1000, "x-dead-letter-exchange": "", "x-dead-letter-routing-key": "done"}
    """

  private static func binding(to queue: String) -> String {
    """
    {"source": "dead", "vhost": "/", "destination": "\(queue)", "destination_type": "queue",
     "routing_key": "", "arguments": {}}
    """
  }

  @Test(arguments: [(0, 1), (1, 1), (2, 0), (3, 0)])
  func branchesThatMergeEachOweACopy(arrivals: Int, outstanding: Int) async throws {
    let recorder = try await rejection(in: Self.export, arrivals: arrivals)
    #expect(recorder.outstanding == outstanding)
    // Two acks may be one copy and its duplicate, so they cannot make the rehearsal pass.
    #expect(recorder.events.count { $0.kind == .doubt } == min(arrivals, 1))
  }

  @Test func branchesThatStayApartLeaveNoDoubt() async throws {
    let export = Self.export.replacing(Self.retry, with: "{}", maxReplacements: 1)
    let recorder = try await rejection(in: export, arrivals: 2)
    #expect(recorder.outstanding == 1)
    #expect(!recorder.events.contains { $0.kind == .doubt })
  }

  @Test func copiesThatMergeBeforeAnotherDeadLetterExchangeAreUnknown() async throws {
    let export = Self.export.replacing(
      #""done", "vhost": "/", "durable": true, "arguments": {}"#,
      with:
        #""done", "vhost": "/", "durable": true, "arguments": {"x-dead-letter-exchange": "dead"}"#)
    let recorder = try await rejection(in: export, arrivals: 1)
    #expect(recorder.outstanding == 0)
    #expect(recorder.events.count { $0.kind == .doubt } == 1)
  }

  /// Without a TTL, the copies wait in the two queues until a consumer rejects them there.
  @Test(arguments: [(1, 1), (2, 0)])
  func branchesMayMergeThroughRejections(arrivals: Int, outstanding: Int) async throws {
    let export = Self.export.replacing(#""x-message-ttl": 1000, "#, with: "")
    let recorder = try await rejection(in: export, then: ["retry1", "retry2"], arrivals: arrivals)
    #expect(recorder.outstanding == outstanding)
    #expect(recorder.events.contains { $0.kind == .doubt } == (outstanding == 0))
  }

  /// One message is rejected in `work` and the further queues, and acked so many times in `done`.
  private func rejection(in export: String, then further: [String] = [], arrivals: Int) async throws
    -> RehearsalRecorder
  {
    let scratch = try ScratchDirectory()
    var input = RehearsalInput()
    input.plan.brokerConfiguration.definitions = try scratch.write("export.json", export)
    (input.targetVersion, input.route) = ("4.2.5", "in-place")
    if export.contains("x-message-ttl") { input.retryQueues = ["retry"] }
    let plan = try await RehearsalPlan(input, isDryRun: true, notices: Notices { _ in })
    let recorder = RehearsalRecorder()
    let traffic = ApplicationTraffic(flow: plan.flow, recorder: recorder)

    let id = MessageID(client: ClientID(0), sequence: 0)
    let work = MigratingApplication.Queue(vhost: "/", name: "work")
    let routing = MigratingApplication.Routing(key: "work", headers: nil)
    traffic.take(.sent(id, work, routing, program: 0, isByName: true))
    traffic.take(.confirmed(id))
    for name in ["work"] + further {
      traffic.take(.discarded(id, MigratingApplication.Queue(vhost: "/", name: name)))
    }
    for _ in 0..<arrivals {
      traffic.take(.acked(id, MigratingApplication.Queue(vhost: "/", name: "done")))
    }
    return recorder
  }
}
