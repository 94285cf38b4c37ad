import Environment
import Harness
import Operations
import SystemControl
import TestNeeds
import Testing

@testable import Systems

/// Where a cluster is that already runs, and what its brokers can do.
@Suite(.needs(.processes, gate: .attached)) struct AttachedAddressTests {
  @Test func whatIsLeftOutHasTheBrokersDefaults() throws {
    let address = try AttachedAddress(parsing: "amqp://host")
    #expect(address.host == "host")
    #expect(address.port == 5672)
    #expect(address.credentials == Credentials(user: "guest", password: "guest"))
  }

  @Test func everyPartIsRead() throws {
    let address = try AttachedAddress(parsing: "amqp://us%40er:p%3Aw:x@10.0.0.1:25672/v%2Fh")
    #expect(address.host == "10.0.0.1")
    #expect(address.port == 25_672)
    #expect(
      address.credentials == Credentials(user: "us@er", password: "p:w:x", virtualHost: "v/h"))
    #expect(try AttachedAddress(parsing: "amqp://h/").credentials.virtualHost.isEmpty)
  }

  @Test(
    arguments: [
      ("AMQP://h", "guest", "/", []), ("Amqps://h/v", "guest", "v", []),
      ("amqp://h?heartbeat=30", "guest", "/", ["heartbeat"]),
      ("amqp://u:p@h:1/%2F?heartbeat=30&frame_max=8192", "p", "/", ["heartbeat", "frame_max"]),
      ("amqp://h?cacertfile=/ca.pem", "guest", "/", ["cacertfile"]),
      ("amqps://h?verify=verify_none", "guest", "/", ["verify"]),
      ("amqp://u:a?b#c@h", "a?b#c", "/", []),
      ("amqp://u:\u{301}p@h/\u{301}v", "\u{301}p", "\u{301}v", []),
    ] as [(String, String, String, [String])])
  func commonSpellingsAreRead(
    uri: String, password: String, virtualHost: String, ignored: [String]
  ) throws {
    let address = try AttachedAddress(parsing: uri)
    #expect(address.host == "h")
    #expect(address.credentials.password == password)
    #expect(address.credentials.virtualHost == virtualHost)
    #expect(address.ignoredParameters == ignored)
  }

  @Test func tlsParametersApplyWhereOptionsAreAbsent() throws {
    let address = try AttachedAddress(
      parsing: "amqps://h?cacertfile=/a%20b&certfile=c&keyfile=k&server_name_indication=n"
        + "&verify=verify_peer")
    #expect(address.ignoredParameters.isEmpty)
    #expect(
      address.tlsSettings(preferring: TLSSettings())
        == TLSSettings(authorities: "/a b", certificate: "c", key: "k", serverName: "n"))
    #expect(
      address.tlsSettings(preferring: TLSSettings(certificate: "own"))
        == TLSSettings(authorities: "/a b", certificate: "own", serverName: "n"))
  }

  @Test func encryptedOnesHaveAPortOfTheirOwn() throws {
    let address = try AttachedAddress(parsing: "amqps://h")
    #expect(address.isEncrypted && address.port == 5671)
    #expect(try AttachedAddress(parsing: "amqps://h:1").port == 1)
    #expect(try !AttachedAddress(parsing: "amqp://h").isEncrypted)
  }

  @Test(
    arguments: [
      ("host:5672", "looks like amqp://"), ("amqpss://host", "amqps:// for TLS"),
      ("amqp://", "no host"), ("amqp://host:0", "not a port"), ("amqp://host:x", "not a port"),
      ("amqp://a:b:c", "no host"), ("amqp://%zz@host", "percent-encoded"),
      ("amqp://%ff@host", "not valid UTF-8"), ("amqp://u%4@host", "percent"),
      ("amqp://u:12/secret@host", "virtual host"), ("amqp://h//", "/%2F"),
      ("amqp://h/v?heartbeat", "invalid query"), ("amqp://[::1]:5672", "IPv6"),
      ("amqp://%+1@host", "percent-encoded"),
    ])
  func whatIsNoAddressIsRefused(uri: String, reason: String) {
    let failure = #expect(throws: SystemFailure.self) { try AttachedAddress(parsing: uri) }
    #expect(failure?.description.contains(reason) == true, "\(failure?.description ?? "")")
  }

  /// Wherever the password stands in what is malformed, no message has it.
  @Test(
    arguments: [
      "amqp:user:SECRET@host", "amqpss://user:SECRET@host", "amqps://user:SECRET",
      "amqp://user:SECRET", "user:SECRET@host",
      "amqp://user:12/SECRET@host", "amqp://user:SECRET%zz@host", "amqp://user:SECRET%ff@host",
      "amqp://user:SECRET@host:x", "amqp://user:SECRET@", "amqp://u:SECRET@h:1:2", "SECRET",
      "amqp://user:pass@host/SECRET@x", "amqp://user:pass@host:SECRET",
      "amqp://user:12/a?SECRET=b@host", "amqp://user:12?SECRET",
    ])
  func noMessageQuotesTheAddress(uri: String) {
    let failure = #expect(throws: SystemFailure.self) { try AttachedAddress(parsing: uri) }
    #expect(failure?.description.contains("SECRET") == false, "\(failure?.description ?? "")")
  }

  private func queue(_ kind: QueueKind) -> QueuePlan {
    QueuePlan(
      id: QueueID(0), name: "q", kind: kind,
      mirroring: Mirroring(replicas: 0, syncMode: .manual, promoteOnFailure: .always),
      groupSize: 0, required: [])
  }

  @Test(
    arguments: [
      ("RabbitMQ", "3.10.8", true), ("RabbitMQ", "3.13.7", true), ("RabbitMQ", "4.0.2", false),
      ("RabbitMQ", "4.1.0-beta.1", false), ("LavinMQ", "2.0.0", false), ("RabbitMQ", "dev", false),
    ])
  func mirroredQueuesEndedWithThreeThirteen(product: String, version: String, hasThem: Bool) {
    let greeting = BrokerGreeting(product: product, version: version)
    #expect(greeting.hasMirroredQueues == hasThem)
    #expect(throws: Never.self) { try greeting.check([queue(.plain), queue(.quorum)]) }
    if hasThem {
      #expect(throws: Never.self) { try greeting.check([queue(.mirrored)]) }
    } else {
      let failure = #expect(throws: SystemFailure.self) { try greeting.check([queue(.mirrored)]) }
      #expect(failure?.description.contains("--queue-types classic,quorum") == true)
    }
  }

  @Test func anythingElseThanAGreetingIsNone() {
    #expect(BrokerGreeting.read([]) == nil)
    #expect(BrokerGreeting.read(Array("HTTP/1.1 400 Bad Request\r\n\r\n".utf8)) == nil)
    #expect(BrokerGreeting.read([1, 0, 0, 0, 0, 0, 4, 0, 10, 0, 11, 206]) == nil)
  }
}
