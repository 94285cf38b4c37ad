import Environment
package import Harness
import Operations
package import Record

/// Counts the lines of the nodes' logs that match a pattern of trouble.
///
/// A line names no queue, and all queues share the brokers, so that each of them gets the same
/// finding. Definitions are in docs/reference/guarantees.md.
package struct LogPatterns: RecordChecker {
  /// The name on the command line.
  package static let name = "log-patterns"
  /// What it judges.
  package static let guarantees: [Guarantee] = [.cleanLogs]
  /// The most patterns that get a measure of their own; lines of others are counted together.
  package static let maximumPatterns = 32
  /// The measure of those others.
  package static let otherPattern = "other"
  /// The longest name of a pattern that gets a measure of its own.
  private static let maximumNameLength = 40

  private let index: HistoryIndex
  private let witnessLimit: Int
  /// The lines that were written first, in the order of their times; the logs are read one after
  /// the other.
  private var earliest: [Witness] = []
  private var matched = 0

  private var unread: [NodeID]
  private var patterns: [(name: String, lines: Int)] = []

  package static func check(_ record: HistoryRecord, _ shared: Analyses) -> CheckerReport {
    var checker = LogPatterns(
      index: record.index, witnessLimit: record.criteria.witnessLimit, unread: record.header.nodes)
    for event in record.timeline.map(\.event) {
      if case .broker(let seen) = event.event { checker.learn(seen, at: event.at) }
    }
    return checker.report(of: record, by: shared.vacuity)
  }

  private func report(of record: HistoryRecord, by vacuity: VacuityGuard) -> CheckerReport {
    let sorted = patterns.sorted { $0.name < $1.name }
    var violations = ViolationLog(limit: witnessLimit)
    for place in 0..<matched { violations.add(place < earliest.count ? earliest[place] : nil) }
    var report = CheckerReport(findings: [], measures: [])
    for (place, queue) in index.header.queues.enumerated() {
      report.findings.append(
        vacuity.finding(
          .cleanLogs, of: queue.id, violations, confirmed: record.queues[place].confirmed,
          exercises: [Exercise(.readLogs, index.header.nodes.count - unread.count)],
          untested: untested, doubt: doubt))
      report.measures += sorted.map { Measure(.log($0.name), queue: queue.id, .count($0.lines)) }
    }
    return report
  }

  private mutating func learn(_ event: BrokerEvent, at read: Instant) {
    switch event.log {
    case nil: break
    case .read: unread.removeAll { $0 == event.node }
    case .matched(let found):
      count(found.pattern)
      if let violation = SimulatorViolation(event) {
        let text: WitnessText = "the simulator reports \(violation.name): \(violation.detail)"
        return add(Witness(from: read, to: read, text: text))
      }
      let log = event.node.map { "the log of \($0)" } ?? "a log"
      let written = index.header.instant(of: found, readAt: read)
      let doubt = written == nil ? " (timed when read; its timestamp is unknown)" : ""
      let at = written ?? read
      add(
        Witness(from: at, to: at, text: "\(log) matches \(found.pattern): \(found.line)\(doubt)"))
    }
  }

  private mutating func add(_ witness: Witness) {
    matched += 1
    let place = earliest.firstIndex { $0.from > witness.from } ?? earliest.count
    guard place < witnessLimit else { return }
    earliest.insert(witness, at: place)
    if earliest.count > witnessLimit { earliest.removeLast() }
  }

  private mutating func count(_ pattern: String) {
    var name = Self.hasMeasure(pattern) ? pattern : Self.otherPattern
    if !patterns.contains(where: { $0.name == name }), patterns.count >= Self.maximumPatterns {
      name = Self.otherPattern
    }
    if let place = patterns.firstIndex(where: { $0.name == name }) {
      patterns[place].lines += 1
    } else {
      patterns.append((name, 1))
    }
  }

  /// Measures are in kebab case.
  private static func hasMeasure(_ pattern: String) -> Bool {
    !pattern.isEmpty && pattern.utf8.count <= maximumNameLength
      && pattern.utf8.allSatisfy { byte in
        switch byte {
        case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "0")...UInt8(ascii: "9"),
          UInt8(ascii: "-"):
          true
        default: false
        }
      }
  }

  private var untested: String? {
    unread.count == index.header.nodes.count ? "the nodes' logs were not read" : nil
  }

  private var doubt: String? {
    if unread.isEmpty { return nil }
    let nodes = unread.map(\.description).joined(separator: ", ")
    return "the log of \(nodes) was not read"
  }
}
