import Applications
import Environment
import Harness
import Operations

extension Recording {
  func trouble(of program: Int) -> ProgramWatch.Trouble? {
    let lock = programs[program].flows.lockRefusals
    if lock.count >= Refusal.minRepeats, now - lock.last < lock.patience {
      let text = "it keeps asking for an exclusive queue of another connection, as a standby may"
      return ProgramWatch.Trouble(kind: .unknownRecovery, since: lock.first, text: text)
    }
    let lastAck = programs.prefix(judged).compactMap(\.handling.lastAck).max() ?? .zero
    let outage = programs[program].trouble(at: now, lastAck: lastAck) { topology[$0].plan.name }
    guard let flow = FlowAudit(program, in: self)?.trouble else { return outage }
    guard var outage, !flow.precedes(outage) else { return flow }
    if flow.kind != .refused, flow.cause != .missingAcks { outage.text += "; " + flow.text }
    return outage
  }

  /// Whether a program has published to a queue more recently than its usual pauses explain.
  var isPublishing: Bool {
    programs.prefix(judged).flatMap(\.flows.flows).contains { flow in
      guard flow.key.isPublishing, case .queue = flow.key.destination else { return false }
      return now - flow.pace.last < flow.pace.before.patience
    }
  }

  var lacksFeature: Bool { findings.contains(where: \.kind.preventsTest) }

  /// Why a longer load could still change the result; nil if it could not.
  var pendingRecovery: String? {
    if lacksFeature { return nil }
    let waiting = (0..<judged).first {
      !programs[$0].hasExited && !programs[$0].isLockedOut && trouble(of: $0) != nil
    }
    if let waiting { return "program \(waiting + 1) has not recovered" }
    if programs.prefix(judged).contains(where: { $0.hasCrashed || $0.isLockedOut }) { return nil }
    let stuck = topology.queues.first {
      $0.hasConsumer && $0.published > $0.settled && now - $0.settledAt > ProgramWatch.ackPatience
    }
    return stuck.map { "no program acks the messages of \($0.plan.name)" }
  }

  /// Notes what the programs have not recovered from, at the end of the load. That fails a program
  /// only once it has had `deadline` since the last fault.
  mutating func judgeRecovery(deadline: Duration) {
    if migration?.hasOwnClients == true { return }
    let quiet = now - (lastFault ?? .zero)
    for (index, program) in programs.prefix(judged).enumerated() where !program.hasCrashed {
      if findings.contains(where: { $0.kind == .refused && $0.program == index }) { continue }
      let trouble = trouble(of: index)
      let isFinal = trouble.map { min(quiet, now - $0.since) >= deadline + $0.grace } == true
      if let refusal = program.refusal,
        program.connectedAt == nil || program.isLockedOut
          || (trouble?.kind == .refused && (isFinal || program.hasExited))
      {
        findings.removeAll { $0.kind == .closed && $0.program == index }
        findings.add(
          .refused, of: index, count: refusal.count, cause: refusal.cause,
          "from \(refusal.since.inSeconds) on, \(refusal.text)")
      } else if program.connectedAt == nil {
        findings.add(.neverConnected, of: index, "its output is in apps/\(index + 1).log")
      } else if let trouble {
        findings.add(
          isFinal || program.hasExited ? trouble.kind : .unknownRecovery, of: index,
          cause: trouble.cause, trouble.text)
      } else if faults != nil, migration == nil, let (kind, text) = reach.finding(about: index) {
        findings.add(kind, of: index, text)
      }
    }
  }
}
