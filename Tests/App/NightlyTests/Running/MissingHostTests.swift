import Execution
import Testing

@testable import Nightly

/// Each attempt of a `ScriptedNight` takes a minute.
@Suite struct MissingHostTests {
  @Test func otherCellsRunWhileTheNightWaits() async throws {
    let night = try ScriptedNight(budget: .seconds(3_600))
    _ = try await night.runner { key, earlier in
      if key == "a-1", earlier < 30 { throw HostFailure(.beforeRun, "host mq2: down") }
    }.run()
    #expect(night.attempts.prefix(5) == ["canary-1", "a-1", "b-1", "a-1", "b-2"])
    #expect(try night.stored().records.count { $0.state == .finished } == 5)
    #expect(try night.record("a-1")?.errors == ["host mq2: down"])
  }

  @Test(arguments: [
    (Duration.seconds(1_800), false, 30), (.seconds(1_800), true, 30), (nil, false, 17),
  ])
  func theWaitEnds(budget: Duration?, isOpenEnded: Bool, attempts: Int) async throws {
    let night = try ScriptedNight(budget: budget, isOpenEnded: isOpenEnded)
    let status = try await night.runner { key, _ in
      // The disk of a host must not be taken for that of the store.
      if key.hasPrefix("a") { throw HostFailure(.beforeRun, "host mq2: No space left on device") }
    }.run()
    #expect(status.phase == .ended && night.attempts.count == attempts)
    #expect(try night.record("a-1")?.state == .failed && night.record("b-2")?.state == .finished)
  }
}
