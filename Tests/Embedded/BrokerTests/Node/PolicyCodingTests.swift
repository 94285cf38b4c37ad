import AMQP
import Testing

@testable import Broker

/// Policies in the metadata log and its snapshots.
@Suite struct PolicyCodingTests {
  private static let definition = #"{"max-length":2}"#

  /// The layout of the versions that did not apply policies.
  private func writeReleasedPolicy(into writer: inout WireWriter) {
    writer.text("short")
    writer.text("^orders")
    writer.long(1)
    writer.text(Self.definition)
  }

  private var inactive: Policy {
    Policy(
      name: "short", pattern: "^orders", priority: 1, definition: Self.definition, isActive: false)
  }

  @Test func aReleasedLogEntryDecodesAsInactive() throws {
    var writer = WireWriter()
    writer.longLong(1)
    writer.octet(7)
    writeReleasedPolicy(into: &writer)
    let entry = try CatalogueEntry(writer.take())
    #expect(entry.command == CatalogueCommand.setPolicy(inactive))
  }

  @Test func aReleasedSnapshotStaysInactiveBesideAnActivePolicy() throws {
    var writer = WireWriter()
    // No nodes or users, the last queue id, no queues or exchanges, and one policy.
    for number in [0, 0, 16, 0, 0, 1] as [UInt32] { writer.long(number) }
    writeReleasedPolicy(into: &writer)
    var reader = WireReader(writer.take())
    var catalogue = try reader.catalogue()
    #expect(catalogue.policies.all == [inactive])

    let active = Policy(
      name: "ttl", pattern: "^jobs", priority: 0, definition: #"{"message-ttl":5}"#,
      applyTo: .queues)
    catalogue.policies.set(active)
    var rewriter = WireWriter()
    rewriter.catalogue(catalogue)
    var rereader = WireReader(rewriter.take())
    let policies = try rereader.catalogue().policies
    #expect(policies.all == [inactive, active])
    #expect(policies.policy(forQueue: "orders", type: .classic) == nil)
    #expect(policies.policy(forQueue: "jobs", type: .classic)?.name == "ttl")
  }
}
