import Configurations
import Harness
import Judging
import Operations

/// What the runs and the test node showed about the user's own queues.
struct MigrationSections {
  private static let mostPolicies = 20

  let assessment: Assessment

  /// A row per group and queue type, over all scenarios with faults.
  var results: [Block] {
    var rows: [[RichText]] = []
    for group in assessment.migration.survey?.groups ?? [] where group.untestedBecause == nil {
      let scenarios = assessment.measured.filter { $0.role == .fault }.compactMap {
        $0.narrowed(toGroup: group.id)
      }
      for kind in assessment.kinds {
        let tested = scenarios.filter { !$0.results(of: kind).isEmpty }
        guard var all = tested.first else { continue }
        all.results = tested.flatMap(\.results)
        let pooled = all.pooled(kind)
        rows.append([
          .text("\(group.id): \(assessment.migration.queueNames(testedAs: group.id) ?? "")"),
          .text(kind.displayName),
          .text(pooled.count(.confirmed).map(Readable.count) ?? "unknown"),
          RichText(AssessmentTable.cell(lost: all.lost(kind), in: pooled)),
          RichText(SummaryTable.duplicates(pooled)),
          .text(tested.filter { $0.lost(kind) ?? 0 > 0 }.map(\.name).joined(separator: ", ")),
        ])
      }
    }
    let columns: [DataTable.Column] = [
      "group", "tested as", .figure("confirmed"), .figure("lost"), .figure("duplicates"),
      .text("lost in"),
    ]
    return [.table(DataTable("Messages in all scenarios with faults", columns, rows: rows))]
  }

  var proposal: [Block] {
    guard let trial = assessment.migration.trial else { return [] }
    let rows = trial.policies.prefix(Self.mostPolicies).map {
      [
        $0.name, $0.vhost, Readable.shortened($0.pattern, to: 80), "\($0.priority)",
        $0.definition.text,
      ]
    }
    let caption =
      rows.count < trial.policies.count
      ? "The first \(rows.count) of \(trial.policies.count) new policies" : "New policies"
    return [
      .paragraph(
        .link(ProposalTrial.fileName, to: ProposalTrial.fileName)
          + .text(
            " is your installation with \(Readable.counted(trial.queues, "queue")) as quorum "
              + "queues. Its new policies apply to none of your existing queues. " + trial.sentence)
      ),
      .list(texts: Array(trial.details.dropFirst())),
      .table(
        DataTable(
          caption,
          ["name", "virtual host", .text("pattern"), .figure("priority"), .text("definition")],
          texts: rows)),
    ] + Self.requirements(of: trial) + [
      .note(
        .text(
          "An import skips a queue that exists, and deleting a queue loses what is on its way "
            + "there. stoat rehearse writes steps that avoid this, and tests them."))
    ]
  }

  /// What the file alone does not provide.
  static func requirements(of trial: ProposalTrial) -> [Block] {
    let vhosts = SurveySections.first(
      trial.quorumDefaults, of: trial.quorumDefaults.count, limit: 10)
    let later =
      "These are for RabbitMQ 3.13 and later; an older node may not boot with them. On 4.x, a "
      + "queue that a client creates is replicated only if the default queue type is quorum."
      + (vhosts.isEmpty
        ? ""
        : " Once all their queues have moved, set it to quorum in these virtual hosts: \(vhosts).")
    let settings: [Block] = [.code(trial.settings), .text(later)]
    return [
      .section("Settings that unchanged clients need", trial.settings.isEmpty ? [] : settings),
      .section("Left out or replaced", SurveySections.list(trial.differences)),
    ]
  }
}
