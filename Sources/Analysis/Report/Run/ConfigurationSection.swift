import Judging

/// The part of a report about the user's configuration: what ran, what did not, what it allows.
struct ConfigurationSection {

  private let facts: ConfigurationFacts

  init(_ run: RunResult) {
    facts = ConfigurationFacts(run.environment)
  }

  /// One row per reason.
  private var omitted: [[String]] {
    var reasons: [String] = []
    for setting in facts.omitted where !reasons.contains(setting.value) {
      reasons.append(setting.value)
    }
    return reasons.map { reason in
      [facts.omitted.filter { $0.value == reason }.map(\.name).joined(separator: ", "), reason]
    }
  }

  var blocks: [Block] {
    let effective: [Block.Fact] = facts.effective.map { ($0.name, .text($0.value)) }
    return [
      .section("Effective settings, as read from the nodes", [.facts(effective)]),
      .section(
        "Left out of the test cluster", [.list(texts: omitted.map { $0.joined(separator: ": ") })]),
      .section("What policies and client choices allow", [.list(texts: facts.allowances)]),
    ]
  }
}
