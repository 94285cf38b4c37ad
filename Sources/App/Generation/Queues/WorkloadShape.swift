import Harness
import Operations
package import Scenarios

/// The queues and clients that a workload makes of one queue of a group. They come from the
/// workload itself, so the generator needs no table of workloads.
struct WorkloadShape {
  let queues: [QueuePlan]
  private let group: QueueGroup
  private let settings: WorkloadSettings
  private let clients: [ClientPlan]

  init(of group: QueueGroup, workload type: any Workload.Type, nodes: Int) {
    let settings = WorkloadSettings(type.parameters, choosing: group.parameters)
    let queue = QueuePlan(
      id: QueueID(0), name: "queue", kind: group.kinds.first ?? .quorum,
      mirroring: Mirroring(replicas: 0, syncMode: .automatic, promoteOnFailure: .always),
      groupSize: 0, required: [])
    let queues = type.queues([queue], parameters: settings)
    clients = type.init(seed: 0, parameters: settings)
      .clients(nodes: (1...nodes).map { NodeID(UInt32($0)) }, queues: queues.map(\.description))
    self.queues = queues
    self.settings = settings
    self.group = group
  }

  var hasSingleActiveConsumer: Bool { queues.contains { $0.options.singleActiveConsumer } }

  /// Whether the workload sends a stream of messages, of which a queue limit may drop some.
  var isPaced: Bool { value(of: TrafficParameters.intervalName) != nil }

  var suitsStream: Bool { isPaced && queues.allSatisfy(clients.suit(stream:)) }

  var hasRouters: Bool { queues.contains(where: \.description.isRoutingTemplate) }

  /// Whether its consumers requeue, reject or discard messages.
  var needsManualAcks: Bool {
    clients.contains { client in
      guard case .consume(let consumption) = client.behaviour else { return false }
      let answers = consumption.answers
      return answers.requeued + answers.rejected + answers.discarded > 0
    }
  }

  /// The cost of the whole group.
  var cost: GroupCost {
    let publishers = count(of: .publisher, perQueue: group.traffic.producers)
    let consumers = count(of: .consumer, perQueue: group.traffic.consumers)
    let copies = queues.contains { $0.options.fanOut != nil } ? queues.count : 1
    let instances = group.queues * group.kinds.count
    return GroupCost(
      messagesPerSecond: publisherRate * Double(publishers * copies * instances),
      connections: (publishers + consumers) * instances)
  }

  private var publisherRate: Double {
    guard let interval = value(of: TrafficParameters.intervalName) else { return 0 }
    if interval > 0 { return 1e9 / Double(interval) }
    let pause = max(1_000_000, value(of: "think-time-ns") ?? 0)
    return Double(value(of: "window") ?? 1) * 1e9 / Double(pause)
  }

  private func value(of name: String) -> Int64? {
    settings.entries.first { $0.name == name }?.value
  }

  private func count(of role: ClientRole, perQueue: Int?) -> Int {
    let own = clients.map(\.description).filter { $0.role == role }
    guard let perQueue else { return own.count }
    return perQueue * queues.count { queue in own.contains { $0.queue == queue.id } }
  }
}

/// The load that queue groups put on a cluster, outside bursts.
package struct GroupCost: Hashable, Sendable {
  package var messagesPerSecond = 0.0
  package var connections = 0
}

extension GenerationTarget {
  /// The cost of groups on a cluster of `nodes`; a workload that the target lacks counts as free.
  package func cost(of groups: [QueueGroup], nodes: Int) -> GroupCost {
    var total = GroupCost()
    for group in groups {
      guard let cost = shape(of: group, nodes: nodes)?.cost else { continue }
      total.messagesPerSecond += cost.messagesPerSecond
      total.connections += cost.connections
    }
    return total
  }

  func shape(of group: QueueGroup, nodes: Int) -> WorkloadShape? {
    guard let type = workload(named: group.workload) else { return nil }
    return WorkloadShape(of: group, workload: type, nodes: nodes)
  }
}
