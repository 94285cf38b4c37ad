import Harness
import Hosts
import Liar
import TestClusters
import TestSupport
import Testing
import Workloads

extension LiveLiarTests.AttachedLiarTests {
  /// RabbitMQ drops by each policy and is not accused; a drop that no limit explains is found.
  @Test func aPolicyExcusesOnlyItsOwnDrops() async throws {
    let broker = try SharedCluster.current
    // With a delivery limit, RabbitMQ 3.10.8 itself sometimes exceeds a consumer's prefetch.
    let requeuing = LieSettings(
      workload: RequeueWorkload.self, parameters: [("dropped-per-mille", 0)],
      options: ["--kinds", "quorum", "--not-require", "prefetch"])
    let trials: [(lie: Lie?, settings: LieSettings, arguments: [String])] = [
      (nil, .slow, ["x-message-ttl=500"]),
      (nil, .slow, ["x-max-length=10"]),
      (nil, requeuing, ["x-delivery-limit=1"]),
      (.dropsConfirmed, .usual, ["x-message-ttl=2000", "x-max-length=50"]),
      (.forgetsRequeued, requeuing, ["x-delivery-limit=5"]),
    ]
    try await withThrowingTaskGroup(of: Void.self) { group in
      for (lie, base, arguments) in trials {
        var limited = base
        limited.options += arguments.flatMap { ["--queue-arg", $0] }
        let settings = limited
        group.addTask {
          let trial = try await LieTrial.attached(
            LyingBroker(lie), settings: settings, to: broker, in: ScratchDirectory())
          if let lie {
            expectFound(lie, in: trial)
          } else {
            #expect(trial.ending == .exited(0), "\(arguments): \(trial.words)")
            #expect(!trial.dropped.isEmpty && !trial.dropped.contains(0), "\(arguments)")
          }
        }
      }
      try await group.waitForAll()
    }
  }
}
