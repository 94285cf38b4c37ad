import Applications
import Environment
import Harness
import Operations

/// Compares what one program does after the last fault with what it did before the first.
struct FlowAudit {
  private typealias Trouble = ProgramWatch.Trouble

  /// How long a message may take from its publish to its ack in a consumer that keeps up.
  private static let transit = Duration.seconds(1)
  /// A program may back off for so long between two errors.
  private static let errorPause = Duration.seconds(10)

  private let run: Recording
  private let program: ProgramWatch
  private let faults: FaultPeriod

  /// Nil before the first fault.
  init?(_ program: Int, in run: Recording) {
    guard let faults = run.faults else { return nil }
    self.run = run
    self.program = run.programs[program]
    self.faults = faults
  }

  /// The most serious difference.
  var trouble: ProgramWatch.Trouble? {
    if program.hasExited { return troubleWithExit }
    let unsettled = program.deliveries.trouble(at: run.now) { run.topology[$0].plan.name }
    let all: [Trouble?] =
      program.flows.errors.map { trouble(with: $0) } + program.flows.flows.map { trouble(with: $0) }
      + [unsettled]
    return all.compactMap(\.self).min { $0.precedes($1) }
  }

  /// A program that exits right after a failure may have given up, and sent only a last notice.
  private var troubleWithExit: Trouble? {
    let steady = program.flows.flows.filter { $0.pace.before.isSteady(until: faults.first) }
    let counts = steady.compactMap(\.countSinceInterruption)
    guard let most = counts.max(), most < Pace.minCount else { return nil }
    let text = "it exited right after a failure; messages since then: \(most)"
    return Trouble(kind: .unknownRecovery, since: faults.last, text: text)
  }

  private func trouble(with errors: ProgramFlows.Errors) -> Trouble? {
    let after = errors.pace.after(faults)
    guard errors.pace.before.count == 0, after.count >= Refusal.minRepeats,
      run.now - after.last < max(Self.errorPause, after.patience)
    else { return nil }
    let text =
      "\(errors.text), \(after.count) times since the last fault and never before the first"
    return Trouble(kind: .refused, since: after.first, text: text, cause: errors.cause)
  }

  private func trouble(with flow: Flow) -> Trouble? {
    if case .queue(let queue) = flow.key.destination, !run.topology[queue].exists { return nil }
    if flow.isUnbound { return nil }
    guard flow.hasStopped(at: run.now, faults) else { return trouble(withRunning: flow) }
    guard let found = flow.key.isPublishing ? judge(publishing: flow) : judge(consuming: flow)
    else { return nil }
    let kind = flow.pace.before.isSustained ? found : .unknownRecovery
    let isOfQueue = if case .queue = flow.key.destination { true } else { flow.key.isPublishing }
    return Trouble(
      kind: kind, since: max(flow.pace.last, faults.last),
      text: "\(words(for: flow)), and stopped at \(flow.pace.last.inSeconds)",
      cause: isOfQueue || kind == .unknownRecovery ? nil : .staleQueue)
  }

  private func trouble(withRunning flow: Flow) -> Trouble? {
    if let lost = flow.lostChannels(at: run.now, faults) {
      let kind: ApplicationFinding.Kind = flow.key.isPublishing ? .stalled : .neverConsumedAgain
      return Trouble(
        kind: lost.isCertain && !run.hasEndedLoad ? kind : .unknownRecovery, since: faults.last,
        text: "\(words(for: flow)), on \(lost.now) of \(lost.before) channels")
    }
    // A program may also reconnect by itself, long after the last fault.
    if case .queue(let queue) = flow.key.destination, !flow.key.isPublishing,
      let since = program.flows.subscribedAt(queue), since > flow.pace.last,
      program.deliveries.holdsAny(from: queue)
    {
      let text = "it subscribed again at \(since.inSeconds), and has acked nothing since"
      return Trouble(kind: .unknownRecovery, since: since, text: text)
    }
    return nil
  }

