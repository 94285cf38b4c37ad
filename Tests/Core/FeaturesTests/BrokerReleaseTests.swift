import Features
import Operations
import Testing

@Suite struct BrokerReleaseTests {
  private func release(_ text: String) throws -> BrokerRelease { try #require(BrokerRelease(text)) }

  @Test func releasesAreOrderedByNumber() throws {
    let ordered = try ["3.8.9", "3.8.10", "3.10", "3.10.8", "4.1.0-rc.1", "4.10.0"].map(release)
    #expect(ordered.reversed().sorted() == ordered)
  }

  @Test(arguments: ["", "4", "latest", "2.8.7", "v4.2"])
  func aTextWithoutASeriesIsNoRelease(text: String) {
    #expect(BrokerRelease(text) == nil)
  }

  @Test(
    arguments: [
      ("3.8.9", [.plain, .mirrored, .quorum]), ("3.9.0", [.plain, .mirrored, .quorum, .stream]),
      ("3.13.7", [.plain, .mirrored, .quorum, .stream]), ("4.0.5", [.plain, .quorum, .stream]),
    ] as [(String, [QueueKind])])
  func queueTypes(version: String, types: [QueueKind]) throws {
    #expect(try release(version).queueTypes == types)
  }

  @Test(arguments: [
    ("3.7.28", "metadata in Mnesia"), ("3.10.8", "metadata in Mnesia"),
    ("4.0.5", "metadata in Mnesia or Khepri, at most 20 redeliveries by a quorum queue"),
    (
      "4.3.6",
      "metadata in Khepri, partition handling without effect, at most 20 redeliveries by a quorum "
        + "queue"
    ),
  ])
  func summary(version: String, summary: String) throws {
    #expect(try release(version).featureSummary == summary)
  }

  @Test(arguments: [
    ("3.8.9", "3.10.8", true), ("3.10.8", "3.8.9", false), ("3.10.8", "3.10.8", false),
    ("4.0.5", "4.3.6", false), ("4.2.1", "4.3.6", true), ("3.10.8", "4.0.5", false),
    ("3.13.7", "4.0.5", true),
  ])
  func upgrades(from: String, to: String, isPossible: Bool) throws {
    #expect(try (release(to).obstacle(toUpgradeFrom: release(from)) == nil) == isPossible)
  }

  @Test(arguments: [
    ("4.0.5", "4.3.6", "4.0.5 -> 4.2 -> 4.3.6"), ("3.13.7", "4.3.6", "3.13.7 -> 4.2 -> 4.3.6"),
    ("3.10.8", "4.0.5", "3.10.8 -> 3.11.18 -> 3.12 -> 3.13 -> 4.0.5"),
    ("3.8.9", "3.12.1", "3.8.9 -> 3.9 -> 3.10 -> 3.11.18 -> 3.12.1"),
  ])
  func aRefusedUpgradeNamesItsPath(from: String, to: String, path: String) throws {
    #expect(try release(to).obstacle(toUpgradeFrom: release(from))?.hasSuffix(path) == true)
  }

  @Test(arguments: [
    ("3.7.5", "3.9.29", "3.7.18 3.8"), ("3.8.9", "3.10.8", "3.9"), ("3.10.8", "3.11.5", ""),
    ("3.11.17", "3.13.7", "3.11.18 3.12"), ("3.11.18", "3.12.13", ""), ("3.13.7", "4.2.5", ""),
  ])
  func stopsOfARollingUpgrade(from: String, to: String, stops: String) throws {
    let found = try release(to).upgradeStops(from: release(from))
    #expect(found.map(\.description).joined(separator: " ") == stops)
  }

  @Test(arguments: [
    ("mqtt.default_user", "3.13.7", false), ("mqtt.default_user", "4.0", true),
    ("mqtt.default_user", "4.3.6", true), ("ssl_options.cacerts.$name", "4.2.5", true),
    ("default_queue_type", "3.13.2", true), ("default_queue_type", "3.13.3", false),
    ("default_queue_type", "3.13", false), ("channel_max", "4.3.6", false),
  ])
  func removedConfKeys(key: String, version: String, isRemoved: Bool) throws {
    #expect(try release(version).removedConfKeys.contains(key) == isRemoved)
  }
}
