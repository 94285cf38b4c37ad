import Harness
import Liar
import Operations
import TestClusters
import TestSupport
import Testing
import Workloads

extension LiveLiarTests {
  @Suite struct StreamAndRoutingLieTests {
    private static let streamLies: [(Lie?, Guarantee?)] = [
      (nil, nil), (.dropsConfirmed, .atLeastOnce), (.shiftsOffset, .stableOffsets),
      (.swallowsDelivery, .noSkips), (.corruptsBody, .integrity),
      (.neverConfirms, .confirmProtocol),
    ]

    /// The only publisher's later messages are end markers, which the account does not list.
    private func expectTrueLosses(in trial: LieTrial) {
      let load = (0..<UInt32(trial.attempts)).map {
        "\(MessageID(client: ClientID(0), sequence: $0))"
      }
      let truth = trial.trueLosses.intersection(load)
      #expect(trial.lost.subtracting(truth) == [])
      #expect(truth.subtracting(trial.lost).subtracting(trial.unaccounted) == [])
    }

    /// Retention removes most of this stream before its final read.
    @Test(arguments: streamLies.prefix(LyingBrokerTests.areAll ? .max : 3))
    func aStreamOnRabbitMQ(lie: Lie?, expected: Guarantee?) async throws {
      let settings = LieSettings(
        parameters: [("publish-interval-ns", 10_000_000)], kinds: [.stream],
        queueArguments: [
          "x-max-length-bytes": .integer(40_000),
          "x-stream-max-segment-size-bytes": .integer(8_000),
        ])
      let trial = try await LieTrial.shared(
        LyingBroker(lie, period: 7), settings: settings, in: ScratchDirectory())
      #expect(trial.words.hasPrefix(lie == nil ? "valid" : "invalid"), "\(trial.words)")
      if let expected { #expect(trial.violated.contains(expected.rawValue)) }
      if lie == nil || lie == .dropsConfirmed { expectTrueLosses(in: trial) }
    }

    /// The liar confirms what it swallowed a hundred publishes later, long after the deadline.
    @Test func aStreamLosesWhatWasConfirmedLate() async throws {
      let settings = LieSettings(
        parameters: [("publish-interval-ns", 10_000_000)], confirm: .milliseconds(500),
        kinds: [.stream])
      var broker = LyingBroker(.dropsConfirmed, period: 7)
      broker.confirmLag = 100
      let trial = try await LieTrial.shared(broker, settings: settings, in: ScratchDirectory())
      #expect(trial.words.hasPrefix("invalid") && trial.lateConfirms > 0, "\(trial.words)")
      expectTrueLosses(in: trial)
      #expect(!trial.lost.isEmpty)
    }

    @Test(arguments: [Lie.ignoresBind, .ignoresUnbind])
    func bindings(lie: Lie) async throws {
      let settings = LieSettings(
        workload: RoutingWorkload.self,
        parameters: [("bind-interval-ns", 100_000_000), ("route-interval-ns", 20_000_000)])
      let trial = try await LieTrial.own(
        LyingBroker(lie, period: 2), settings: settings, in: ScratchDirectory())
      // A queue whose bind was ignored misses confirmed messages that it was owed.
      let expected: [Guarantee] = lie == .ignoresBind ? [.atLeastOnce, .routing] : [.routing]
      #expect(Set(trial.violated) == Set(expected.map(\.rawValue)), "\(trial.words)")
    }
  }
}
