package import Capabilities
package import Configurations
import Harness
package import Judging
package import Operations
package import Planning

/// The largest groups of an installation that a system can test.
package struct GroupSelection {
  /// The largest `limit`. The groups share one publish rate, so more would each get too few
  /// messages for a verdict.
  package static let mostGroups = 20
  /// On a system that refuses most settings, no more groups than this are tried.
  private static let mostAttempts = 100

  package private(set) var groups: [ModelledGroup] = []
  /// With the reason for each group that is not tested.
  package private(set) var survey: QueueSurvey
  /// The tested groups that also stand for others.
  package private(set) var sharedTests: [SharedTest] = []

  /// Each group runs as it is today, as a quorum queue and as a stream, if `kinds` has the type.
  /// Groups that share a test count once against `limit`. Those that cannot move come last.
  package init(
    of inventory: QueueInventory, limit: Int, kinds: [QueueKind], on system: SystemCapabilities
  ) {
    survey = inventory.survey
    var attempts = 0
    for family in GroupFamily.all(of: survey.groups.filter { $0.untestedBecause == nil }) {
      let group = family.tested
      if group.type == .stream, !kinds.contains(.stream) {
        exclude(family, because: "streams run only if --queue-types includes stream")
        continue
      }
      attempts += 1
      guard groups.count < limit, attempts <= Self.mostAttempts else {
        let remedy =
          limit < Self.mostGroups ? "pass --groups all" : "--like QUEUE tests one of its queues"
        exclude(family, because: "it is not among the largest groups; " + remedy)
        continue
      }
      let today: [QueueKind] =
        group.type == .quorum
        ? [] : group.type == .mirrored && kinds.contains(.mirrored) ? [.mirrored] : [.plain]
      let modelled = ModelledGroup(
        id: group.id,
        kinds: (group.type == .stream ? [.stream] : today + [.quorum, .stream]).filter(
          kinds.contains),
        profile: inventory.profile(of: group))
      if let obstacle = Self.obstacle(to: modelled, on: system) {
        exclude(family, because: obstacle)
        continue
      }
      groups.append(modelled)
      if let shared = family.sharedTest { sharedTests.append(shared) }
    }
    groups.sort { $0.id < $1.id }
  }

  package var kinds: [QueueKind] { QueueKind.allCases.filter(groups.flatMap(\.kinds).contains) }

  private mutating func exclude(_ family: GroupFamily, because reason: String) {
    for group in family.groups { survey.groups[group.id - 1].untestedBecause = reason }
  }

  private static func obstacle(to group: ModelledGroup, on system: SystemCapabilities) -> String? {
    if group.kinds.isEmpty { return "--queue-types excludes it" }
    var options = PlanOptions()
    options.test([group])
    return system.refusals(ofSettingsIn: options.plan()).first?.message
  }
}
