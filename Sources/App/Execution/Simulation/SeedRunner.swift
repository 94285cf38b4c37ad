import Harness
import Program
package import Planning

/// Simulates seeds in parallel, and hands over their results in order.
package struct SeedRunner: Sendable {
  let options: PlanOptions
  let system: SystemSpec
  let drawsFaults: Bool
  let keepsPartitionHandling: Bool
  let jobs: Int?
  /// Whether every drawn step is attempted, as in earlier releases, whose digests then stay valid.
  package var attemptsEveryStep = false

  package init(
    options: PlanOptions, system: SystemSpec, drawsFaults: Bool, keepsPartitionHandling: Bool,
    jobs: Int?
  ) {
    self.options = options
    self.system = system
    self.drawsFaults = drawsFaults
    self.keepsPartitionHandling = keepsPartitionHandling
    self.jobs = jobs
  }

  package func spec(of seed: UInt64) -> RunSpec {
    var plan = options.simulatedPlan(
      seed: seed, drawsFaults: drawsFaults, keepsPartitionHandling: keepsPartitionHandling)
    // Whether a drawn step can act depends on the others, so the run skips one that cannot.
    for place in plan.schedule.steps.indices where drawsFaults && !attemptsEveryStep {
      plan.schedule.steps[place].isOptional = true
    }
    return RunSpec(plan: plan, system: system)
  }

  package func run(_ seeds: [UInt64], take: (UInt64, Result<SeedTrial, any Error>) -> Void) async {
    await ParallelWork(seeds, jobs: jobs).forEach {
      seed -> (UInt64, Result<SeedTrial, any Error>) in
      do {
        return (seed, .success(try await SeedTrial.simulate(spec(of: seed))))
      } catch {
        return (seed, .failure(error))
      }
    } take: { seed, result in
      take(seed, result)
    }
  }

  /// The index of the first seed in which `finder` reports a violation.
  package func firstIndex(in seeds: [UInt64], foundBy finder: Complaint.Finder) async -> Int? {
    // Small batches, because the seeds after a find are wasted.
    let batch = 4 * ParallelWork(seeds, jobs: jobs).atATime
    for start in stride(from: 0, to: seeds.count, by: batch) {
      var found: UInt64?
      await run(Array(seeds[start...].prefix(batch))) { seed, result in
        let complaints = (try? result.get())?.complaints ?? []
        if found == nil, complaints.contains(where: { $0.finder == finder }) { found = seed }
      }
      if let found { return seeds.firstIndex(of: found) }
    }
    return nil
  }
}
