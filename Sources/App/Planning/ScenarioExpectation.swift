import Capabilities
import Program
import Clients
import Harness
package import Judging
import Operations
import Scenarios

/// The outcome that a scenario expects, or that a replayed run expected, and when it applies.
///
/// A user's own scenario applies unless options change its configuration, queue settings or
/// traffic. A library scenario describes one RabbitMQ release under the scenario's own settings.
/// The embedded broker's mirrored queues model RabbitMQ's, and count as another release.
package struct ScenarioExpectation: Sendable {
  /// The RabbitMQ on which the expectations of the library were observed.
  private static let libraryVersion = "3.10.8"

  /// The terms about the queue types that the run has; nil if there are none.
  package let expectation: Expectation?
  private let source: String
  /// Settings under which the expected outcome is neither required nor accepted.
  private var differences: [String] = []
  /// Settings under which an expected violation is still accepted, but not required.
  private var variations: [String] = []
  private var brokerVersion: String?
  private var original: RunResult?

  /// Nil if the scenario expects nothing.
  package init?(_ options: PlanOptions, on system: SystemSpec) throws {
    let scenario = options.scenario
    guard scenario.expectation != nil, options.applications.isEmpty else { return nil }
    expectation = try options.expectation.map { try Expectation(parsing: $0) }
    source = "scenario \(scenario.name)"
    differences = options.changes
    guard scenario.isFromLibrary else { return }
    var written = try PlanOptions(scenario)
    written.seed = options.seed
    let (plan, intended) = (options.plan(), written.plan())
    let traits = system.traits
    let isModel =
      !traits.isRabbitMQ && !traits.isVirtual && system.plantedBugs.isEmpty
      && options.kinds.contains(.mirrored)
    differences += Self.names([
      ("broker", !traits.startsRabbitMQ && !isModel),
      ("nodes", plan.cluster.nodes != intended.cluster.nodes),
      ("partition handling", plan.cluster.partitionHandling != intended.cluster.partitionHandling),
      ("net tick", plan.cluster.netTick != intended.cluster.netTick),
      ("mirroring policy", options.mirroring != written.mirroring),
      ("group size", options.groupSize != written.groupSize),
      ("number of queues", options.queuesOfKind != written.queuesOfKind),
      ("workload", plan.workload != intended.workload),
      ("load", plan.load != intended.load),
    ])
    variations = Self.names([
      ("broker", isModel),
      ("queue types", Set(options.kinds) != Set(written.kinds)),
      ("client", system.client != .stoat),
      ("partition method", system.cuts != .relay),
    ])
    brokerVersion = traits.startsRabbitMQ ? Self.libraryVersion : nil
  }

  /// For a replay; nil if the run recorded no expectation.
  package init?(recordedIn result: CompareResult) throws {
    guard let recorded = result.expectation else { return nil }
    let foreign = Guarantee.sortedAdded(among: recorded.guarantees).filter(\.isForeign)
    guard foreign.isEmpty else {
      throw CommandFailure(
        ExitStatus.unavailable,
        "the run expects \(recorded.text), but \(ForeignGuarantees.note(about: foreign))")
    }
    expectation = try Expectation(parsing: recorded.text)
    source = "the original run"
    original = result.run
  }

  private static func names(_ settings: [(name: String, differs: Bool)]) -> [String] {
    settings.filter { $0.differs }.map { $0.name }
  }

  /// The expectation by which a result is judged, or a remark on why its verdict decides.
  package func decide(_ result: CompareResult) -> (expectation: Expectation?, remark: String?) {
    var changes = differences + variations
    if let brokerVersion, result.run.identity.systemVersion != brokerVersion {
      changes.append("RabbitMQ version")
    }
    if let original, !result.run.systemChanges(since: original).isEmpty { changes.append("system") }
    var applicable = expectation
    if result.control == nil { applicable?.terms.removeAll { $0.subject == .control } }
    guard let expected = applicable, !expected.terms.isEmpty else {
      return (nil, remark("does not apply: this run lacks the queues or the control run it names"))
    }
    let explainsResult = expected.accounts(for: result)
    if changes.isEmpty {
      if explainsResult || !expected.isMet(by: result) { return (expected, nil) }
      return (nil, remark("(\(expected.text)) is met, but the run has other problems too"))
    }
    if differences.isEmpty, explainsResult, result.verdict != .valid { return (expected, nil) }
    return (nil, remark("does not apply: this run differs in \(Readable.list(changes))"))
  }

  private func remark(_ text: String) -> String {
    "The expectation of \(source) \(text). The verdict decides the exit code."
  }
}
