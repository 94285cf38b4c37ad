import Harness
import Hosts
import Liar
import TestSupport
import Testing

/// `stoat compare --attach` against lying proxies in front of one shared RabbitMQ node.
@Suite(.serialized, SharedBroker()) struct AttachedLiarTests {
  @Test func liesAreFoundOnAClusterOfOthers() async throws {
    let broker = try #require(SharedBroker.current)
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
    let broker = try #require(SharedBroker.current)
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

/// Boots one RabbitMQ node for all tests of a suite and stops it after them.
struct SharedBroker: SuiteTrait, TestScoping {
  @TaskLocal static var current: LoneBroker?

  @concurrent func provideScope(
    for test: Test, testCase: Test.Case?,
    performing function: @concurrent @Sendable () async throws -> Void
  ) async throws {
    let scratch = try ScratchDirectory()
    defer { withExtendedLifetime(scratch) {} }
    try await LoneBroker.run(in: scratch) { broker in
      try await Self.$current.withValue(broker) { try await function() }
    }
  }
}
