package import Capabilities
package import Configurations
import Harness
package import Operations
package import Planning

/// The largest groups of an installation that a system can test.
package struct GroupSelection {
  /// The largest `limit`.
  package static let mostGroups = 10
  /// On a system that refuses most settings, no more groups than this are tried.
  private static let mostAttempts = 100

  package private(set) var groups: [ModelledGroup] = []
  /// With the reason for each group that is not tested.
  package private(set) var survey: QueueSurvey

  /// Each group runs as it is today, as a quorum queue and as a stream, if `kinds` has the type.
  package init(
    of inventory: QueueInventory, limit: Int, kinds: [QueueKind], on system: SystemCapabilities
  ) {
    survey = inventory.survey
    var attempts = 0
    for (index, group) in survey.groups.enumerated() where group.untestedBecause == nil {
      if group.type == .stream, !kinds.contains(.stream) {
        survey.groups[index].untestedBecause = "streams run only if --queue-types includes stream"
        continue
      }
      attempts += 1
      guard groups.count < limit, attempts <= Self.mostAttempts else {
        survey.groups[index].untestedBecause =
          "it is not among the largest; "
          + (limit < Self.mostGroups ? "raise --groups" : "--like QUEUE tests one of its queues")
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
      survey.groups[index].untestedBecause = Self.obstacle(to: modelled, on: system)
      if survey.groups[index].untestedBecause == nil { groups.append(modelled) }
    }
  }

  package var kinds: [QueueKind] { QueueKind.allCases.filter(groups.flatMap(\.kinds).contains) }

  private static func obstacle(to group: ModelledGroup, on system: SystemCapabilities) -> String? {
    if group.kinds.isEmpty { return "--queue-types excludes it" }
    var options = PlanOptions()
    options.test([group])
    return system.refusals(ofSettingsIn: options.plan()).first?.message
  }
}
