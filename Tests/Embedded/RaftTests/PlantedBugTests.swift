import TestNeeds
import Testing

@testable import Raft
@testable import RaftModels

/// M6 is in `PaperTests`: its schedule is rare.
@Suite("Planted mistakes")
struct PlantedBugTests {
  /// What random weather shows of each mistake.
  static let traces: [(bug: String, invariant: Invariant)] = [
    ("early-answer", .durability), ("early-answer", .leaderCompleteness),
    ("M3", .electionSafety), ("M3", .oneVote),
    ("M4", .oneVote), ("M4", .electionSafety), ("M5", .leaderCompleteness), ("M5", .logMatching),
    ("M7", .stateMachineSafety), ("leader-truncates", .leaderAppendOnly),
  ]

  @Test("Weather shows them", .needs(.time, gate: .extended), arguments: traces)
  func weather(name: String, invariant: Invariant) throws {
    let bug = try #require(PlantedRaftBugs.named.first { $0.name == name }?.bug)
    for seed in 1...40 as ClosedRange<UInt64> {
      var weather = Weather(members: 3, seed: seed, planted: bug)
      weather.blow(steps: 10_000, expected: invariant)
      if weather.group.violations[invariant] != nil { return }
    }
    Issue.record("\(name) was never seen in \(invariant)")
  }
}
