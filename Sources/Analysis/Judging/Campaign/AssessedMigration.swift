package import CanonicalJSON
package import Configurations

/// What an assessment knows from the user's files rather than from its runs.
package struct AssessedMigration: Sendable, JSONRecord {
  /// Nil without definitions.
  package var survey: QueueSurvey?
  /// Nil if no definitions are proposed.
  package var trial: ProposalTrial?
  package var warnings: [String] = []

  package init() {}

  package static let codec = JSONCodec<Self>.object { field in
    var migration = Self()
    migration.warnings = try field("warnings", \.warnings, .list(.string))
    migration.trial = try field("proposal", \.trial, .optional(.record))
    migration.survey = try field("installation", \.survey, .optional(.record))
    return migration
  }
}

/// The proposed definitions, and what a test node made of them.
package struct ProposalTrial: Sendable, JSONRecord {
  /// Whether the imported queues had the intended settings.
  package enum Outcome: String, Sendable, CaseIterable {
    case verified, failed
    case notTried = "not-tried"
  }

  package static let fileName = "quorum-definitions.json"

  package let queues: Int
  package let policies: [ProposedPolicy]
  package let omittedBindings: Int
  package var outcome = Outcome.notTried
  /// What differed, or why it was not tried.
  package var details = ["the assessment ended first"]
  package var version = ""
  package var importedQueues = 0

  package init(queues: Int, policies: [ProposedPolicy], omittedBindings: Int) {
    self.queues = queues
    self.policies = policies
    self.omittedBindings = omittedBindings
  }

  package var sentence: String {
    let share = importedQueues < queues ? "a sample of \(importedQueues) of " : ""
    return switch outcome {
    case .verified:
      "RabbitMQ \(version) imported \(share)the \(Readable.counted(queues, "proposed queue")) "
        + "and reported the intended settings."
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
    return trial
  }
}