  /// The consuming flows that stopped together with a publishing flow of the same program.
  private func inputs(of flow: Flow, in program: ProgramWatch) -> [Flow] {
    program.flows.flows.filter { input in
      !input.key.isPublishing && input.hasStopped(at: run.now, faults)
        && input.pace.last - flow.pace.last < flow.pace.before.patience
        && flow.pace.last - input.pace.last < flow.pace.before.patience
    }
  }

  /// A worker publishes only while it gets messages, and its input is judged by itself. That needs
  /// a first cause: the flows of a cycle cannot excuse each other.
  private func endedWithInput(_ flow: Flow) -> Bool {
    var pending = inputs(of: flow, in: program).map(\.key.destination)
    var seen: Set<Flow.Destination> = []
    while let destination = pending.popLast() {
      guard seen.insert(destination).inserted else { continue }
      let sources = run.programs.compactMap { source in
        source.flows[.publishing(to: destination)].map {
          source.hasExited || !$0.hasStopped(at: run.now, faults) ? [] : inputs(of: $0, in: source)
        }
      }
      if sources.isEmpty || sources.contains(where: \.isEmpty) { return true }
      pending += sources.joined().map(\.key.destination)
    }
    return false
  }

  /// Nil if it has nothing to publish.
  private func judge(publishing flow: Flow) -> ApplicationFinding.Kind? {
    if endedWithInput(flow) { return nil }
    // In a cycle through several queues, any of its programs may have dropped the work.
    if inputs(of: flow, in: program).contains(where: { $0.key.destination != flow.key.destination })
    {
      return .unknownRecovery
    }
    // One that ran again may have finished, although the program has not exited.
    if flow.pace.after(faults).isSustained { return run.hasEndedLoad ? nil : .unknownRecovery }
    if flow.hasEndedBetweenFaults || isToRetryQueue(flow) { return .unknownRecovery }
    return run.hasEndedLoad ? .unknownRecovery : .stalled
  }

  /// A program needs a retry queue only while its work fails.
  private func isToRetryQueue(_ flow: Flow) -> Bool {
    guard case .queue(let queue) = flow.key.destination else { return false }
    return run.topology[queue].deadLetterExchange != nil && !run.topology[queue].hasConsumer
      && program.isConsumer
  }

  /// Nil if there is nothing to consume, or if it is a standby.
  private func judge(consuming flow: Flow) -> ApplicationFinding.Kind? {
    let since = max(flow.pace.last, faults.last)
    let sources = run.programs.compactMap { source in
      source.flows[.publishing(to: flow.key.destination)].map { ($0.pace, source.hasExited) }
    }
    let isFed = sources.contains { pace, _ in
      pace.last > since + Self.transit && pace.after(faults).isSustained
    }
    guard case .queue(let queue) = flow.key.destination else {
      // After a partition, a broker may drop a temporary queue without telling its consumer.
      if isFed {
        return program.flows.hasLostTemporaryQueue ? .neverConsumedAgain : .unknownRecovery
      }
      let hasFinished = !sources.isEmpty && (sources.allSatisfy(\.1) || run.hasEndedLoad)
      return hasFinished ? nil : .unknownRecovery
    }
    guard isFed else { return nil }
    guard program.flows.isWaiting(for: queue, at: run.now),
      !program.deliveries.holdsAny(from: queue)
    else { return .neverConsumedAgain }
    // A subscriber that gets nothing may be the broker's fault.
    let isReplaced = run.programs.contains {
      $0.flows[flow.key]?.pace.last ?? .zero > since + Self.transit
    }
    return isReplaced ? nil : .unknownRecovery
  }

  private func words(for flow: Flow) -> String {
    let destination =
      switch flow.key.destination {
      case .queue(let queue): run.topology[queue].plan.name
      case .temporary(exchange: ""): "reply queues"
      case .temporary(let exchange): "temporary queues of the exchange \"\(exchange)\""
      }
    return "it \(flow.key.isPublishing ? "published to" : "consumed from") \(destination) at "
      + flow.rates(at: run.now, faults)
  }
}

extension Topology {
  subscript(id: QueueID) -> Queue { queues[Int(id.rawValue)] }
}
