import Foundation
import TestNeeds
import Testing

@testable import Raft
@testable import RaftModels

@Suite("Any weather")
struct WeatherTests {
  /// `STOAT_RAFT_SEEDS` makes the run longer: each seed is 10,000 steps, a million in all without.
  static let seeds = ProcessInfo.processInfo.environment["STOAT_RAFT_SEEDS"].flatMap(UInt64.init)

  @Test(
    "The guarantees of Raft hold whatever happens", .needs(.time, gate: .extended),
    arguments: [3, 5])
  func holds(members: Int) {
    var (entries, changes, restores, terms) = (0, 0, 0, 0)
    for seed in 1...(Self.seeds ?? 50) {
      var weather = Weather(members: members, seed: seed)
      weather.blow(steps: 10_000)
      weather.calm()
      #expect(weather.group.violation == nil, "seed \(seed)")
      entries += weather.group.truth.count
      changes += weather.changes
      restores += weather.group.restores
      terms += weather.group.leaders.count
    }
    print(members, "entries", entries, "changes", changes, "restores", restores, "terms", terms)
    #expect(entries > 1_000 && changes > 10 && restores > 10 && terms > 10)
  }
}
