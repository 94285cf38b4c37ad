import Environment
import Judging
import Operations
import Report

extension NightComparison {
  private static let headings = [
    "runs", "faults", "confirmed", "lost", "duplicated", "linearizable", "longest outage",
    "last night",
  ]

  /// Which queue type is safer, the table, and what was tested. A page has a column for each queue
  /// type, which fits a phone; text has a row, which fits many versions.
  var blocks: [Block] {
    if entries.isEmpty { return [] }
    let versions = entries.grouped(by: \.system)
    let tables = versions.map { same -> Block in
      let rows = Self.headings.indices.map { row in
        [RichText.text(Self.headings[row])] + same.map { $0.cells[row] }
      }
      let columns = same.map { DataTable.Column.figure($0.totals.kind.displayName) }
      let name = Readable.sentence(same[0].systemName)
      return .table(DataTable(name, [.label(name)] + columns, rows: rows, style: "summary"))
    }
    let rows = entries.map { entry in
      let version = versions.count > 1 ? entry.shortSystemName + " " : ""
      return [RichText.text(version + entry.totals.kind.displayName)] + entry.cells
    }
    let table = DataTable("", ["queue type"] + Self.headings.map { .figure($0) }, rows: rows)
    let overload =
      " The machine was overloaded in \(Readable.counted(overloadedRuns, "run")), so the outages "
      + "may be much too long."
    let coverage =
      coverages.map { ($0.system, $0.coverage.sentences.joined(separator: " ")) }
      + behaviours.map { ($0.system, $0.text) }
    return [
      .paragraph(.strong(answer)), .page([.columns(tables)], otherwise: [.table(table)]),
      .text(scope + (overloadedRuns > 0 ? overload : "")),
    ]
      + coverage.map { system, text in
        .text((versions.count > 1 ? name(of: system) + ": " : "") + text)
      }
  }

  /// Tables of the replication rules and of the behaviours, for each version.
  var coverageSections: [Block] {
    coverages.map { $0.coverage.section(titled: "Replication rules on " + name(of: $0.system)) }
      + behaviours.map { $0.section(titled: "Behaviours on " + name(of: $0.system)) }
  }

  private func name(of system: String) -> String {
    entries.first { $0.system == system }?.systemName ?? system
  }

  /// Only versions on which both types were tested can be compared.
  var answer: String {
    let versions = entries.filter { $0.totals.runs > 0 }.grouped(by: \.system)
    let pairs = versions.compactMap { same -> (mirrored: Entry, quorum: Entry)? in
      guard let mirrored = same.first(where: { $0.totals.kind == .mirrored }),
        let quorum = same.first(where: { $0.totals.kind == .quorum })
      else { return nil }
      return (mirrored, quorum)
    }
    let lossy = entries.filter { $0.totals.lost > 0 }.map(\.totals.kind).uniqued()
    if pairs.contains(where: { $0.mirrored.totals.lost > 0 }), !lossy.contains(.quorum) {
      return "Quorum queues were safer: they lost no confirmed message, and mirrored queues did."
    }
    if !lossy.isEmpty {
      let names = Readable.list(lossy.map(\.displayName))
      return Readable.sentence(names) + " queues lost confirmed messages."
    }
    if versions.isEmpty { return "No run can tell whether messages were lost." }
    let tested = Readable.list(versions.joined().map(\.totals.kind.displayName).uniqued())
    return Readable.sentence(tested) + " queues lost no confirmed message"
      + (pairs.isEmpty ? "." : ", so this night ranks neither as safer.")
  }

  private var scope: String {
    let remote = hosts.compactMap(\.self)
    var places = hosts.contains(nil) ? ["one machine"] : []
    if !remote.isEmpty { places.append(Readable.shortened(remote.joined(separator: ", "), to: 80)) }
    let verb = entries.contains { $0.totals.runs > 0 } ? "Tested " : "Tried to test "
    var text = verb + Readable.list(entries.map(\.systemName).uniqued())
    if !places.isEmpty { text += " on " + Readable.list(places) }
    if !faults.isEmpty { text += " (faults: \(faults.joined(separator: ", ")))" }
    let models = entries.filter { !$0.isRabbitMQ }.map(\.systemName).uniqued()
    if models.isEmpty { return text + "." }
    let subject =
      entries.contains(where: \.isRabbitMQ) ? "What ran on \(Readable.list(models))" : "This"
    return "\(text). \(subject) is not evidence about RabbitMQ."
  }
}

extension NightComparison.Entry {
  var isRabbitMQ: Bool { system.lowercased().hasPrefix("rabbitmq") }

  fileprivate var systemName: String {
    isRabbitMQ ? "RabbitMQ" + system.dropFirst("rabbitmq".count) : RunIdentity.systemText(system)
  }

  fileprivate var shortSystemName: String {
    systemName.split(separator: " ").dropFirst().first.map(String.init) ?? system
  }

  /// One for each of the headings.
  fileprivate var cells: [RichText] {
    let isKnown = totals.runs > 0
    func count(_ value: Int?) -> RichText {
      .text((isKnown ? value : nil).map(Readable.count) ?? Readable.absent)
    }
    let lost = RichText.strong(isKnown ? Readable.count(totals.lost) : "unknown")
    return [
      .text(share(of: totals.runs) ?? Readable.count(totals.runs)), count(faults),
      count(totals.confirmed), lost.toned(!isKnown ? .doubtful : totals.lost > 0 ? .bad : .good),
      count(duplicated), linearizabilityCell,
      .text(outage.map { $0 == .zero ? "none" : Readable.duration($0) } ?? Readable.absent),
      .text(change),
    ]
  }

  /// Such as `2 of 3`; nil for all runs.
  private func share(of runs: Int) -> String? {
    let all = totals.runs + totals.inconclusiveRuns
    return runs == all ? nil : "\(Readable.count(runs)) of \(Readable.count(all))"
  }

  private var linearizabilityCell: RichText {
    guard let answer = linearizability else { return .text(Readable.absent) }
    let runs = linearizable.count { $0 == answer }
    let isPart = answer != .notTested && share(of: runs) != nil
    return .text(answer.rawValue + (isPart ? " in " + Readable.counted(runs, "run") : ""))
      .toned(answer.tone)
  }

  /// The last night's loss, and whatever else differed much.
  private var change: String {
    guard let earlier else { return Readable.absent }
    var parts = ["lost " + Readable.count(earlier.totals.lost)]
    if Set([earlier.linearizability, linearizability]) == [.yes, .no] {
      parts.append(linearizability == .no ? "linearizable" : "not linearizable")
    }
    if let outage, let before = earlier.outage,
      max(outage, before) > min(outage, before) * 2 + .seconds(1)
    {
      parts.append("outage " + Readable.duration(before))
    }
    return parts.joined(separator: ", ")
  }
}
