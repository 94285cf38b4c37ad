import Configurations
import Environment
import Harness
import Operations
import Scenarios
import YAMLDocuments

/// One queue group of a scenario, with the options that make its queues and clients.
struct GroupOptions: Sendable {
  let written: ScenarioGroup
  /// The group's workload, traffic and queue settings, without what all groups share.
  var options: PlanOptions

  static func all(of scenario: Scenario) throws(DocumentError) -> [GroupOptions] {
    var groups: [GroupOptions] = []
    for group in scenario.groups {
      do throws(DocumentError) {
        let options = try PlanOptions(scenario.narrowed(to: group))
        groups.append(GroupOptions(written: group, options: options))
      } catch {
        var located = error
        if let key = error.path?.removingBytePrefix("scenario.") {
          located.path = "scenario.groups[\(groups.count)].\(key)"
        }
        throw located
      }
    }
    return groups
  }

  /// The options of a run of this group alone, with everything that `shared` decides; nil if
  /// `shared` excludes all its queue types.
  ///
  /// The group's queue settings override the scenario's, and the command line's override both.
  func resolved(in shared: PlanOptions) -> PlanOptions? {
    var part = options
    part.kinds = written.kinds.filter { shared.kinds.contains($0) }
    if part.kinds.isEmpty { return nil }
    part.seed = shared.seed
    part.cluster = shared.cluster
    part.load = shared.load
    part.deadlines = shared.deadlines
    part.unavailabilityBound = shared.unavailabilityBound
    part.requirementChanges = shared.requirementChanges
    part.queuesOfKind = written.queues * shared.queuesOfKind
    part.queueNamePrefix = GroupPlan.nameComponent(id: written.id)
    part.mirroring = shared.mirroring
    written.replication.apply(to: &part.mirroring)
    if part.mirroring == shared.mirroring { part.comparedPolicies = shared.comparedPolicies }
    part.groupSize = written.replication.groupSize ?? shared.groupSize
    part.set(shared.explicitReplication)
    var layers = shared.queueLayers.filter(\.isFromScenario)
    if !layers.isEmpty {
      layers.append(QueueLayer(profile: QueueProfile(), replication: written.replication))
    }
    layers += options.queueLayers
    part.queueLayers = layers + shared.queueLayers.filter { !$0.isFromScenario }
    return part
  }

  /// Adds what only a group can set to the plan of its resolved options.
  func complete(_ plan: inout TestPlan) {
    // --nodes may have removed the group's leader.
    if written.leader.rawValue <= plan.cluster.nodes { plan.leader = written.leader }
    if let minimum = written.minimumConfirmed { plan.criteria.minimumConfirmed = minimum }
  }
}
