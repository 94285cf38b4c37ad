import Configurations
import Environment
import Execution
import Harness
import Judging
import Planning
import Program
import Systems

/// Imports proposed definitions into one local node that has the user's configuration and the
/// proposed settings.
struct ProposalImport: Sendable {
  /// A node declares a few dozen quorum queues per second, and each takes memory.
  private static let mostQueues = 200

  private let proposal: MigrationProposal
  private var spec: RunSpec

  init(_ proposal: MigrationProposal, baseline: TestPlan, on system: SystemSpec) {
    self.proposal = proposal
    spec = RunSpec(plan: baseline, system: system)
    (spec.system.hosts, spec.system.cuts, spec.system.upgradeTo) = (nil, .relay, nil)
    (spec.plan.cluster.nodes, spec.plan.cluster.partitionHandling) = (1, .ignore)
    spec.plan.cluster.configuration.settings.removeAll {
      $0.key.hasPrefix("cluster_partition_handling.")
    }
    spec.plan.cluster.configuration.set(proposal.confSettings)
  }

  /// Fills in the outcome of `trial`. `target` is the version for which the proposal was made.
  func run(_ trial: inout ProposalTrial, for target: String, on worker: RunWorker) async {
    guard let version = try? await spec.system.resolved().version else {
      return trial.details = ["the assessed system is not a RabbitMQ that this machine can start"]
    }
    guard version.fields(separatedBy: ".").prefix(2) == target.fields(separatedBy: ".").prefix(2)
    else {
      return trial.details = ["it is for RabbitMQ \(target), and the test nodes run \(version)"]
    }
    let sample = proposal.sample(of: Self.mostQueues)
    (trial.version, trial.importedQueues) = (version, sample.queues.count)
    (trial.probes, trial.untriedBindings) = (sample.probeCount, sample.untriedBindings)
    do {
      trial.details = try await worker.withCluster(of: spec, named: "proposal") { system in
        guard let node = system as? RabbitMQSystem else {
          throw SystemFailure(.failed, "the node is not RabbitMQ")
        }
        return Array(try await node.differences(afterImporting: sample, of: proposal).prefix(10))
      }
    } catch {
      trial.details = [CommandFailure(error).message]
    }
    trial.outcome = trial.details.isEmpty ? .verified : .failed
  }
}
