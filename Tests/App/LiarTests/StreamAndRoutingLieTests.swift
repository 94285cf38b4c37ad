import Harness
import Liar
import Operations
import TestSupport
import Testing
import Workloads

@Suite(.serialized) struct StreamAndRoutingLieTests {
  private static let streamLies: [(Lie?, Guarantee?)] = [
    (nil, nil), (.dropsConfirmed, .atLeastOnce), (.shiftsOffset, .stableOffsets),
    (.swallowsDelivery, .noSkips), (.corruptsBody, .integrity), (.neverConfirms, .confirmProtocol),
  ]

  /// Retention removes most of this stream before its final read.
  @Test(arguments: streamLies.prefix(LyingBrokerTests.areAll ? .max : 3))
  func aStreamOnRabbitMQ(lie: Lie?, expected: Guarantee?) async throws {
    let settings = LieSettings(
      parameters: [("publish-interval-ns", 10_000_000)], kinds: [.stream],
      queueArguments: [
        "x-max-length-bytes": .integer(40_000), "x-stream-max-segment-size-bytes": .integer(8_000),
      ])
    let trial = try await LieTrial.own(
      LyingBroker(lie, period: 7), settings: settings, in: ScratchDirectory())
    #expect(trial.words.hasPrefix(lie == nil ? "valid" : "invalid"), "\(trial.words)")
    if let expected { #expect(trial.violated.contains(expected.rawValue)) }
  }

  @Test(arguments: [Lie.ignoresBind, .ignoresUnbind])
  func bindings(lie: Lie) async throws {
    let settings = LieSettings(
      workload: RoutingWorkload.self,
      parameters: [("bind-interval-ns", 100_000_000), ("route-interval-ns", 20_000_000)])
    let trial = try await LieTrial.own(
      LyingBroker(lie, period: 2), settings: settings, in: ScratchDirectory())
    #expect(trial.violated == [Guarantee.routing.rawValue], "\(trial.words)")
  }
}
