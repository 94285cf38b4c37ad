import Configurations
import Environment
import Harness
import Judging

/// Queue groups that differ only in the value of a limit, so that one test stands for all.
///
/// The group with the highest limits is tested. A message that expires or overflows is an allowed
/// drop, so a lower limit could excuse a message that a fault has lost.
struct GroupFamily {
  /// Other numbers, such as `ha-params`, change how a queue behaves under faults.
  private static let limits = [
    "message-ttl", "expires", "max-length", "max-length-bytes", "delivery-limit",
  ]

  /// What the groups of a family have in common.
  private struct Shape: Hashable {
    let type: QueueSurvey.QueueType
    let readiness: QueueSurvey.Readiness
    let concerns: [String]
    let settings: QueueSettings

    init(_ group: QueueSurvey.Group) {
      var settings = group.settings
      for key in limits where settings[key]?.integer != nil { settings[key] = .integer(0) }
      self.settings = settings
      (type, readiness, concerns) = (group.type, group.readiness, group.concerns.map(\.key))
    }
  }

  /// The first is the tested one.
  let groups: [QueueSurvey.Group]

  var tested: QueueSurvey.Group { groups[0] }

  /// Nil if the family has one group.
  var sharedTest: SharedTest? {
    if groups.count == 1 { return nil }
    var values = QueueSettings()
    for key in Self.limits
    where groups.contains(where: { $0.settings[key] != tested.settings[key] }) {
      values[key] = tested.settings[key]
    }
    return SharedTest(
      tested: tested.id, others: groups.dropFirst().map(\.id).sorted(), values: values)
  }

  /// In the order in which they deserve a test: those with the most queues first, and those that
  /// cannot move last.
  static func all(of groups: [QueueSurvey.Group]) -> [GroupFamily] {
    let families = groups.grouped(by: Shape.init).flatMap(split)
    return families.map { (family: $0, rank: $0.rank) }.sorted { $0.rank < $1.rank }.map(\.family)
  }

  private var rank: (Int, Int, Int) {
    let queues = groups.reduce(0) { $0 + $1.count }
    return (tested.readiness == .blocked ? 1 : 0, -queues, groups.map(\.id).min() ?? 0)
  }

  /// A group joins a family only if none of its limits exceeds that of the tested group.
  private static func split(_ alike: [QueueSurvey.Group]) -> [GroupFamily] {
    // A negative value means no limit.
    let ranked = alike.map { group in
      let values = limits.compactMap { group.settings[$0]?.integer }
      return (group: group, limits: values.map { $0 < 0 ? Int64.max : $0 })
    }.sorted { $1.limits.lexicographicallyPrecedes($0.limits) }
    var families: [(limits: [Int64], groups: [QueueSurvey.Group])] = []
    for (group, limits) in ranked {
      // Later families are never tested, and searching them all would take quadratic time.
      let index = families.prefix(GroupSelection.mostGroups).firstIndex {
        zip($0.limits, limits).allSatisfy { $0 >= $1 }
      }
      if let index {
        families[index].groups.append(group)
      } else {
        families.append((limits, [group]))
      }
    }
    return families.map { GroupFamily(groups: $0.groups) }
  }
}
