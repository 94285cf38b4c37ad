import Environment
import Harness
import Judging
import Operations
import Planning
import Scenarios

@testable import Diagnosis
@testable import Execution

/// A simulated run whose history a test edits, and which is then judged as one of RabbitMQ.
struct EditedRun {
  let plan: TestPlan
  var history: History
  /// Whether the simulator, which sees inside the nodes, found a loss without a documented cause.
  let hasUnexplainedLoss: Bool

  init(
    _ kind: QueueKind, seed: UInt64 = 1, bug: String? = nil, _ yaml: String,
    traffic: String = "traffic: {rate: 10}"
  ) throws {
    let text = "name: edited\nsummary: A test.\n\(traffic)\n" + yaml
    var options = try PlanOptions(Scenario(yaml: text, file: "edited", aim: kind))
    (options.seed, options.kinds, options.claimsLiveness) = (seed, [kind], true)
    var system = SystemSpec(.simulated)
    system.plantedBugs = [bug].compactMap(\.self)
    let spec = RunSpec(options, withControl: false, system: system).adaptedToSimulator
    let run = try JudgedSimulation(spec)
    plan = spec.plan
    history = run.history
    history.events.removeAll {
      if case .broker(let event) = $0.event { SimulatorViolation(event) != nil } else { false }
    }
    hasUnexplainedLoss = history.events.count < run.history.events.count
  }

  /// The instant so many seconds into the load.
  func time(_ seconds: Int) -> Instant {
    (history.events.first { $0.event == .phase(.load) }?.at ?? .zero) + .seconds(seconds)
  }

  /// Makes the messages vanish that were published in one second, and returns their number.
  /// With `afterRequeue`, their consumers requeue them first.
  @discardableResult
  mutating func lose(at second: Int, afterRequeue: Bool = false) -> Int {
    var messages: Set<MessageID> = []
    var tags: Set<[UInt64]> = []
    let period = time(second)..<time(second + 1)
    history.events = history.events.compactMap { timed in
      switch timed.event {
      case .invoked(let invocation) where period.contains(timed.at):
        if case .publish(let message) = invocation.action { messages.insert(message) }
      case .delivered(let delivery) where messages.contains(delivery.receipt.message):
        tags.insert([UInt64(delivery.receipt.session.rawValue), delivery.receipt.tag])
        if !afterRequeue { return nil }
      case .settled(var settlement)
      where tags.contains([UInt64(settlement.session.rawValue), settlement.tag]):
        settlement.kind = .requeue
        return afterRequeue ? TimedEvent(at: timed.at, .settled(settlement)) : nil
      default: break
      }
      return timed
    }
    return messages.count
  }

  mutating func removeDeliveries(of messages: Set<MessageID>) {
    let tags = Set(
      history.events.compactMap(\.event.anyReceipt).filter { messages.contains($0.message) }
        .map { [UInt64($0.session.rawValue), $0.tag] })
    history.events.removeAll { timed in
      if case .settled(let settled) = timed.event {
        return tags.contains([UInt64(settled.session.rawValue), settled.tag])
      }
      return timed.event.anyReceipt.map { messages.contains($0.message) } == true
    }
  }

  mutating func failDrain(ready: Int, unacked: Int) {
    for (index, timed) in history.events.enumerated() {
      guard case .broker(var seen) = timed.event, seen.kind == .drained, var counts = seen.emptiness
      else { continue }
      (counts.queues[0].ready, counts.queues[0].unacknowledged) = (ready, unacked)
      (seen.kind, seen.evidence) = (.undrained, .emptiness(counts))
      history.events[index].event = .broker(seen)
    }
  }

  mutating func addOutage(_ state: HostOutage.State, _ seconds: ClosedRange<Int>) {
    var watch = HarnessWatch()
    watch.hostOutages = [
      HostOutage(of: "mq2", state, from: time(seconds.lowerBound), to: time(seconds.upperBound))
    ]
    history.events.append(TimedEvent(at: history.events.last?.at ?? .zero, .watched(watch)))
  }

  /// It goes through results.json, as that of a stored run does.
  func result() throws -> CompareResult {
    let identity = RunIdentity(
      name: plan.name, seed: plan.seed, systemName: "rabbitmq", systemVersion: "3.13.7",
      directory: "", planDigest: "", startedAtUnixNanoseconds: 0, duration: .zero)
    let run = try RunResult(
      HistoryJudge.judge(history, plan: plan), identity: identity, reproduce: "")
    return try ResultsFile.read(ResultsFile.text(CompareResult(run: run)))
  }
}
