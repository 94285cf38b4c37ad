import Environment
import Glibc
import Harness
import Hosts
import Liar
import Operations
import Scenarios
import Systems
import TestNeeds
import TestSupport
import Testing

/// The whole program against brokers that lie, each in one way: a real broker behind a proxy.
@Suite(.needs(.rabbitMQ, gate: .extended), .serialized) struct LyingBrokerTests {
  /// Those of CI; `make soak` sets STOAT_ALL_LIES and has them all told on every route.
  static let attached: [Lie] = [
    .dropsConfirmed, .corruptsBody, .duplicates, .reorders, .confirmsTwice, .repeatsTag,
    .flagsEverything, .breaksFrame,
  ]
  /// Those that CI has told on a cluster of their own.
  static let own: [Lie] = [.emptyWhileReady, .resurrects, .ignoresAcks]
  static var areAll: Bool { getenv("STOAT_ALL_LIES") != nil }

  @Test func liesAreFoundOnAClusterOfOurOwn() async throws {
    // `orphansAreFound` tells that one.
    for lie in Self.areAll ? Lie.ofQueues : Self.own where lie != .ignoresAcks {
      let trial = try await LieTrial.own(
        LyingBroker(lie, period: lie.period), settings: lie.settings, in: ScratchDirectory())
      expectFound(lie, in: trial)
    }
  }

  /// What scripts/matrices/hunt.yaml looks for is found if it is there: on one node, and in `make
  /// soak` under the faults of the hunt, too.
  @Test func orphansAreFound() async throws {
    var trials = [
      try await LieTrial.own(
        LyingBroker(.ignoresAcks, period: Lie.ignoresAcks.period),
        settings: Lie.ignoresAcks.settings, in: ScratchDirectory())
    ]
    if Self.areAll {
      trials.append(
        try await LieTrial.cluster(
          .ignoresAcks, period: 200, under: try #require(ScenarioLibrary.named("flapping")),
          in: ScratchDirectory()))
    }
    for trial in trials {
      expectFound(.ignoresAcks, in: trial)
      #expect(trial.violated.contains(Guarantee.noOrphans.rawValue), "\(trial.words)")
    }
  }

  /// A lie that is armed and never told is not found.
  @Test func aLieThatIsNeverToldIsNotFound() async throws {
    let trial = try await LieTrial.own(
      LyingBroker(.dropsConfirmed, period: 1_000_000), settings: .usual, in: ScratchDirectory())
    #expect(trial.lies == 0)
    #expect(trial.violated == [], "\(trial.words)")
  }
}

func expectFound(_ lie: Lie, in trial: LieTrial) {
  #expect(trial.lies > 0, "\(lie) was never told: \(trial.words)")
  #expect(
    trial.violated.contains(lie.guarantee.rawValue), "\(lie): \(trial.violated) \(trial.words)")
  guard let ending = trial.ending else { return }
  if trial.isDecisive {
    #expect(ending == .exited(1), "\(lie): \(trial.words)")
  } else {
    #expect(ending == .exited(0), "\(lie): \(trial.words)")
    #expect(trial.words.contains("but not required"), "\(lie): \(trial.words)")
  }
}
