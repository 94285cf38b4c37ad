import Program
import Environment
import Hosts
package import Operations
package import Scenarios
import YAMLDocuments

/// Scenarios as the command line names them.
package enum ScenarioFile {
  /// What shells offer for a schedule: the library, and the YAML files that are at hand.
  package static var offers: [String] {
    ScenarioLibrary.names
      + (Paths.readableEntries(of: ".") ?? []).filter { hasYAMLExtension($0) }
  }

  /// The library scenario with this name, or the one in this file or on standard input (`-`).
  ///
  /// Whatever ends in `.yaml` or `.yml` or has a slash is a file. For other names the library comes
  /// first.
  package static func find(_ written: String) throws -> Scenario {
    // A list with spaces after its commas leaves them on the names.
    let name = Paths.isFile(written) ? written : written.trimmingSpace
    let isPath =
      name == TextInput.standardInput || hasYAMLExtension(name) || name.contains(byte: "/")
    guard !isSuite(name) else {
      throw CommandFailure.usage(
        "\(name) is a suite for compare, assess and nightly; here, name one of its scenarios: "
          + ScenarioLibrary.suite.joined(separator: ", "))
    }
    guard isPath || (ScenarioLibrary.canonicalName(name) == nil && Paths.isFile(name)) else {
      return try known(
        "scenario", name, among: ScenarioLibrary.names + [ScenarioLibrary.suiteName],
        ScenarioLibrary.named)
    }
    let text = try Paths.text(of: name, limit: YAMLDocument.byteLimit)
    return try read(text, file: TextInput.name(of: name))
  }

  /// Whether the name selects the replication suite, and not a file.
  package static func isSuite(_ name: String) -> Bool {
    WrittenName.matches(name, ScenarioLibrary.suiteName) && !Paths.isFile(name)
  }

  /// The scenario in `text`; an error is bad data.
  static func read(_ text: String, file: String) throws -> Scenario {
    try readable { () throws(DocumentError) in try Scenario(yaml: text, file: file) }
  }

  private static func hasYAMLExtension(_ name: String) -> Bool {
    ["yaml", "yml"].contains(name.cut(atLast: ".")?.after.lowercased() ?? "")
  }

  /// The queue types of a run without `--queue-types`: those of `available`, but those of `optIn`
  /// only if the scenario includes them or has a step that needs them.
  package static func defaultKinds(
    of scenario: Scenario, available: [QueueKind], optIn: [QueueKind]
  ) -> [QueueKind] {
    // A system without streams refuses a scenario that asks for them.
    var available = available.filter { !$0.isOnRequest } + (scenario.namesStreams ? [.stream] : [])
    // The library's scenarios for generated workloads spend their queues on the replicated types.
    if scenario.isFromLibrary, scenario.workload?.name == "generated", available.count > 1 {
      available.removeAll { $0 == .plain }
    }
    if !scenario.groups.isEmpty {
      let kinds = scenario.groupKinds(among: available)
      return kinds.isEmpty ? available : kinds
    }
    if optIn.isEmpty { return available }
    let standard = available.filter { !optIn.contains($0) }
    // A target such as `leader` refers to whichever queue the run has.
    var wanted = ((try? scenario.aimed(atOneOf: standard)) ?? scenario).kinds
    if scenario.includesMirrored { wanted.append(.mirrored) }
    return available.filter { standard.contains($0) || wanted.contains($0) }
  }

  /// The options that a scenario makes, aimed at a queue of one of these kinds.
  package static func options(
    of scenario: Scenario, aimedAtOneOf kinds: [QueueKind] = QueueKind.allCases
  ) throws -> PlanOptions {
    try readable { () throws(DocumentError) in
      try PlanOptions(scenario.aimed(atOneOf: kinds))
    }
  }

  /// The options of a scenario whose steps all name their queue types.
  static func options(ofExplicit scenario: Scenario) throws -> PlanOptions {
    try readable { () throws(DocumentError) in try PlanOptions(scenario) }
  }

  static func readable<Value>(_ body: () throws(DocumentError) -> Value) throws -> Value {
    do throws(DocumentError) {
      return try body()
    } catch {
      throw CommandFailure(ExitStatus.corrupt, error.description)
    }
  }
}
