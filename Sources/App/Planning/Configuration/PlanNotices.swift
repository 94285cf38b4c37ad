import Operations
import Environment
package import Harness
import Judging
import Scenarios

/// What a user should know about a plan before it runs. Each fact is returned only once, however
/// many plans a command makes.
package struct PlanNotices: Sendable {
  /// The most keys that a line names; the plan has all of them.
  private static let keyLimit = 6

  private var omitted: Set<OmittedSetting> = []
  private var sentences: Set<String> = []
  private var hasMentionedNetTick = false

  package init() {}

  /// What is left out, grouped by reason, and what the plan allows.
  package mutating func add(_ plan: TestPlan) -> [String] {
    let new = plan.cluster.configuration.omitted.filter { omitted.insert($0).inserted }
    let groups = new.grouped(by: \.reason).map { entries in
      (reason: entries[0].reason, keys: entries.map(\.key).uniqued())
    }
    var notices: [String] = []
    if !groups.isEmpty {
      let lines = groups.map { group -> String in
        let rest = group.keys.count - Self.keyLimit
        let keys = group.keys.prefix(Self.keyLimit).joined(separator: ", ")
        return "\n  \(group.reason): \(keys)" + (rest > 0 ? " and \(rest) more" : "")
      }
      notices.append(
        "settings left out of the test, or of some queue types (left_out in the plan):"
          + lines.joined())
    }
    for sentence in plan.allowances where sentences.insert(sentence).inserted {
      notices.append("note: \(sentence)")
    }
    return notices
  }

  package mutating func add(warnings: [String]) -> [String] {
    warnings.map { "warning: " + Readable.printable($0) }.filter { sentences.insert($0).inserted }
  }

  /// That the mirrored test queue is safer than the user's own; nil if it is not.
  package mutating func addMirroring(of options: PlanOptions) -> String? {
    guard let name = options.unmirroredModel, options.kinds.contains(.mirrored) else { return nil }
    let text =
      "note: \(Readable.printable(name)) is not mirrored, because no policy with ha-mode applies "
      + "to it; --queue-types classic,quorum tests it as it is"
    return sentences.insert(text).inserted ? text : nil
  }

  /// That `net_ticktime` from a configuration file stretches the scenario; nil if it does not.
  package mutating func addNetTick(of options: PlanOptions) -> String? {
    let (scenario, netTick) = (options.scenario, options.cluster.netTick)
    let intended = scenario.netTick ?? Scenario.usualNetTick
    guard !hasMentionedNetTick, options.configuredNetTick == netTick, netTick > intended,
      !scenario.steps.isEmpty
    else { return nil }
    hasMentionedNetTick = true
    let load = { (netTick: Duration) -> String in
      Readable.setting(scenario.resolve(seed: options.seed, netTick: netTick).load)
    }
    return "note: net_ticktime is \(Readable.setting(netTick)) in the configuration, which "
      + "stretches the scenario \(scenario.name) from \(load(intended)) to \(load(netTick)); "
      + "--net-tick \(intended.written) overrides it"
  }
}
