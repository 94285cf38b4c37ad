package import CanonicalJSON
package import Configurations
import Environment
package import Harness
package import Judging
import Operations

/// What `stoat assess --dry-run` prints: the user's queues, and the runs that would test them.
package struct AssessmentPreview {
  /// A planned run, with the name of its broker.
  package typealias Run = (plan: TestPlan, broker: String, estimate: Duration)

  private let assessment: Assessment
  private let proposal: ProposalTrial?
  private let runs: [Run]
  private let total: Duration

  package init(_ assessment: Assessment, proposal: MigrationProposal?, runs: [Run], workers: Int) {
    self.assessment = assessment
    self.proposal = proposal.map { ProposalTrial($0) }
    self.runs = runs
    total = runs.reduce(Duration.zero) { $0 + $1.estimate } / max(1, min(workers, runs.count))
  }

  private var excluded: [(name: String, reason: String)] {
    assessment.scenarios.compactMap { scenario in scenario.exclusion.map { (scenario.name, $0) } }
  }

  private static func types(of plan: TestPlan) -> [String] {
    QueueKind.allCases.filter(plan.queues.map(\.kind).contains).map(\.displayName)
  }

  package func text(_ style: TerminalStyle) -> String {
    var blocks: [Block] = [.text("To assess each of your queues, pass --definitions.")]
    if let survey = assessment.migration.survey {
      let sections = SurveySections(survey: survey)
      blocks =
        [
          .text(
            "From RabbitMQ \(survey.version) to quorum queues on \(survey.targetVersion). "
              + sections.summary)
        ] + sections.blocks + [
          .section("The proposed definitions", proposal.map(MigrationSections.requirements) ?? [])
        ]
    }
    let rows = runs.grouped { [$0.plan.name, $0.broker] + Self.types(of: $0.plan) }.map { alike in
      let run = alike[0]
      return [
        run.plan.name, run.broker, Self.types(of: run.plan).joined(separator: ", "),
        run.plan.groups.map { "\($0.id)" }.joined(separator: ","), "\(alike.count)",
        "\(run.estimate.components.seconds) s",
      ]
    }
    let columns: [DataTable.Column] =
      ["scenario"] + ["broker", "queue types", "groups", "seeds", "time"].map { .figure($0) }
    let overrun =
      total > assessment.budget
      ? " The budget is \(Readable.setting(assessment.budget)), so the last may be skipped." : ""
    blocks += [
      .section("Planned runs", [.table(DataTable("", columns, texts: rows))]),
      .section("Tested together", [.list(texts: assessment.migration.sharedTests.map(\.sentence))]),
      .section("Not planned", [.list(texts: excluded.map { "\($0.name): \($0.reason)" })]),
      .text(
        "Estimated time: \(Readable.duration(total)) for \(Readable.counted(runs.count, "run")), "
          + "or less where clusters are reused."
          + overrun),
      .text(assessment.netTickNote),
    ]
    return blocks.lines(style).joined(separator: "\n")
  }

  package var json: JSONValue {
    StoredFormat("stoat-assessment-plan").document([
      "warnings": .texts(assessment.migration.warnings),
      "installation": assessment.migration.survey?.json ?? .null,
      "shared_tests": .array(assessment.migration.sharedTests.map(\.json)),
      "proposed_policies": .array((proposal?.policies ?? []).map(\.json)),
      "proposed_settings": .texts(proposal?.settings ?? []),
      "proposal_differences": .array((proposal?.differences ?? []).map(\.json)),
      "runs": .array(
        runs.map { run in
          [
            "scenario": .string(run.plan.name), "seed": .hex(run.plan.seed),
            "broker": .string(run.broker),
            "queue_types": .texts(Self.types(of: run.plan)),
            "groups": .array(run.plan.groups.map { .count($0.id) }),
            "estimate_ns": .nanoseconds(run.estimate),
          ]
        }),
      "excluded": .array(
        excluded.map { ["scenario": .string($0.name), "reason": .string($0.reason)] }),
      "estimate_ns": .nanoseconds(total), "budget_ns": .nanoseconds(assessment.budget),
    ])
  }
}

extension SharedTest {
  fileprivate var sentence: String {
    let groups = SurveySections.first(others.map { "\($0)" }, of: others.count, limit: 10)
    return "Group \(tested), with \(values.text), also stands for "
      + "group\(others.count == 1 ? "" : "s") \(groups)."
  }
}
