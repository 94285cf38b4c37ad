import ArgumentParser
import Evidence
import Program
import Nightly

/// The options of `stoat nightly` that submit a night to Slurm.
struct SlurmArguments: ParsableArguments {
  @Flag(help: "Submit the night to Slurm as a job array, with a job that merges the shards.")
  var slurm = false

  @Option(help: "The number of shards for --slurm. (default: 4)")
  var shards: Int?

  @Option(
    parsing: .unconditionalSingleValue,
    help: "An option for sbatch, such as --time=2:00:00; may be repeated. (default: none)")
  var sbatchOption: [String] = []

  var isRequested: Bool { slurm }

  func validate() throws {
    if !slurm, shards != nil || !sbatchOption.isEmpty {
      throw ValidationError("--shards and --sbatch-option require --slurm")
    }
    if let shards, !(1...Shard.maximumCount).contains(shards) {
      throw ValidationError("--shards takes 1 to \(Shard.maximumCount), not \(shards)")
    }
    if let option = sbatchOption.first(where: { !$0.hasPrefix("-") }) {
      throw ValidationError(
        "--sbatch-option takes an option with its value, such as --time=2:00:00, not \"\(option)\"")
    }
  }

  /// Stores the plan, submits its shards and prints the jobs. The caller holds the store's lock.
  /// `arguments` are added to each shard's `stoat nightly`.
  func submit(
    file: String, store: NightStore, plan: NightPlan, passing arguments: [String]
  ) async throws {
    let submission = SlurmSubmission(
      program: RunLinks.canonical("/proc/self/exe"), file: Paths.absolute(file),
      arguments: arguments, shards: shards ?? 4, slurm: try Slurm(options: sbatchOption))
    let receipt = try await submission.submit(plan, to: store)
    Terminal.say(Terminal.printable(receipt.text))
  }
}
