import Program
import Environment
import Harness
import Operations
package import Scenarios
import YAMLDocuments

extension PlanOptions {
  /// Takes what `choice` chooses, in place of earlier choices and of the workload's parameters.
  ///
  /// Rate, size and prefetch are resolved when a plan is made, so the nodes and the workload may
  /// still change. `checkFit` tells whether the workload supports the choices.
  package mutating func apply(_ choice: TrafficChoice) throws {
    try Self.check("--producers", choice.producers, in: TrafficChoice.producerCounts)
    try Self.check("--consumers", choice.consumers, in: TrafficChoice.consumerCounts)
    for index in groups.indices { try groups[index].options.apply(choice) }
    if let rate = choice.parameters.rate { trafficParameters.rate = rate }
    if let size = choice.parameters.size { trafficParameters.size = size }
    if let prefetch = choice.parameters.prefetch { trafficParameters.prefetch = prefetch }
    if let producers = choice.producers { traffic.producers = producers }
    if let consumers = choice.consumers { traffic.consumers = consumers }
    if let resend = choice.resend { traffic.resendsUnconfirmed = resend }
    if let autoAck = choice.autoAck { traffic.acknowledgesAutomatically = autoAck }
    if let transient = choice.transient { traffic.isTransient = transient }
    if let failover = choice.failover { traffic.failsOver = failover }
    if let stays = choice.stayConnected { traffic.staysCancelled = stays }
    if let bursts = choice.bursts { traffic.bursts = bursts }
  }

  private static func check(_ option: String, _ count: Int?, in range: ClosedRange<Int>) throws {
    guard let count, !range.contains(count) else { return }
    throw CommandFailure.usage(
      "\(option) takes \(range.lowerBound) to \(range.upperBound), not \(count)")
  }

  /// Forgets the traffic choices that these workload parameters replace.
  package mutating func dropTraffic(overriddenBy settings: [ParameterChoice]) {
    for index in groups.indices { groups[index].options.dropTraffic(overriddenBy: settings) }
    for key in TrafficKey.allCases where key.parameter(among: settings) != nil {
      switch key {
      case .rate: trafficParameters.rate = nil
      case .size: trafficParameters.size = nil
      case .prefetch: trafficParameters.prefetch = nil
      case .producers: traffic.producers = nil
      case .consumers: traffic.consumers = nil
      }
    }
  }

  /// Writes the traffic choices into the workload parameters and criteria of `plan`.
  ///
  /// Returns why the workload cannot take one of them, which is then left out.
  @discardableResult
  func resolveTraffic(in plan: inout TestPlan) -> String? {
    // The chosen clients are modelled on the workload's own, so it needs at least one.
    if traffic.producers != nil { addClient(.publisher, by: "publishers-per-node", to: &plan) }
    if traffic.consumers != nil { addClient(.consumer, by: "consumers-per-node", to: &plan) }
    var problem: String?
    for (key, entry) in trafficSettings(of: plan) {
      let start = "--\(key.rawValue) (traffic.\(key.rawValue))"
      guard let parameter = workload.parameters.first(where: { $0.name == entry.name }) else {
        problem =
          "\(start) does not apply to the workload \(workload.name), which has no parameter "
          + "\(entry.name); leave it out or use another workload"
        continue
      }
      guard parameter.range.contains(entry.value) else {
        let (lowest, highest) = (parameter.range.lowerBound, parameter.range.upperBound)
        problem =
          "\(start) needs \(entry.name)=\(entry.value), but the workload \(workload.name) takes "
          + "\(lowest) to \(highest); choose another \(key.rawValue)"
        continue
      }
      plan.workload.settings[entry.name] = entry.value
    }
    fitMinimumConfirmed(of: &plan)
    return problem
  }

