import Environment
import Hosts
import Operations
import TestNeeds
import Testing

@testable import Systems

/// Questions that fail, asked by an `erl_call` that is a shell script.
@Suite(.needs(.processes)) struct RabbitMQQuestionTests {
  private let tree = FakeTree()

  /// Nodes of 4.8.0 that can be upgraded to 4.9.0.
  private func call(_ script: String) async throws -> ErlangCall {
    try tree.erlang(erlCall: script)
    for version in ["4.8.0", "4.9.0"] { try tree.rabbitMQ(version, version: version) }
    let place = NodeHost(
      host: LocalHost(), address: NodeLayout.ownAddress, directory: tree.path, nodeExecutable: "")
    var host = RabbitMQHost(place, try await tree.find(home: "4.8.0"))
    host.next = try await tree.find(home: "4.9.0")
    let layout = NodeLayout(octet: 1, nodeCount: 3, directory: tree.path)
    return ErlangCall(hosts: [host], layout: RabbitMQLayout(layout), token: "questions")
  }

  private func failure(
    _ call: ErlangCall, _ node: NodeID, timeout: Duration = .seconds(60)
  ) async throws -> SystemFailure {
    try #require(
      await #expect(throws: SystemFailure.self) {
        try await call.lines("<<>>", on: node, asking: "its queue status", timeout: timeout)
      })
  }

  @Test func aRefusalSaysWhatWasAskedOfWhichVersion() async throws {
    let call = try await call("cat >/dev/null; echo '{error,undef}'")
    call.upgraded.note(try #require(call.hosts[0].next), of: NodeID(2))
    for (node, version) in [(NodeID(1), "4.8.0"), (NodeID(2), "4.9.0")] {
      let text = try await failure(call, node).description
      #expect(text.hasPrefix("asked \(node) (RabbitMQ \(version)) for its queue status: "))
      #expect(text.contains("{error,undef}"))
    }
  }

  @Test func silenceEndsAndSaysTheSame() async throws {
    let failure = try await failure(
      call("exec sleep 300"), NodeID(1), timeout: .seconds(1))
    #expect(failure.kind == .timedOut)
    #expect(
      failure.description
        == "n1 (RabbitMQ 4.8.0) did not answer a request for its queue status within 1 s")
  }
}
