package import CanonicalJSON
package import Configurations

/// What an assessment knows from the user's files rather than from its runs.
package struct AssessedMigration: Sendable, JSONRecord {
  /// Nil without definitions.
  package var survey: QueueSurvey?
  /// Nil if no definitions are proposed.
  package var trial: ProposalTrial?
  package var warnings: [String] = []
  package var sharedTests: [SharedTest] = []
  /// The command that tests the move itself; nil without definitions and a target version.
  package var rehearsal: String?

  package init() {}

  /// The ids of the groups for which the test queues of a group stand, starting with its own.
  package func groups(testedAs id: Int) -> [Int] {
    [id] + (sharedTests.first { $0.tested == id }?.others ?? [])
  }

  /// Such as `orders@shop and 4 more`: the user's queues for which those test queues stand.
  package func queueNames(testedAs id: Int) -> String? {
    let ids = Set(groups(testedAs: id))
    let groups = survey?.groups.filter { ids.contains($0.id) } ?? []
    guard let members = groups.first(where: { $0.id == id })?.members.first,
      let first = members.queues.first
    else { return nil }
    let others = groups.reduce(-1) { $0 + $1.count }
    return members.qualified(first) + (others > 0 ? " and \(Readable.count(others)) more" : "")
  }

  package static let codec = JSONCodec<Self>.object { field in
    var migration = Self()
    migration.warnings = try field("warnings", \.warnings, .list(.string))
    migration.trial = try field("proposal", \.trial, .optional(.record))
    migration.survey = try field("installation", \.survey, .optional(.record))
    migration.sharedTests = try field("shared_tests", \.sharedTests, .list(.record), ifMissing: [])
    migration.rehearsal = try field("rehearsal", \.rehearsal, .optional(.string), ifMissing: nil)
    return migration
  }
}

extension QueueSurvey.Members {
  /// The name of one of these queues, as `--like` takes it.
  package func qualified(_ name: String) -> String { vhost == "/" ? name : "\(name)@\(vhost)" }
}

/// The proposed definitions, and what a test node made of them.
package struct ProposalTrial: Sendable, JSONRecord {
  /// Whether the imported queues had the intended settings and routes.
  package enum Outcome: String, Sendable, CaseIterable {
    case verified, failed
    case notTried = "not-tried"
  }

  package static let fileName = "quorum-definitions.json"

  package let queues: Int
  package let policies: [ProposedPolicy]
  package let omittedBindings: Int
  /// What it leaves out or replaces, apart from the queues that move.
  package var differences: [InstallationItem] = []
  /// The lines that rabbitmq.conf needs.
  package var settings: [String] = []
  /// The virtual hosts whose default queue type can be quorum after the move.
  package var quorumDefaults: [String] = []
  package var outcome = Outcome.notTried
  /// What differed, or why it was not tried.
  package var details = ["the assessment ended first"]
  package var version = ""
  package var importedQueues = 0
  /// How many messages were routed through both the export and the proposal.
  package var probes = 0
  /// The bindings outside the sample, or of exchanges that need a plugin.
  package var untriedBindings = 0

  package init(_ proposal: MigrationProposal) {
    self.init(
      queues: proposal.queues.count, policies: proposal.policies,
      omittedBindings: proposal.omittedBindings)
    (differences, settings) = (proposal.differences, proposal.settings)
    quorumDefaults = proposal.vhostsFitForQuorumDefault
  }

  package init(queues: Int, policies: [ProposedPolicy], omittedBindings: Int) {
    self.queues = queues
    self.policies = policies
    self.omittedBindings = omittedBindings
  }

  package var sentence: String {
    let share = importedQueues < queues ? "a sample of \(importedQueues) of " : ""
    let untried =
      untriedBindings == 0
      ? "" : "; \(Readable.counted(untriedBindings, "binding was", "bindings were")) not tried"
    let routes =
      probes == 0
      ? "" : ", and routed \(Readable.counted(probes, "test message")) as your export does"
    return switch outcome {
    case .verified:
      "RabbitMQ \(version) imported \(share)the \(Readable.counted(queues, "proposed queue")) "
        + "with the intended settings\(routes)\(untried)."
    case .failed: "The proposed definitions failed on RabbitMQ \(version): \(details.first ?? "")"
    case .notTried: "The proposed definitions were not tried: \(details.first ?? "")."
    }
  }

  package static let codec = JSONCodec<Self>.object { field in
    var trial = try Self(
      queues: field("queues", \.queues, .count),
      policies: field("policies", \.policies, .list(.record)),
      omittedBindings: field("omitted_bindings", \.omittedBindings, .count))
    trial.outcome = try field("outcome", \.outcome, .choice)
    trial.details = try field("details", \.details, .list(.string))
    trial.version = try field("rabbitmq_version", \.version, .string)
    trial.importedQueues = try field("imported_queues", \.importedQueues, .count)
    trial.probes = try field("probes", \.probes, .count, ifMissing: 0)
    trial.untriedBindings = try field("untried_bindings", \.untriedBindings, .count, ifMissing: 0)
    trial.differences = try field("differences", \.differences, .list(.record), ifMissing: [])
    trial.settings = try field("settings", \.settings, .list(.string), ifMissing: [])
    trial.quorumDefaults = try field(
      "quorum_default_vhosts", \.quorumDefaults, .list(.string), ifMissing: [])
    return trial
  }
}
