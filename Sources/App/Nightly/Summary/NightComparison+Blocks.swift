import Environment
import Judging
import Operations
import Report

extension NightComparison {
  /// What was tested, and where.
  var scope: String? {
    if entries.isEmpty { return nil }
    let brokers = entries.map { BrokerName($0.system) }.uniqued()
    let remote = hosts.compactMap(\.self)
    var places = hosts.contains(nil) ? ["one machine"] : []
    if !remote.isEmpty { places.append(Readable.shortened(remote.joined(separator: ", "), to: 80)) }
    let verb = entries.contains { $0.totals.runs > 0 } ? "Tested " : "Tried to test "
    var text = verb + Readable.list(brokers.map(\.text))
    if !places.isEmpty { text += " on " + Readable.list(places) }
    if !faults.isEmpty { text += " (faults: \(faults.joined(separator: ", ")))" }
    let overload =
      " The machine was overloaded in \(Readable.counted(overloadedRuns, "run")), so the outages "
      + "may be much too long."
    return text + "." + (disclaimer.map { " " + $0 } ?? "") + (overloadedRuns > 0 ? overload : "")
  }

  /// Nil if only RabbitMQ was tested.
  var disclaimer: String? {
    let brokers = entries.map { BrokerName($0.system) }.uniqued()
    let models = brokers.filter { !$0.isRabbitMQ }.map(\.text)
    if models.isEmpty { return nil }
    let subject = models.count < brokers.count ? "What ran on \(Readable.list(models))" : "This"
    return "\(subject) is not evidence about RabbitMQ."
  }

  /// For each version, the replication rules and the behaviours that were not exercised.
  var coverageBlocks: [Block] {
    let hasVersions = Set(entries.map(\.system)).count > 1
    let texts =
      coverages.map { ($0.system, $0.coverage.sentences.joined(separator: " ")) }
      + behaviours.map { ($0.system, $0.text) }
    return texts.map { .text((hasVersions ? BrokerName($0).text + ": " : "") + $1) }
  }

  /// A table of the behaviours for each version.
  var behaviourSections: [Block] {
    behaviours.map { $0.section(titled: "Behaviours on " + BrokerName($0.system).text) }
  }
}
