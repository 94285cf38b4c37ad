import Applications
import Harness
package import Operations

extension RunJudgement {
  /// Makes what held of a queue not exercised if a fault met no traffic of it, or if there never
  /// was any: nothing can have been broken then. Violations stand.
  ///
  /// An optional fault need not happen, so it need not meet traffic. But of the verified ones that
  /// can reach every queue, at least one must. And a run with optional faults tests nothing unless
  /// some verified fault met traffic: all others may have been skipped or superseded.
  ///
  /// A generated queue may be idle by design, so one fault is enough for it, provided that each of
  /// the others met traffic of another queue.
  mutating func require(_ traffic: [FaultTraffic], untouched: [QueueID] = []) {
    self.traffic = traffic
    let untouched = Set(untouched)
    let optional = faultCourses.filter(\.step.isOptional)
    let mandatory = traffic.filter { fault in !optional.contains { $0.step.id == fault.fault } }
    let verified = traffic.filter { fault in
      FaultKind(rawValue: fault.name)?.affectsOnlyClients != true
        && optional.contains { $0.step.id == fault.fault && $0.isProved }
    }
    let untested = reasonNoFaultWasTested
    for place in queues.indices {
      let id = queues[place].description.id
      let idle =
        untouched.contains(id)
        ? "nothing was published to the queue and nothing was delivered from it" : nil
      let isMet = verified.contains { shortcoming(of: $0, for: id) == nil }
      var needed = isMet ? mandatory : mandatory + verified
      if queues.isGenerated(queues[place]),
        (mandatory + verified).contains(where: { shortcoming(of: $0, for: id) == nil })
      {
        needed.removeAll(where: \.isMet)
      }
      let unmet: String? = needed.compactMap({ shortcoming(of: $0, for: id) }).first
      guard let reason = idle ?? unmet ?? untested else { continue }
      for index in queues[place].findings.indices
      where queues[place].findings[index].judgement == .held {
        queues[place].findings[index].judgement = .notExercised(reason)
      }
    }
  }

  /// A fault tests an application if it meets its traffic on any queue.
  private func shortcoming(of fault: FaultTraffic, for queue: QueueID) -> String? {
    application?.summary != nil && isTested(by: fault) ? nil : fault.shortcoming(for: queue)
  }

  /// Whether a fault tested the application. One that falls between two bursts still tests its
  /// recovery, if another of the same kind met traffic. Rules before version 4 compare no flows.
  package func isTested(by fault: FaultTraffic) -> Bool {
    // A rehearsal aims its faults at the script, which may have paused all clients.
    if fault.isMet || application?.summary?.isOfMigration == true { return true }
    guard timeline.effects != nil, FaultKind(rawValue: fault.name)?.has(.interruptsProgram) == false
    else { return false }
    return traffic.contains { $0.name == fault.name && $0.isMet }
  }

  /// Nil if the schedule has no optional fault, or if a verified fault met traffic of some queue.
  private var reasonNoFaultWasTested: String? {
    let hasOptionalFault = schedule.steps.contains { step in
      step.isOptional && FaultKind(rawValue: step.name)?.isRestoring != true
    }
    guard hasOptionalFault else { return nil }
    let verified = faultCourses.filter(\.isProved).map(\.step.id)
    let isTested = traffic.contains { fault in
      verified.contains(fault.fault) && fault.isMet
    }
    return isTested ? nil : "no fault of the scenario was verified and met traffic"
  }

  /// The queues of which a fault met no traffic.
  package func queuesWithoutTraffic(of fault: FaultID) -> [QueueResult] {
    guard let traffic = traffic.first(where: { $0.fault == fault }) else { return [] }
    return queues.filter { shortcoming(of: traffic, for: $0.description.id) != nil }
  }
}

extension FaultTraffic {
  /// Whether the fault met traffic on any queue.
  package var isMet: Bool { queues.contains { $0.publishes + $0.deliveries > 0 } }
}
