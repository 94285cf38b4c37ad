import Environment

/// The scenarios that everybody has, by name.
package enum ScenarioLibrary {
  /// The scenarios in the order in which help lists them.
  package static let all = portable + otherTexts.map(read)

  /// What `scenario: all` means in a nightly file.
  package static let portable = general + bugReproductions.map(read)

  /// The scenarios that a correct broker survives, each with its expected outcome.
  package static let general = generalTexts.map(read)

  /// The names of `all`, from the first line of each text.
  package static let names = texts.map(name)

  /// The name that selects all of `suite`.
  package static let suiteName = "replication"

  /// The names of the scenarios that aim at the rules of replication.
  package static let suite = replicationSuite.map(name)

  private static func name(in yaml: String) -> String {
    String(decoding: yaml.utf8.dropFirst("name: ".utf8.count).prefix { $0 != 10 }, as: UTF8.self)
  }

  private static let generalTexts = Array(
    [
      noFault, losingFaults, processFaults, networkFaults, fiveNodes, clientFaults, replicaFaults,
      topologyFaults, sustainedFaults, diskFaults, operatorFaults,
    ].joined())
  private static let otherTexts =
    replicationSuite + machineFaults + [lostDeliveries] + streamAndRoutingBugs + [
      application, generated, busyLinks, isolatedFollower, storm,
    ]
  private static let texts = generalTexts + bugReproductions + otherTexts

  /// The scenario with this name, in any letter case. It parses only that one, because most
  /// commands need no other, and parsing all of them would be most of their start-up time.
  package static func named(_ name: String) -> Scenario? { yaml(of: name).map(read) }

  /// The library's spelling of a name in any letter case; nil if it has no such scenario.
  package static func canonicalName(_ name: String) -> String? {
    WrittenName.find(name, among: names)
  }

  static func yaml(of name: String) -> String? {
    canonicalName(name).flatMap { names.firstIndex(of: $0) }.map { texts[$0] }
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
