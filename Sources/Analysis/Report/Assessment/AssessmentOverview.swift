import Configurations
import Harness
import Judging
import Operations

/// The unfolded part of an assessment's page: what a reader needs in order to decide.
struct AssessmentOverview {
  private let assessment: Assessment
  /// The complete answer, with its links to the runs.
  private let answer: [RichText]
  private let actions: QueueActions?
  /// Replaces the answer on the first screen; nil unless the result is clear.
  private let shortAnswer: String?

  init(assessment: Assessment, answer: [RichText]) {
    self.assessment = assessment
    self.answer = answer
    actions = QueueActions(assessment)
    shortAnswer = Self.shortAnswer(to: assessment)
  }

  private static func shortAnswer(to assessment: Assessment) -> String? {
    let faults = assessment.measured.filter { $0.role == .fault }
    let today = assessment.kinds.filter { !$0.usesMajority }
    let losses = today.flatMap { kind in faults.filter { $0.covers(kind) }.map { $0.lost(kind) } }
    guard Recommendation(assessment) == .move, assessment.verdict == .valid,
      assessment.applicationResults.isEmpty, MoveEvidence(assessment).lossBugs.isEmpty,
      !losses.isEmpty, !losses.contains(nil)
    else { return nil }
    let queues = faults.flatMap(\.results).flatMap(\.run.queues)
    let lost = losses.compactMap(\.self).reduce(0, +)
    let isExact = queues.allSatisfy { $0.unaccounted == 0 }
    if lost == 0, !isExact { return nil }
    let loss =
      lost == 0
      ? "neither today's queues nor quorum queues lost a confirmed message"
      : "today's queues lost \(isExact ? "" : "at least ")"
        + "\(Readable.counted(lost, "confirmed message")) and quorum queues none"
    return "In the fault tests, \(loss)" + AllowedLosses.ending(for: queues)
  }

  /// The lines below the recommendation.
  var lead: [RichText] {
    var lines = shortAnswer.map { [RichText.text($0)] } ?? answer
    if let actions { lines.append(.text(actions.sentence)) }
    if shortAnswer != nil {
      let step: RichText =
        assessment.migration.rehearsal == nil
        ? .text("These runs did not test the move itself.")
        : .text("These runs did not test the move itself, so ")
          + .link("rehearse it", to: "#rehearsal") + " next."
      lines.append(step)
    }
    return lines
  }

  var continuation: [Block] {
    guard let command = assessment.continuation else { return [] }
    return [.text("This command continues it, and repeats no finished run:"), .code([command])]
  }

  /// The broker's figures do not show what an application lost.
  var figures: [Block] {
    guard assessment.applicationResults.isEmpty else { return [] }
    let chart = BeforeAfterChart(assessment)
    return [
      chart.block, .overload(of: assessment.results.map(\.run)),
      .paragraph(LatencyCost(assessment)?.text ?? ""),
      .note(.text(chart.rows.isEmpty ? "" : conditions)),
      RuleCoverage(of: assessment.results.map(\.run)).section,
    ]
  }

  /// Why the times in the chart differ from those in production.
  private var conditions: String {
    let isAttached = assessment.results.contains(where: \.run.isAttached)
    let tick = Readable.setting(assessment.plan.cluster.netTick)
    let sharing = assessment.isPaired ? " Both versions shared the machine during most faults." : ""
    return isAttached
      ? "" : "Times are those of test nodes with a net tick time of \(tick).\(sharing)"
  }

  var sections: [Block] {
    [
      .section("What to do with each queue", id: "queues", (actions?.blocks ?? []) + settings),
      .section("Rehearse the move", id: "rehearsal", rehearsal),
      .section("Evidence and its limits", [.list(shortAnswer == nil ? [] : answer)]),
    ]
  }

  /// A queue that needs no change still fails its clients without these.
  private var settings: [Block] {
    guard actions != nil, let lines = assessment.migration.trial?.settings, !lines.isEmpty else {
      return []
    }
    return [
      .text(
        "Before you move a queue, add this to rabbitmq.conf, or unchanged clients get error 406:"),
      .code(lines),
    ]
  }

  private var rehearsal: [Block] {
    guard let command = assessment.migration.rehearsal else { return [] }
    return [
      .text(
        "This assessment compares the queues before and after the move. The following command "
          + "tests the move itself on test clusters, and writes a runbook and a script:"),
      .code([command]),
      .paragraph(
        RichText(
          markdown:
            "`--route blue-green` moves to a second cluster, and `--route in-place` converts the "
            + "queues and then upgrades the nodes. Without `--queue` or `--group`, the command "
            + "also converts the queues that need a change first.")),
    ]
  }

  /// Keeps the recommendation, the chart and the cost on the first screen of a phone.
  static let sheet = Markup(
    trusted: """
      <style>
      main.wide { padding-top: 1.25rem; }
      h1 { margin-bottom: .75rem; }
      .verdict { margin-bottom: 1rem; }
      header > p { max-width: none; }
      section > h2 { margin-top: 2rem; }
      table.actions td.text { min-width: 9rem; }
      @media (max-width: 40rem) {
        main.wide { padding-top: .6rem; }
        .eyebrow { font-size: .72rem; line-height: 1.3; }
        h1 { font-size: 1.05rem; margin-bottom: .5rem; }
        .verdict { padding: .5rem .7rem; margin-bottom: .6rem; }
        .verdict strong { font-size: 1.05rem; line-height: 1.25; }
        .verdict p, header > p:not(.eyebrow) { font-size: .85rem; line-height: 1.35; }
        header > p.note:not(.eyebrow) { font-size: .72rem; }
        table.actions { font-size: .8rem; table-layout: fixed; }
        table.actions thead th:first-child { width: 46%; }
      }
      </style>
      """)
}
