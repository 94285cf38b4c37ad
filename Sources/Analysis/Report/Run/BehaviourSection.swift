import Environment
import Harness
import Judging
import Operations

/// The behaviours of a run's generated queues, with how often each occurred.
struct BehaviourSection {
  /// One behaviour of a group, with its occurrences in each queue type that the group has.
  private struct Row {
    let words: String
    let counts: [(kind: QueueKind, occurrences: Int)]
  }

  private let run: RunResult
  private let groups: [(title: String, rows: [Row])]

  init(_ run: RunResult) {
    self.run = run
    groups = run.queues.filter(\.hasBehaviours).grouped(by: \.groupID).map { queues in
      let rows = run.behaviours(of: queues[0]).map { behaviour in
        let counts = queues.grouped(by: \.kind).map { same in
          let counts = same.compactMap { $0.count(.occurrences(ofBehaviour: behaviour.name)) }
          return (kind: same[0].kind, occurrences: counts.reduce(0, &+))
        }
        return Row(words: behaviour.words, counts: counts)
      }
      let failed = queues.filter { $0.verdict == .invalid }.map(\.kind.displayName).uniqued()
      let remark = failed.isEmpty ? "" : " (invalid: \(Readable.list(failed)))"
      return ("Group \(queues[0].groupID)\(remark)", rows)
    }
  }

  /// Such as `31 of 33 drawn behaviours occurred, in 8 groups.`; nil without behaviours.
  var summary: String? {
    if groups.isEmpty { return nil }
    let rows = groups.flatMap(\.rows)
    let occurred = rows.count { $0.counts.contains { $0.occurrences > 0 } }
    return "\(occurred) of \(Readable.counted(rows.count, "behaviour")) occurred, in "
      + Readable.counted(groups.count, "queue group") + "."
  }

  var blocks: [Block] {
    guard let summary else { return [] }
    let items = groups.map { group in
      [RichText.strong(group.title)]
        + group.rows.map { row in
          let counts = row.counts.map { "\($0.kind.displayName) \(Readable.count($0.occurrences))" }
          return .text("\(row.words) (\(counts.joined(separator: ", ")))")
        }
    }
    let meaning =
      "Each count is of the events that show a behaviour, such as requeues. A behaviour without "
      + "events of its own counts the confirms or deliveries under it."
    return [.text(summary + " " + meaning), .page([.table(table)], otherwise: [.items(items)])]
  }

  private var table: DataTable {
    let rows = groups.flatMap { group in
      group.rows.enumerated().map { place, row -> [RichText] in
        let cells = run.kinds.map { kind -> RichText in
          let count = row.counts.first { $0.kind == kind }?.occurrences
          return .text(count.map(Readable.count) ?? Readable.absent)
            .toned(count == 0 ? .doubtful : .plain)
        }
        return [place == 0 ? .strong(group.title) : "", .text(row.words)] + cells
      }
    }
    return DataTable("", ["group", .text("behaviour")] + run.typeColumns, rows: rows)
  }
}

extension RunResult {
  /// The behaviours that affect a queue in words, and then by name; empty if it has none.
  func behaviourWordings(of queue: QueueResult) -> [String] {
    let behaviours = behaviours(affecting: queue)
    if behaviours.isEmpty { return [] }
    let isAlone = queues.allSatisfy { $0.groupID == queue.groupID }
    let title = isAlone ? "Behaviours" : "Behaviours of group \(queue.groupID)"
    return [\BehaviourCount.words, \.name].map { text in
      let parts = behaviours.map { behaviour in
        let count = behaviour.occurrences
        let times = count == 0 ? "did not occur" : Readable.counted(count, "time")
        return "\(behaviour[keyPath: text]) (\(times))"
      }
      return Readable.printable("\(title): \(parts.joined(separator: "; ")).")
    }
  }
}
