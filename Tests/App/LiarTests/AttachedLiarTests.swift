import Harness
import Hosts
import Liar
import TestClusters
import TestSupport
import Testing

extension LiveLiarTests {
  /// `stoat compare --attach` against lying proxies in front of one shared RabbitMQ node.
  @Suite struct AttachedLiarTests {
    @Test func liesAreFoundOnAClusterOfOthers() async throws {
      let broker = try SharedCluster.current
      let lies = LyingBrokerTests.areAll ? Lie.ofQueues : LyingBrokerTests.attached
      // Each trial has its own proxy and queues, and mostly waits.
      let concurrency = LyingBrokerTests.areAll ? 1 : 4
      try await withThrowingTaskGroup(of: Void.self) { group in
        for (index, lie) in lies.enumerated() {
          if index >= concurrency { try await group.next() }
          group.addTask {
            let trial = try await LieTrial.attached(
              LyingBroker(lie, period: lie.period), settings: lie.settings, to: broker,
              in: ScratchDirectory())
            expectFound(lie, in: trial)
            #expect(trial.words.contains(lie.guarantee.rawValue), "\(lie): \(trial.words)")
          }
        }
        try await group.waitForAll()
      }
    }

    @Test func anHonestProxyIsNeverAccused() async throws {
      let broker = try SharedCluster.current
      for seed in 1...(LyingBrokerTests.areAll ? 20 : 1) as ClosedRange<UInt64> {
        var settings = [.requeuing, .usual, .getting][Int(seed) % 3] as LieSettings
        settings.seed = seed
        let trial = try await LieTrial.attached(
          LyingBroker(nil), settings: settings, to: broker, in: ScratchDirectory())
        #expect(trial.violated == [], "\(trial.words)")
        #expect(trial.ending == .exited(0), "\(trial.words)")
      }
    }
  }
}
