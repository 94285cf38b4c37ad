import Broker
import Execution
import Planning
import Harness
import Operations
import Simulator
import TestNeeds
import Testing

/// Seeds in which planted mistakes were found, with the mistake and without it.
@Suite struct PlantedSeedTests {
  /// A seed that finds each bug. `scripts/soak/simulator` measures how many seeds that takes.
  static let finds: [(bug: String, seed: UInt64)] = [
    ("M1", 1), ("M2", 1), ("M3", 1), ("M4", 5), ("M5", 1), ("M6", 3), ("M7", 3), ("M8", 1),
    ("no-match", 25), ("any-home", 1), ("early-answer", 1),
  ]

  private func complaints(_ seed: UInt64, _ planted: PlantedBugs) throws -> [Complaint] {
    var options = PlanOptions()
    options.kinds = [.plain, .quorum]
    let plan = options.simulatedPlan(seed: seed, drawsFaults: true)
    var settings = SimulationSettings(plan)
    settings.planted = planted
    return try SeedTrial(plan, settings: settings).complaints
  }

  @Test(.needs(.time), arguments: finds) func whoHasToFindAMistakeDoes(bug: String, seed: UInt64)
    throws
  {
    let finder = try #require(Complaint.Finder(ofPlanted: bug))
    let planted = try #require(PlantedBugs.named.first { $0.name == bug }?.bug)
    #expect(try complaints(seed, planted).contains { $0.finder == finder })
    #expect(try complaints(seed, []) == [])
  }

  /// `MirroredSeedTests` and `MirroredQueueWatchTests` cover those of mirrored queues.
  @Test(arguments: Invariant.allCases.filter { !$0.isAboutMirroring && !$0.isStepCheck })
  func someMistakeTrips(invariant: Invariant) {
    #expect(Self.finds.contains { Complaint.Finder(ofPlanted: $0.bug) == .invariant(invariant) })
  }

  /// Nobody is asked to find what is not there, and nothing is planted that nobody has to find.
  @Test func eachMistakeHasItsFinder() {
    for (name, _) in PlantedBugs.named {
      #expect(Complaint.Finder(ofPlanted: name) != nil, "\(name)")
    }
  }
}
