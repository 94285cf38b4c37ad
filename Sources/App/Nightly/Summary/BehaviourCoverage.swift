import Environment
import Harness
import Judging
import Report
import Workloads

/// Which behaviours occurred in a night's runs on one system, and why the others did not.
struct BehaviourCoverage: Hashable, Sendable {
  enum Status: String, CaseIterable, Sendable {
    case occurred
    /// It was drawn, but no history shows it.
    case notObserved = "not-observed"
    case notDrawn = "not-drawn"
    case unsupported

    var words: String {
      switch self {
      case .occurred: "occurred"
      case .notObserved: "drawn, but did not occur"
      case .notDrawn: "not drawn"
      case .unsupported: "not supported by the system"
      }
    }
  }

  struct Item: Hashable, Sendable {
    let tally: BehaviourTally
    let status: Status
    let meaning: String
  }

  /// What operators do through steps of the schedule. Each verified fault is one occurrence.
  private static let operatorSteps: [(name: String, meaning: String, faults: [FaultKind])] = [
    ("leader-transfers", "an operator transfers the leadership of a queue", [.transferLeader]),
    ("maintenance-mode", "an operator puts a node into maintenance mode", [.drain]),
    ("member-changes", "an operator adds or removes a member", [.addMember, .removeMember]),
  ]
  private static let maxNamesOnScreen = 4

  let system: String
  let items: [Item]
  let generatedQueues: Int
  let unknownQueues: [UnknownQueue]

  /// Nil if none of the runs had a generated queue.
  init?(system: String, scopes: [RunOutcome.Scope]) {
    let drawn = scopes.flatMap(\.behaviours)
    if drawn.isEmpty { return nil }
    let (unsupported, faults) = (scopes.flatMap(\.unsupportedBehaviours), scopes.flatMap(\.faults))
    // A record of another release may name a behaviour that this one lacks.
    let names = (Behaviour.all.map(\.name) + drawn.map(\.name)).uniqued()
    let ofQueues = names.map { name in
      var total = BehaviourTally(name: name)
      for tally in drawn where tally.name == name {
        total.queues &+= tally.queues
        total.occurrences &+= tally.occurrences
      }
      let absence: Status =
        total.queues > 0 ? .notObserved : unsupported.contains(name) ? .unsupported : .notDrawn
      return Item(
        tally: total, status: total.occurrences > 0 ? .occurred : absence,
        meaning: Behaviour.all.first { $0.name == name }?.parameter.help ?? "")
    }
    let ofSteps = Self.operatorSteps.map { name, meaning, kinds in
      let count = faults.count { kinds.map(\.rawValue).contains($0) }
      return Item(
        tally: BehaviourTally(name: name, occurrences: count),
        status: count > 0 ? .occurred : .notDrawn, meaning: meaning)
    }
    self.system = system
    items = ofQueues + ofSteps
    generatedQueues = scopes.map(\.generatedQueues).reduce(0, &+)
    unknownQueues = scopes.flatMap(\.unknownQueues)
  }

  /// The count, and the first few of those that did not occur.
  var text: String {
    let missing = Status.allCases.dropFirst().compactMap { status -> String? in
      let names = items.filter { $0.status == status }.map(\.tally.name)
      if names.isEmpty { return nil }
      let rest = names.count - Self.maxNamesOnScreen
      let shown = names.prefix(Self.maxNamesOnScreen).joined(separator: ", ")
      return "\(Readable.sentence(status.words)): \(shown)\(rest > 0 ? " and \(rest) more" : "")."
    }
    return Readable.printable(([count] + missing + unknown).joined(separator: " "))
  }

  private var unknown: [String] {
    guard let first = unknownQueues.first else { return [] }
    let verb = unknownQueues.count == 1 ? "is unknown:" : "are unknown, such as"
    return [
      "The runs had \(Readable.counted(generatedQueues, "generated queue")).",
      "\(Readable.counted(unknownQueues.count, "queue")) \(verb) \(first.name) (\(first.reason)).",
    ]
  }

  private var count: String {
    "\(items.count { $0.status == .occurred }) of \(items.count) behaviours occurred."
  }

  /// Those that did not occur come first.
  func section(titled title: String) -> Block {
    let order = Status.allCases.dropFirst() + [.occurred]
    let rows = order.flatMap { status in items.filter { $0.status == status } }.map { item in
      let tally = item.tally
      return [
        RichText.code(Readable.printable(tally.name)), .text(item.meaning),
        .text(item.status.words).toned(item.status == .occurred ? .plain : .doubtful),
        .text(tally.queues > 0 ? Readable.count(tally.queues) : Readable.absent),
        .text(Readable.count(tally.occurrences)),
      ]
    }
    let columns: [DataTable.Column] = [
      "behaviour", .text("meaning"), "result", .figure("queues"), .figure("occurrences"),
    ]
    let table = Block.table(DataTable("", columns, rows: rows))
    let undecided = unknownQueues.map { Readable.printable("\($0.name): \($0.reason)") }
    let folds: [Block] =
      undecided.isEmpty ? [] : [.fold("Unknown queues", [.list(texts: undecided)])]
    return .section(title, [.text(text), .fold("All behaviours", [table])] + folds)
  }
}
