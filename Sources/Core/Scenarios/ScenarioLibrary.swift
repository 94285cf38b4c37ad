import Environment

/// The scenarios that everybody has, by name.
package enum ScenarioLibrary {
  /// The scenarios in the order in which help lists them.
  package static let all = portable + (machineFaults + streamAndRoutingBugs).map(read)

  /// What `scenario: all` means in a nightly file.
  package static let portable = general + bugReproductions.map(read)

  /// The scenarios that a correct broker survives, each with its expected outcome.
  package static let general: [Scenario] =
    [
      noFault, losingFaults, processFaults, networkFaults, fiveNodes, clientFaults, replicaFaults,
      topologyFaults, sustainedFaults, diskFaults, operatorFaults,
    ]
    .joined().map(read)

  /// The scenario with this name, in any letter case.
  package static func named(_ name: String) -> Scenario? {
    all.first { WrittenName.matches(name, $0.name) }
  }

  /// No fault at all: the control.
  package static let none = read(noFault[0])

  /// The fault under which mirrored queues lose most surely; the one to begin with.
  package static let losing = read(losingFaults[0])

  private static func read(_ yaml: String) -> Scenario {
    do {
      return try Scenario(yaml: yaml, file: "the library")
    } catch {
      preconditionFailure("\(error)")
    }
  }
}
