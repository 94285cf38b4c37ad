import Configurations
import Environment
import Harness
package import Judging
import Operations

/// What to do with each of the user's queues, and whether it was tested. Every queue has exactly
/// one action, so the counts add up.
struct QueueActions {
  /// In the order of the table.
  enum Action: CaseIterable {
    case move
    /// It could move unchanged, but the runs do not support a move.
    case wait
    case test
    case change
    case keep
    case nothing

    var title: String {
      switch self {
      case .move: "Move"
      case .wait: "Do not move yet"
      case .test: "Test first"
      case .change: "Change first"
      case .keep: "Keep classic"
      case .nothing: "None needed"
      }
    }

    /// Such as `3 need a change first`.
    func clause(_ count: Int) -> String {
      switch self {
      case .move: Readable.count(count) + " can move"
      case .wait: Readable.count(count) + " should wait"
      case .test: Readable.counted(count, "needs", "need") + " a test first"
      case .change: Readable.counted(count, "needs", "need") + " a change first"
      case .keep: Readable.count(count) + " must stay classic"
      case .nothing: Readable.counted(count, "needs", "need") + " no action"
      }
    }
  }

  private struct Entry {
    let group: QueueSurvey.Group
    let action: Action
    let isTested: Bool
    /// The limits with which it was tested, if it shared a test.
    let values: QueueSettings?
  }

  /// For each action; one further row counts the rest.
  private static let mostRows = 200

  /// A command names more queues than these by their groups.
  private static let maxNamed = 12

  private let entries: [Entry]
  let total: Int

  /// Nil without queues.
  init?(_ assessment: Assessment) {
    guard let survey = assessment.migration.survey, survey.count > 0 else { return nil }
    let faults = assessment.measured.filter { $0.role == .fault && $0.testsGroups }
    // A group counts as tested once it has met a fault as what it will be after the move.
    let queues = faults.flatMap(\.results).flatMap(\.run.queues).filter(\.kind.usesMajority)
    let ran = queues.map { GroupPlan.id(inQueueName: $0.description.name) }.uniqued()
    let tested = Set(ran.flatMap(assessment.migration.groups(testedAs:)))
    var values: [Int: QueueSettings] = [:]
    for shared in assessment.migration.sharedTests {
      for id in [shared.tested] + shared.others { values[id] = shared.values }
    }
    let isRecommended = Recommendation(assessment) == .move
    total = survey.count
    entries = survey.groups.map { group in
      let isTested = tested.contains(group.id)
      let action: Action =
        switch group.readiness {
        case .unchanged: !isTested ? .test : isRecommended ? .move : .wait
        case .needsChanges: .change
        case .blocked: .keep
        case .notNeeded: .nothing
        }
      return Entry(group: group, action: action, isTested: isTested, values: values[group.id])
    }
  }

  func count(_ action: Action) -> Int { count { $0.action == action } }

  /// The options of `stoat rehearse` that select the recommended queues. Without a recommendation,
  /// they select those that need no change.
  var selection: [String] {
    let action = [Action.move, .wait, .test].first { count($0) > 0 }
    let groups = entries.filter { $0.action == action }.map(\.group)
    let names = groups.flatMap(\.members).flatMap { $0.queues.map($0.qualified) }
    if names.count > Self.maxNamed || names.contains(where: { $0.hasPrefix("-") }) {
      return ["--group", groups.map { "\($0.id)" }.joined(separator: ",")]
    }
    return names.sorted().flatMap { ["--queue", $0] }
  }

  var tested: Int { count(where: \.isTested) }

  private func count(where matches: (Entry) -> Bool) -> Int {
    entries.filter(matches).reduce(0) { $0 + $1.group.count }
  }

  /// `Of 30 queues, 22 can move, 3 need a change first and 5 must stay classic.`
  var sentence: String {
    let clauses = Action.allCases.filter { count($0) > 0 }.map { $0.clause(count($0)) }
    return "Of \(Readable.counted(total, "queue")), \(Readable.list(clauses))."
  }

  var blocks: [Block] {
    let caption =
      "\(Readable.counted(total, "queue")): \(Readable.count(tested)) tested, "
      + "\(Readable.count(total - tested)) not tested"
    let table = DataTable(
      caption, [.text("queue"), "action", "tested"], rows: Action.allCases.flatMap(rows),
      style: "actions")
    var note = "Tested means that a test queue with the same settings went through the faults."
    if entries.contains(where: { $0.isTested && $0.values != nil }) {
      note +=
        " Queues that differ only in a limit share a test with the highest value, because a lower "
        + "one would drop messages that a fault might have lost."
    }
    return [.table(table), .note(.text(note))]
  }

  private func rows(for action: Action) -> [[RichText]] {
    let queues = entries.indices.filter { entries[$0].action == action }.flatMap { index in
      entries[index].group.members.flatMap { members in
        members.queues.prefix(Self.mostRows).map { (name: members.qualified($0), entry: index) }
      }
    }
    let shown = queues.sorted { $0.name < $1.name }.prefix(Self.mostRows).map {
      [.text($0.name), Self.action(of: entries[$0.entry]), Self.test(of: entries[$0.entry])]
    }
    let rest = count(action) - shown.count
    if rest == 0 { return shown }
    let name = "\(Readable.counted(rest, "more queue")), named in assessment.json"
    return shown + [[.text(name), .strong(action.title), ""]]
  }

  private static func action(of entry: Entry) -> RichText {
    let (title, concerns) = (RichText.strong(entry.action.title), entry.group.concerns)
    switch entry.action {
    case .move: return title.toned(.good)
    case .wait, .test: return title.toned(.doubtful)
    case .nothing:
      return title + .text(": already a \(entry.group.type == .stream ? "stream" : "quorum queue")")
    case .change, .keep:
      let severity: MigrationConcern.Severity = entry.action == .keep ? .blocker : .change
      let keys = concerns.filter { $0.severity == severity }.map(\.key).uniqued()
      let losesMirrors = entry.action == .keep && concerns.contains { $0.key == "ha-mode" }
      let text =
        title + ": " + .link(keys.joined(separator: ", "), to: "#work")
        + .text(losesMirrors ? "; it will have no mirrors" : "")
      return text.toned(entry.action == .keep ? .bad : .doubtful)
    }
  }

  private static func test(of entry: Entry) -> RichText {
    if entry.isTested { return .text("Yes" + (entry.values.map { ", with \($0.text)" } ?? "")) }
    return .text("No: " + (entry.group.untestedBecause ?? "no finished fault run had its settings"))
  }
}

extension Assessment {
  /// The options of `stoat rehearse` that select the queues to move.
  package var rehearsalSelection: [String] { QueueActions(self)?.selection ?? [] }
}
