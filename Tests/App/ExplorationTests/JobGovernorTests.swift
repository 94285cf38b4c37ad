import Testing

@testable import Diagnosis
@testable import Exploration
@testable import Hosts

@Suite struct JobGovernorTests {
  @Test(arguments: [
    (20, 0, 60, 4), (70, 0, 60, 3), (100, 0, 60, 2), (20, 900, 60, 2), (20, 0, 5, 3),
  ])
  func jobsFollowTheLoad(busyPercent: Int, lagMilliseconds: Int, seconds: Int, jobs: Int) throws {
    var governor = JobGovernor(jobs: 3, limit: 8)
    governor.observe(try figures(0, 0), at: .zero)
    governor.observe(
      try figures(busyPercent, 100 - busyPercent), lag: .milliseconds(lagMilliseconds),
      at: .seconds(seconds))
    #expect(governor.jobs == jobs)
  }

  @Test func oneIdleMinuteAddsNoJob() throws {
    var governor = JobGovernor(jobs: 2, limit: 8)
    governor.observe(try figures(0, 0), at: .zero)
    governor.observe(try figures(320, 80), at: .seconds(240))
    governor.observe(try figures(340, 160), at: .seconds(300))
    #expect(governor.jobs == 2)
  }

  private func figures(_ busy: Int, _ idle: Int) throws -> MachineFigures {
    try #require(MachineFigures(stat: "cpu \(busy) 0 0 \(idle) 0 0 0 0", load: "0.00"))
  }
}