  /// Lowers the minimum of confirmed messages to a quarter of what the chosen rate offers during
  /// the load, so that a slow run can be valid although faults cost it most of its publishes.
  func fitMinimumConfirmed(of plan: inout TestPlan) {
    guard let rate = trafficParameters.rate, rate > 0 else { return }
    let offered = Int(rate * (plan.load / Duration.seconds(1)))
    plan.criteria.minimumConfirmed = min(
      workload.minimumConfirmed, max(fewestConfirmed, offered / 4))
  }

  /// How many publish intervals a control run needs to offer 1.5 times the minimum of confirms.
  func controlIntervals(of plan: TestPlan) -> Int {
    let messages = workload.minimumConfirmed * 3 / 2
    guard trafficParameters.rate != nil || traffic.producers != nil else {
      return messages / cluster.nodes
    }
    let publishers = publishersPerQueue(of: plan)
    return (messages + publishers - 1) / publishers
  }

  /// Throws if the workload cannot take the traffic choices: as bad data if the scenario alone has
  /// that problem, and as bad usage if options caused it.
  func checkTraffic() throws {
    if let conflict = scenario.traffic?.conflict(with: scenario.workload?.settings ?? []) {
      let error = scenario.error(
        aboutParameters: [conflict.name],
        problem: "\(conflict.name) conflicts with traffic.\(conflict.key.rawValue); remove one")
      throw CommandFailure(ExitStatus.corrupt, error.description)
    }
    guard let problem = trafficProblem else { return }
    guard (try? PlanOptions(scenario))?.trafficProblem == problem else {
      throw CommandFailure.usage(problem)
    }
    let error = DocumentError(key: "traffic", of: scenario, problem: problem)
    throw CommandFailure(ExitStatus.corrupt, error.description)
  }

  private var trafficProblem: String? {
    if traffic == Traffic(), trafficParameters == TrafficParameters() { return nil }
    var resolved = plan()
    if let problem = resolveTraffic(in: &resolved) { return problem }
    return ClientLayout(of: resolved, workload: workload).problem
  }

  private func trafficSettings(of plan: TestPlan) -> [(TrafficKey, WorkloadSettings.Entry)] {
    var settings: [(TrafficKey, WorkloadSettings.Entry)] = []
    if let rate = trafficParameters.rate {
      let seconds = rate == 0 ? 0 : Double(publishersPerQueue(of: plan)) / rate
      let interval = Int64((seconds * 1e9).rounded())
      settings.append((.rate, WorkloadSettings.Entry(TrafficParameters.intervalName, interval)))
    }
    if let size = trafficParameters.size {
      settings.append(
        (.size, WorkloadSettings.Entry(TrafficParameters.smallestName, size.lowerBound)))
      settings.append(
        (.size, WorkloadSettings.Entry(TrafficParameters.largestName, size.upperBound)))
    }
    if let prefetch = trafficParameters.prefetch {
      settings.append((.prefetch, WorkloadSettings.Entry(TrafficParameters.prefetchName, prefetch)))
    }
    return settings
  }

  /// The workload's own clients, before the traffic choices.
  private func ownClients(of plan: TestPlan) -> [ClientDescription] {
    workload.init(seed: plan.seed, parameters: plan.workload.settings)
      .clients(nodes: plan.nodes, queues: plan.queueDescriptions).map(\.description)
  }

  /// The publishers of the queue that has most, and at least one.
  private func publishersPerQueue(of plan: TestPlan) -> Int {
    if let producers = traffic.producers { return max(1, producers) }
    let publishers = ownClients(of: plan).filter { $0.role == .publisher }
    let counts = plan.queues.map { queue in publishers.filter { $0.queue == queue.id }.count }
    return max(1, counts.max() ?? 1)
  }

  private func addClient(_ role: ClientRole, by parameter: String, to plan: inout TestPlan) {
    guard workload.parameters.contains(where: { $0.name == parameter }),
      !ownClients(of: plan).contains(where: { $0.role == role })
    else { return }
    plan.workload.settings[parameter] = 1
  }
}
