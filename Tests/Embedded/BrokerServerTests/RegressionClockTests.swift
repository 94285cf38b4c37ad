import AMQP
import BrokerServer
import Glibc
import TestNeeds
import TestSupport
import Testing

/// The clock of a node's process goes on across restarts.
@Suite(.needs(.processes, gate: .extended)) struct RegressionClockTests {
  @Test func aMessageExpiresWhileItsNodeIsDown() async throws {
    let directory = try ScratchDirectory()
    let settings = try NodeProcess.cluster(1, in: directory)[0]
    let first = try await NodeProcess(settings, in: directory)
    let publisher = WireClient(settings.listen)
    _ = try await publisher.perform(.declare(QueueDeclaration(queue: "q", durable: true)))
    // The TTL of the first message is longer than a start takes.
    for expiration in ["3000", "3600000"] {
      var publication = Publication(routingKey: "q", body: Array(expiration.utf8))
      publication.properties.expiration = expiration
      #expect(try await publisher.perform(.publish(publication)) == .ok(.confirmed))
    }
    try await first.end(by: SIGKILL)
    try await Task.sleep(for: .seconds(3))

    let second = try await NodeProcess(settings, in: directory)
    let outcome = try await WireClient(settings.listen).perform(.get(queue: "q", noAck: true))
    try await second.end(by: SIGKILL)
    guard case .ok(.message(let message)) = outcome else {
      Issue.record("the queue is empty")
      return
    }
    #expect(message.properties.expiration == "3600000")
  }
}
