import Environment
import Harness
import Judging
import Operations
import Workloads

/// The clients of a plan, as instructions for a reader who does not have Stoat.
struct WorkloadSteps {
  private let plan: TestPlan

  init(_ plan: TestPlan) { self.plan = plan }

  /// One for each set of clients that behave alike.
  var sentences: [String] {
    guard plan.application == nil, let clients = plan.clients else {
      return ["Run the programs or the workload of the run below."]
    }
    // A behaviour describes the publishers that it adds.
    let active = clients.filter { !$0.consumesOnlyInDrain && $0.rounds == nil }
    let starts = active.grouped(by: behaviour).flatMap { alike -> [String] in
      let byQueue: [[ClientPlan]] = alike.grouped(by: \.description.queue)
      return byQueue.grouped { $0.map(\.description.node) }.map(sentence)
    }
    return starts + plan.allGroups.compactMap(behaviours)
  }

  private func behaviours(of group: GroupPlan) -> String? {
    let queues = plan.queues[group.queues].filter { $0.usage != nil }
    let clauses = plan.behaviours(of: group).map(\.words)
    if clauses.isEmpty { return nil }
    return "For \(Readable.list(queues.map(ScriptClients.name))): "
      + Readable.printable(clauses.joined(separator: "; ")) + "."
  }

  /// `queues` has the clients of each queue, which are on the same nodes.
  private func sentence(about queues: [[ClientPlan]]) -> String {
    let names: [String] = queues.map { ScriptClients.name(of: queue(of: $0[0])) }
    let byNode: [[ClientPlan]] = queues[0].grouped(by: \.description.node)
    let counts: [String] = byNode.map { "\($0.count) on \($0[0].description.node)" }
    let client = queues[0][0]
    return "Start \(client.description.role.rawValue)s for \(Readable.list(names)): "
      + "\(Readable.list(counts)). Each \(behaviour(of: client))."
  }

  private func queue(of client: ClientPlan) -> QueuePlan {
    plan.queues[Int(client.description.queue.rawValue)]
  }

  private func behaviour(of client: ClientPlan) -> String {
    let group = plan.group(of: client.description.queue)
    var clauses: [String?] =
      switch client.behaviour {
      case .publish: publishing(client, in: group.workload, group.traffic)
      case .consume(let consumption): consuming(client, consumption, group.traffic)
      }
    clauses += [
      client.churners.isEmpty ? nil : "keeps declaring, filling and deleting further queues",
      client.routers.isEmpty ? nil : "keeps changing bindings",
      group.traffic.failsOver ? "fails over to another node" : nil,
    ]
    return Readable.list(clauses.compactMap(\.self))
  }

  private func publishing(
    _ client: ClientPlan, in workload: WorkloadPlan, _ traffic: Traffic
  )
    -> [String?]
  {
    func setting(_ name: String) -> Int64? {
      workload.settings.entries.first { $0.name == name }?.value
    }
    let sizes = ["payload-min-bytes", "payload-max-bytes"].compactMap(setting).uniqued()
    let size = sizes.isEmpty ? "" : " of \(sizes.map { "\($0)" }.joined(separator: " to ")) bytes"
    let interval = setting("publish-interval-ns").flatMap {
      $0 > 0 ? Duration.nanoseconds($0) : nil
    }
    let mode = traffic.isTransient ? "transient" : "persistent"
    let pace = interval.map { "every \(Readable.setting($0))" } ?? "as fast as it can"
    return [
      "publishes a \(mode) message\(size) with confirms \(pace)",
      traffic.bursts == nil ? nil : "does so in bursts",
      client.unroutableEvery > 0 ? "makes one in \(client.unroutableEvery) unroutable" : nil,
      traffic.resendsUnconfirmed ? "resends what is not confirmed" : nil,
    ]
  }

  private func consuming(_ client: ClientPlan, _ consumption: Consumption, _ traffic: Traffic)
    -> [String?]
  {
    let supply =
      switch consumption.supply {
      case .get: "polls with basic.get"
      case .push(let prefetch): "consumes with a prefetch of \(prefetch)"
      }
    let delay = consumption.hold > .zero ? "after \(Readable.setting(consumption.hold))" : "at once"
    let answers = consumption.answers
    let shares = [
      ("requeues", answers.requeued + answers.rejected), ("rejects", answers.discarded),
      ("disconnects at", answers.dropped),
    ]
    var clauses: [String?] = [
      supply + (queue(of: client).kind.isLog ? " from the first offset" : ""),
      traffic.acknowledgesAutomatically ? "uses automatic acks" : "acks each message \(delay)",
    ]
    for (verb, share) in shares where share > 0 {
      clauses.append("\(verb) \(share) of 1,000 messages")
    }
    guard let lifecycle = client.lifecycle else { return clauses }
    if let priority = lifecycle.priority, priority != 0 {
      clauses.append("has the priority \(priority)")
    }
    if let churn = lifecycle.churn {
      clauses.append("subscribes again about every \(Readable.setting(churn.lifetime))")
    }
    if lifecycle.joinDelay > .zero {
      clauses.append("joins after \(Readable.setting(lifecycle.joinDelay))")
    }
    return clauses
  }
}
