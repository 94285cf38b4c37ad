import Harness
import Operations
import Scenarios
import Workloads

extension QueueGroup {
  private static let singleActive = "x-single-active-consumer"

  /// The groups of a stored plan. Queues that share a workload but not their settings, such as
  /// those of an assessment, become separate groups.
  static func all(of plan: TestPlan) -> [QueueGroup] {
    var groups: [QueueGroup] = []
    var taken = plan.allGroups.map(\.id)
    for stored in plan.allGroups {
      var part = plan.narrowed(to: stored)
      part.criteria.minimumConfirmed = stored.minimumConfirmed
      let whole = QueueGroup(id: stored.id, of: part)
      if whole.reproduces(part) {
        groups.append(whole)
        continue
      }
      var pieces: [QueueGroup] = []
      for queue in part.primaryQueues {
        let piece = QueueGroup(id: stored.id, of: part, queues: [queue])
        if let index = pieces.firstIndex(where: { $0.hasSettings(of: piece) }) {
          pieces[index].queues += 1
        } else {
          pieces.append(piece)
        }
      }
      for index in pieces.indices.dropFirst() {
        pieces[index].id = QueueGroup.ids.first { !taken.contains($0) } ?? stored.id
        taken.append(pieces[index].id)
      }
      groups += pieces
    }
    return groups
  }

  /// The group of a plan without groups, with the settings of all its queues.
  init(id: Int, of plan: TestPlan) {
    self.init(id: id, of: plan, queues: plan.primaryQueues)
  }

  private init(id: Int, of plan: TestPlan, queues primary: [QueuePlan]) {
    self.init(id: id, kinds: [])
    for queue in primary where !kinds.contains(queue.kind) { kinds.append(queue.kind) }
    queues = max(1, primary.count / max(1, kinds.count))
    workload = plan.workload.name
    traffic = plan.traffic.setting(choicesOf: plan.workload, to: false)
    leader = plan.leader
    parameters = plan.workload.settings.entries
    for queue in primary {
      // What a behaviour sets must go when the behaviour is removed.
      let own = queue.usage == nil ? nil : plan.workloadQueues(for: queue).first
      arguments.add(queue.options.arguments, except: own?.options.arguments)
      policy.add(queue.policy, except: own?.policy)
      operatorPolicy.add(queue.operatorPolicy, except: own?.operatorPolicy)
    }
    let standard = Mirroring(replicas: 0, syncMode: .automatic, promoteOnFailure: .always)
    if let queue = primary.first(where: { $0.kind == .mirrored }), queue.mirroring != standard {
      mirroring = queue.mirroring
    }
    let quorum = primary.first { $0.kind == .quorum }
    let isOwnSize =
      quorum?.usage != nil && quorum.flatMap { plan.workloadQueues(for: $0).first }?.groupSize != 0
    let members = isOwnSize ? 0 : quorum?.groupSize ?? 0
    groupSize = min(members, plan.cluster.nodes)
    guard let type = WorkloadCatalogue.named(workload) else { return }
    let declared = type.parameters
    parameters = parameters.filter { entry in
      declared.contains { $0.name == entry.name && $0.defaultValue != entry.value }
    }
    if plan.criteria.minimumConfirmed != type.minimumConfirmed {
      minimumConfirmed = max(1, plan.criteria.minimumConfirmed)
    }
    if let queue = primary.first, queue.options.singleActiveConsumer,
      plan.workloadQueues(for: queue).first?.options.singleActiveConsumer != true
    {
      arguments[Self.singleActive] = .bool(true)
    }
  }

  private func hasSettings(of other: QueueGroup) -> Bool {
    var other = other
    other.queues = queues
    return self == other
  }

  /// Whether the group gives the queues of `plan` their types and settings.
  private func reproduces(_ plan: TestPlan) -> Bool {
    var draft = ScenarioDraft(name: "probe", summary: "", groups: [self], load: plan.load)
    draft.nodes = plan.cluster.nodes
    guard let made = try? draft.plan(seed: 0).queues else { return true }
    return made.elementsEqual(plan.queues) { own, stored in
      own.kind == stored.kind && own.policy == stored.policy
        && own.operatorPolicy == stored.operatorPolicy
        && own.options.arguments == stored.options.arguments
        && (own.kind != .mirrored || own.mirroring == stored.mirroring)
        && (own.kind != .quorum || own.groupSize == stored.groupSize)
    }
  }
}

extension TestPlan {
  /// The queues that were chosen, without those that the workload added after them.
  fileprivate var primaryQueues: [QueuePlan] {
    guard let first = queues.first else { return [] }
    let count = queues.count / max(1, workloadQueues(for: first).count)
    return Array(queues.prefix(max(1, count)))
  }

  /// What the workload makes of one queue of this type that has no options.
  fileprivate func workloadQueues(for queue: QueuePlan) -> [QueuePlan] {
    var bare = queue
    bare.id = QueueID(0)
    bare.options = QueueOptions()
    if bare.usage != nil { (bare.policy, bare.operatorPolicy, bare.groupSize) = ([:], [:], 0) }
    guard let type = WorkloadCatalogue.named(workload.name) else { return [bare] }
    let settings = WorkloadSettings(type.parameters, choosing: workload.settings.entries)
    return type.queues([bare], parameters: settings)
  }
}

extension QueueSettings {
  fileprivate mutating func add(_ other: QueueSettings, except known: QueueSettings?) {
    for entry in other.entries where known?[entry.key] != entry.value {
      self[entry.key] = entry.value
    }
  }
}
