import Environment
import Judging

/// The part of a report about the user's configuration: what ran, what did not, what it allows.
struct ConfigurationSection {

  private let facts: ConfigurationFacts

  init(_ run: RunResult) {
    facts = ConfigurationFacts(run.environment)
  }

  /// One row per reason.
  private var omitted: [String] {
    facts.omitted.grouped(by: \.value).map { alike in
      alike.map(\.name).joined(separator: ", ") + ": " + alike[0].value
    }
  }

  var blocks: [Block] {
    let effective: [Block.Fact] = facts.effective.map { ($0.name, .text($0.value)) }
    return [
      .section("Effective settings, as read from the nodes", [.facts(effective)]),
      .section("Left out of the test cluster", [.list(texts: omitted)]),
      .section("What policies and client choices allow", [.list(texts: facts.allowances)]),
    ]
  }
}
