import Configurations
import Environment
import Features
import Harness
import Judging
import Procedures
package import Report

/// The procedure for a person, with what its rehearsal showed.
package struct Runbook {
  /// The keys of the concerns that the script's own steps resolve.
  private static let concernsWithSteps = ["upgrade-path", "feature-flags", "redeclaration"]

  private let plan: RehearsalPlan
  /// Nil for a dry run.
  private let result: RehearsalResult?

  package init(_ plan: RehearsalPlan, result: RehearsalResult?) {
    (self.plan, self.result) = (plan, result)
  }

  private var procedure: Procedure { plan.procedure }

  package var document: Document {
    let versions = procedure.path.map(\.description).joined(separator: " to ")
    return Document(
      "Runbook: migration to quorum queues",
      scope:
        "\(procedure.route.rawValue), RabbitMQ \(versions), "
        + Readable.counted(procedure.nodes, "node"),
      opening: [answer, .text(result?.pauses), .text(result.flatMap(plan.expiryWarning))]
        + (result.map { [.table($0.overview), .text($0.overloadWarning)] } ?? []),
      body: [
        .section(
          "What may still be lost or change", id: "risks", [.list(texts: procedure.risks + bugs)]),
        .section("Before you begin", id: "changes", [.list(texts: changes)] + clientChecks),
        .section("Time and disk space", id: "estimates", estimates),
        .section("How to run it", id: "usage", usage),
        .section(
          "Steps", id: "steps",
          procedure.steps.enumerated().map { step($1, number: $0 + 1) } + [lists]),
        .section("Queues", id: "queues", [.fold("Every queue of the export", [.table(queues)])]),
      ] + (result.map { [.section("The rehearsal", id: "rehearsal", $0.details)] } ?? []))
  }

  private var answer: Block {
    guard let result else {
      return .banner(
        "Not rehearsed", .doubtful,
        ["Run stoat rehearse without --dry-run before you use these steps."])
    }
    let (title, tone): (String, Tone) =
      switch result.verdict {
      case .valid: ("The rehearsal passed", .good)
      case .invalid: ("The rehearsal found a problem", .bad)
      case .unknown: ("The rehearsal was inconclusive", .doubtful)
      }
    return .banner(title, tone, [.text(result.headline)])
  }

  /// The known bugs of the versions on which quorum queues hold messages before the target's do.
  private var bugs: [String] {
    let versions = procedure.path.dropLast().filter { $0 >= procedure.conversionRelease }
    let bugs = KnownBug.quorumLosses(on: versions.map(\.description), upgrading: false)
    guard procedure.route == .inPlace, !bugs.isEmpty else { return [] }
    return [
      "Until the upgrade is over, a crash or partition can hit a known bug of RabbitMQ, which may "
        + "lose messages. Blue-green creates quorum queues on the old version only for queues "
        + "with a length limit, and for a rollback. "
        + bugs.map { "\($0.title) (\($0.versions))." }.joined(separator: " ")
    ]
  }

  /// The settings and the concerns that need the user's work, whether or not their queues move.
  private var changes: [String] {
    let survey = plan.whole.survey
    let ofQueues = survey.groups.flatMap { group in
      group.concerns.filter { $0.severity == .change }.map { (concern: $0, group: group.id) }
    }
    let queueChanges = ofQueues.grouped(by: \.concern).map { alike in
      let groups = Set(alike.map(\.group))
      let names = plan.whole.queues.filter { groups.contains($0.group) }.map(\.label)
      return "\(names.abridged), \(alike[0].concern.key): \(alike[0].concern.text)"
    }
    let obstacles = BootObstacles(of: plan)
    return obstacles.instructions + queueChanges + concerns(of: .change)
  }

  private var clientChecks: [Block] {
    let notes = concerns(of: .note)
    if notes.isEmpty { return [] }
    return [.text("Check that your clients can live with these differences:"), .list(texts: notes)]
  }

  /// Those about the whole installation that this route leaves to the operator.
  private func concerns(of severity: MigrationConcern.Severity) -> [String] {
    plan.whole.survey.concerns.filter { concern in
      let isOfUpgrade = concern.key == "target-version" || concern.key.hasSuffix("-in-place")
      return concern.severity == severity && !Self.concernsWithSteps.contains(concern.key)
        && (procedure.route == .inPlace || !isOfUpgrade)
    }.map { "\($0.key): \($0.text)" }
  }

  private var estimates: [Block] {
    result?.runs.first.flatMap { TransferEstimate(plan, account: $0.account) }?.blocks ?? []
  }

  private var usage: [Block] {
    let environment =
      procedure.route == .inPlace
      ? ["export OLD='ssh mq1 sudo'    # or nothing, on a node"]
      : [
        "export OLD='ssh old1 sudo' NEW='ssh new1 sudo'",
        "export OLD_URI=amqp://USER:PASSWORD@old1,amqp://USER:PASSWORD@old2",
      ]
    let rows = procedure.actions.map {
      [RichText.code("\($0.rawValue) \($0.arguments)"), .text($0.instruction)]
    }

    return [
      .paragraph(
        RichText(
          markdown: "`migrate.sh` performs the steps below. It needs bash, the JSON files beside "
            + "it, and `rabbitmqctl`, which managed services such as Amazon MQ and CloudAMQP do "
            + "not offer. Back up the nodes and export the definitions first. `--check` only "
            + "reads the cluster.")),
      .code(environment + ["./migrate.sh --check", "./migrate.sh"]),
      .text(
        "After every step, the script verifies the type, effective policy and bindings of the "
          + "queues. It stops at the first failed check, and resumes where it stopped. In the end "
          + "it prints how the transfer of each queue was verified."),
      .paragraph(
        RichText(
          markdown: "`--until STEP` stops after a step. `--back` undoes the steps, the last one "
            + "first. It cannot pass a step that is irreversible, so the script asks before it "
            + "enables feature flags.")),
      .paragraph(
        RichText(
          markdown: "The script asks you for the actions in this table. To automate them, set "
            + "`MIGRATE_HOOK` to a program, which gets these arguments and must exit with 0. It "
            + "also gets `step STEP` and `undo STEP` when a step begins.")),
      .table(
        DataTable("Actions of the operator", ["hook arguments", .text("action")], rows: rows)),
    ]
  }

  private func step(_ step: Procedure.Step, number: Int) -> Block {
    func part(_ title: String, _ lines: [String]) -> [Block] {
      lines.isEmpty ? [] : [.paragraph(.strong(title)), .code(lines)]
    }
    let back: [Block] =
      switch step.wayBack {
      case nil: [.paragraph(.strong("This step cannot be rolled back."))]
      case []?: [.paragraph(.strong("Rollback:") + " nothing needs to be undone.")]
      case let lines?: part("Rollback", lines)
      }
    let commands =
      part("Commands", step.before + step.commands) + part("Check", step.check) + back
    return .section(
      "\(number). \(step.id): \(step.title)",
      [
        .text(step.reason),
        .page([.fold("Commands, check and rollback", commands)], otherwise: commands),
      ])
  }

  private var lists: Block {
    .section(
      "The lists that the commands name",
      [
        .text("The commands are shell functions, which migrate.sh defines and explains."),
        .fold("Lists", [.code(procedure.lists.map(\.line))]),
      ])
  }

  private var queues: DataTable {
    let tested = Set(result?.runs.isEmpty == false ? plan.topology.followedQueues.map(\.label) : [])
    let rows = plan.whole.queues.map { queue in
      let today = queue.declaredType
      let after =
        queue.moves
        ? "quorum" : procedure.route.covers(queue) ? "stays " + today : "temporary, not moved"
      return [queue.label, queue.type.rawValue, after, tested.contains(queue.label) ? "yes" : "no"]
    }
    return DataTable(
      "Queues", [.text("queue"), "today", "afterwards", "in the test cluster"], texts: rows)
  }
}
